# Adds search engines that all hubs share: docker compose --file full.yaml --file engines.yaml up --build --detach --wait
x-hub: &hub
  environment:
    MCPHUB_SEARCH: opensearch://opensearch:9200/mcphub
    MCPHUB_VECTORS: weaviate://mcphub:${WEAVIATE_PASSWORD:?run passwords.sh first}@weaviate:8080/mcphub
  networks: [default, engines]
  depends_on:
    opensearch: {condition: service_healthy}
    weaviate: {condition: service_healthy}

services:
  web: *hub
  worker: *hub

  # It has no password, so only hubs are on its network.
  opensearch:
    image: opensearchproject/opensearch:2.19.1
    restart: unless-stopped
    environment:
      discovery.type: single-node
      DISABLE_SECURITY_PLUGIN: "true"
      DISABLE_INSTALL_DEMO_CONFIG: "true"
      OPENSEARCH_JAVA_OPTS: -Xms512m -Xmx512m
    networks: [engines]
    volumes: ["opensearch:/usr/share/opensearch/data"]
    healthcheck: {test: [CMD, curl, -fs, "http://127.0.0.1:9200/_cluster/health?wait_for_status=yellow"], interval: 10s, start_period: 5m}

  weaviate:
    image: semitechnologies/weaviate:1.35.2
    restart: unless-stopped
    command: [--host, 0.0.0.0, --port, "8080", --scheme, http]
    environment:
      PERSISTENCE_DATA_PATH: /var/lib/weaviate
      CLUSTER_HOSTNAME: node1
      DEFAULT_VECTORIZER_MODULE: none
      DISABLE_TELEMETRY: "true"
      AUTHENTICATION_ANONYMOUS_ACCESS_ENABLED: "false"
      AUTHENTICATION_APIKEY_ENABLED: "true"
      AUTHENTICATION_APIKEY_USERS: mcphub
      AUTHENTICATION_APIKEY_ALLOWED_KEYS: ${WEAVIATE_PASSWORD:?run passwords.sh first}
    networks: [engines]
    volumes: ["weaviate:/var/lib/weaviate"]
    healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8080/v1/.well-known/ready"], interval: 10s, start_period: 5m}

networks:
  engines: {internal: true}

volumes:
  opensearch:
  weaviate:
