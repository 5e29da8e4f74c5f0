# One container with all data in a volume: docker compose up --build --detach --wait
name: mcphub

services:
  hub:
    extends: {file: hub.yaml, service: scanner}
    environment:
      MCPHUB_BASE_URL: ${HUB_URL:-http://localhost:${HUB_PORT:-8080}}
    ports: ["${HUB_ADDRESS:-127.0.0.1}:${HUB_PORT:-8080}:8080"]
    volumes: ["data:/data"]

volumes:
  data:
