# Adds hosted endpoints to full.yaml:
#
#   ./passwords.sh
#   docker compose --file full.yaml --file hosting.yaml up --build --detach --wait
x-hub: &hub
  environment:
    MCPHUB_HOSTING_KEY: ${HOSTING_KEY:?run passwords.sh first}
    MCPHUB_RUNNER_KEY: ${RUNNER_KEY:?run passwords.sh first}
  networks: [default, runners]

services:
  web: *hub
  worker: *hub

  runner:
    extends: {file: hub.yaml, service: scanner}
    entrypoint: [tini, --, mcpm]
    command: [runner, --registry, "http://web:8080", --listen, "runner:7118"]
    hostname: runner
    # hub.env has the secrets of the hub.
    env_file: !override
      - {path: runner.env, required: false}
    environment:
      MCPM_HOME: /data/mcpm
      MCPM_RUNNER_KEY: ${RUNNER_KEY:?run passwords.sh first}
      MCPM_UPDATE_NOTICE: "0"
    volumes: ["runner:/data"]
    networks: [runners]
    depends_on:
      web: {condition: service_healthy}
    healthcheck:
      test: [CMD, node, --eval, "fetch('http://runner:7118/readyz').then(answer => process.exit(answer.ok ? 0 : 1))"]

# The database, the cache, and the bucket are not in this network.
networks:
  runners:

volumes:
  runner:
