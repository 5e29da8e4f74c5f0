# Web hubs and workers with PostgreSQL, Valkey, S3, Varnish, TLS, and Prometheus:
#
#   ./passwords.sh
#   docker compose --file full.yaml up --build --detach --wait
name: mcphub-full

x-settings: &settings
  MCPHUB_BASE_URL: ${HUB_URL:-http://localhost}
  MCPHUB_DATABASE: postgres://mcphub:${POSTGRES_PASSWORD:?run passwords.sh first}@postgres/mcphub?sslmode=disable
  MCPHUB_CACHE: redis://:${VALKEY_PASSWORD:?run passwords.sh first}@valkey:6379
  MCPHUB_BLOBS: s3://mcphub?endpoint=http://s3:7070&use_path_style=true&region=us-east-1
  AWS_ACCESS_KEY_ID: mcphub
  AWS_SECRET_ACCESS_KEY: ${S3_PASSWORD:?run passwords.sh first}
  MCPHUB_CDN_PURGE: http://varnish:6091
  MCPHUB_DOWNLOADS: cdn
  MCPHUB_METRICS_ADDR: ":9090"
  MCPHUB_MIGRATE: "off"
  # Clients cannot forge their address, because Caddy replaces the X-Forwarded-For that they send.
  MCPHUB_TRUSTED_PROXIES: 10.0.0.0/8,172.16.0.0/12,192.168.0.0/16

x-needs: &needs
  migrate: {condition: service_completed_successfully}
  valkey: {condition: service_healthy}
  s3: {condition: service_healthy}

x-service: &service
  restart: unless-stopped
  security_opt: ["no-new-privileges:true"]

services:
  web:
    extends: {file: hub.yaml, service: hub}
    environment: {<<: *settings, MCPHUB_ROLE: web}
    depends_on: *needs
    deploy: {replicas: "${WEB_REPLICAS:-2}"}

  worker:
    extends: {file: hub.yaml, service: scanner}
    environment: {<<: *settings, MCPHUB_ROLE: worker}
    depends_on: *needs
    deploy: {replicas: "${WORKER_REPLICAS:-1}"}

  migrate:
    extends: {file: hub.yaml, service: hub}
    command: [admin, migrate]
    environment: *settings
    restart: "no"
    healthcheck: {disable: true}
    depends_on:
      postgres: {condition: service_healthy}

  caddy:
    <<: *service
    image: caddy:2
    environment:
      HUB_URL: ${HUB_URL:-http://localhost}
    ports: ["${HUB_ADDRESS:-127.0.0.1}:80:80", "${HUB_ADDRESS:-127.0.0.1}:443:443"]
    volumes: ["./Caddyfile:/etc/caddy/Caddyfile:ro", "certificates:/data"]
    networks:
      default: {aliases: [hub]} # This is the backend of Varnish.

  varnish:
    <<: *service
    image: varnish:7.7
    command: [varnishd, -F, -f, /etc/varnish/default.vcl, -a, ":6081", -a, "purge=:6091", -n, /tmp/varnish, -s, "malloc,256m"]
    volumes: ["../varnish/default.vcl:/etc/varnish/default.vcl:ro"]
    tmpfs: ["/tmp:exec,mode=1777"]
    depends_on:
      caddy: {condition: service_started, restart: true} # Varnish resolves its backend only once.

  postgres:
    <<: *service
    image: postgres:17
    command: [postgres, -c, max_connections=300]
    environment:
      POSTGRES_USER: mcphub
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?run passwords.sh first}
    volumes: ["postgres:/var/lib/postgresql/data"]
    shm_size: 256m
    healthcheck: {test: [CMD, pg_isready, --host, 127.0.0.1, --username, mcphub], interval: 5s, start_period: 2m}

  valkey:
    <<: *service
    image: valkey/valkey:8
    command: [valkey-server, --requirepass, "${VALKEY_PASSWORD:?run passwords.sh first}", --save, "", --maxmemory, 256mb, --maxmemory-policy, allkeys-lru]
    healthcheck: {test: [CMD, valkey-cli, ping], interval: 5s, start_period: 1m}

  # The gateway serves each directory as a bucket.
  s3:
    <<: *service
    image: versity/versitygw:v1.8.0
    command: [--port, ":7070", --health, /health, --quiet, posix, /buckets]
    environment:
      ROOT_ACCESS_KEY: mcphub
      ROOT_SECRET_KEY: ${S3_PASSWORD:?run passwords.sh first}
    volumes: ["blobs:/buckets/mcphub"]
    healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:7070/health"], interval: 5s, start_period: 1m}

  prometheus:
    <<: *service
    image: prom/prometheus:v3.5.0
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - metrics:/prometheus

volumes:
  postgres:
  blobs:
  certificates:
  metrics:
