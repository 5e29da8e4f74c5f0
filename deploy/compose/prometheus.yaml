global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: mcphub
    dns_sd_configs:
      - {names: [web, worker], type: A, port: 9090, refresh_interval: 10s}
