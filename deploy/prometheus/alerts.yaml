# Alert rules for Prometheus. The name of the job that scrapes the hubs must contain "mcphub".
# To test them: promtool test rules alerts_test.yaml
groups:
  - name: mcphub
    rules:
      - alert: MCPHubDown
        expr: |
          up{job=~".*mcphub.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The hub {{ $labels.instance }} does not answer."
          runbook: "docs/operate/runbooks.md#mcphubdown"

      - alert: MCPHubUnavailable
        expr: |
          max by (job) (up{job=~".*mcphub.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No hub of {{ $labels.job }} answers."
          runbook: "docs/operate/runbooks.md#mcphubunavailable"

      - alert: MCPHubNotReady
        expr: |
          max by (job, part) (mcphub_up{part!="blobs"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No hub can use the part {{ $labels.part }}, so reads fail."
          runbook: "docs/operate/runbooks.md#mcphubnotready"

      - alert: MCPHubCannotWrite
        expr: |
          max by (job, part) (mcphub_degraded{part=~"database|schema|storage"}) == 1
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "The part {{ $labels.part }} is degraded, so changes can fail."
          runbook: "docs/operate/runbooks.md#{{ $labels.part }}"

      - alert: MCPHubDegraded
        expr: |
          max by (job, part) (mcphub_degraded{part!~"database|schema|storage"}) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The part {{ $labels.part }} is degraded; /readyz has the reason."
          runbook: "docs/operate/runbooks.md#{{ $labels.part }}"

      - alert: MCPHubNoWorker
        expr: |
          max by (job) (mcphub_workers) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No hub runs jobs, so publishes and recalls wait."
          runbook: "docs/operate/runbooks.md#mcphubnoworker"

      - alert: MCPHubErrorsFast
        expr: |
          sum by (job) (rate(mcphub_http_request_seconds_count{route!~"/healthz|/readyz|/metrics",status=~"5.."}[1h]))
            / sum by (job) (rate(mcphub_http_request_seconds_count{route!~"/healthz|/readyz|/metrics"}[1h])) > 0.0144
          and
          sum by (job) (rate(mcphub_http_request_seconds_count{route!~"/healthz|/readyz|/metrics",status=~"5.."}[5m]))
            / sum by (job) (rate(mcphub_http_request_seconds_count{route!~"/healthz|/readyz|/metrics"}[5m])) > 0.0144
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "More than 1.44% of the requests fail."
          runbook: "docs/operate/runbooks.md#mcphuberrorsfast"

      - alert: MCPHubErrorsSlow
        expr: |
          sum by (job) (rate(mcphub_http_request_seconds_count{route!~"/healthz|/readyz|/metrics",status=~"5.."}[6h]))
            / sum by (job) (rate(mcphub_http_request_seconds_count{route!~"/healthz|/readyz|/metrics"}[6h])) > 0.006
          and
          sum by (job) (rate(mcphub_http_request_seconds_count{route!~"/healthz|/readyz|/metrics",status=~"5.."}[30m]))
            / sum by (job) (rate(mcphub_http_request_seconds_count{route!~"/healthz|/readyz|/metrics"}[30m])) > 0.006
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "More than 0.6% of the requests have failed for hours."
          runbook: "docs/operate/runbooks.md#mcphuberrorsslow"

      - alert: MCPHubSlowReads
        expr: |
          histogram_quantile(0.95, sum by (job, le) (rate(mcphub_http_request_seconds_bucket{method="GET",route!~"/healthz|/readyz|/metrics",route!~"/v2/.*|.*/bundle/.*|/api/v1/mcpm/.*"}[10m]))) > 0.25
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "More than 5% of the reads take over 250 ms."
          runbook: "docs/operate/runbooks.md#mcphubslowreads"

      - alert: MCPHubDatabaseBusy
        expr: |
          rate(mcphub_database_wait_seconds_total[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Queries of {{ $labels.instance }} wait for connections."
          runbook: "docs/operate/runbooks.md#mcphubdatabasebusy"

      - alert: MCPHubDiskFilling
        expr: |
          predict_linear(mcphub_disk_free_bytes[6h], 86400) < 0 and mcphub_disk_free_bytes / mcphub_disk_size_bytes < 0.25
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.directory }} disk of {{ $labels.instance }} will be full within a day."
          runbook: "docs/operate/runbooks.md#mcphubdiskfilling"

      - alert: MCPHubFollowerBehind
        expr: |
          min by (job, task) (mcphub_follower_lag_events) > 1000
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The follower {{ $labels.task }} is more than 1,000 events behind."
          runbook: "docs/operate/runbooks.md#mcphubfollowerbehind"

      - alert: MCPHubNoBackups
        expr: |
          count by (job) (mcphub_workers) unless on () mcphub_degraded{part="backup"}
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "No hub has backup-to."
          runbook: "docs/operate/runbooks.md#mcphubnobackups"

      - alert: MCPHubCertificateExpiring
        expr: |
          (mcphub_tls_certificate_expiry_timestamp_seconds > 0 or mcphub_certificate_expiry_timestamp_seconds) - time() < 86400
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within a day."
          runbook: "docs/operate/runbooks.md#mcphubcertificateexpiring"

      - alert: MCPHubEmailsDropped
        expr: |
          sum by (job) (increase(mcphub_emails_total{result="lost"}[1h])) > 0
          or sum by (job) (increase(mcphub_emails_total{result="refused"}[1h])) > 10
        labels: {severity: warning}
        annotations:
          summary: "Emails were dropped and will not be retried."
          runbook: "docs/operate/runbooks.md#mcphubemailsdropped"

      - alert: MCPHubSignInsFailing
        expr: |
          sum by (job) (increase(mcphub_sign_ins_total{result=~"wrong_secret|limited"}[15m])) > 100
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 100 attempts to sign in failed in 15 minutes."
          runbook: "docs/operate/runbooks.md#mcphubsigninsfailing"

      - alert: MCPHubProviderFailing
        expr: |
          sum by (job) (increase(mcphub_sign_ins_total{result="provider_failed"}[15m])) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Sign-ins with an identity provider fail."
          runbook: "docs/operate/runbooks.md#mcphubproviderfailing"

      - alert: MCPHubScansFailing
        expr: |
          sum by (job) (increase(mcphub_scans_total{result="failed"}[1h])) > 3
          and sum by (job) (increase(mcphub_scans_total{result="failed"}[1h])) / sum by (job) (increase(mcphub_scans_total[1h])) > 0.25
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "More than a quarter of the scans have a failed check."
          runbook: "docs/operate/runbooks.md#mcphubscansfailing"

      - alert: MCPHubCacheMissing
        expr: |
          sum by (job) (rate(mcphub_cache_requests_total{cache="answers",result="miss"}[30m])) > 50
          and sum by (job) (rate(mcphub_cache_requests_total{cache="answers",result="hit"}[30m]))
            / sum by (job) (rate(mcphub_cache_requests_total{cache="answers"}[30m])) < 0.2
        for: 30m
        labels: {severity: info}
        annotations:
          summary: "The cache answers less than 20% of many requests."
          runbook: "docs/operate/runbooks.md#mcphubcachemissing"

      - alert: MCPHubSpansDropped
        expr: |
          sum by (job) (rate(mcphub_spans_total{result="dropped"}[10m])) > 0
        for: 30m
        labels: {severity: info}
        annotations:
          summary: "Traces are incomplete."
          runbook: "docs/operate/runbooks.md#mcphubspansdropped"
