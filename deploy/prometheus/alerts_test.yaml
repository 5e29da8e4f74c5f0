# Each test shows that an alert is quiet at first, and fires when its problem lasts.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: MCPHubDown
    interval: 1m
    input_series:
      - series: 'up{job="mcphub",instance="a"}'
        values: 1x10 0x20
    alert_rule_test:
      - {alertname: MCPHubDown, eval_time: 11m}
      - alertname: MCPHubDown
        eval_time: 14m
        exp_alerts:
          - exp_labels: {job: mcphub, instance: a, severity: warning}
            exp_annotations:
              summary: "The hub a does not answer."
              runbook: "docs/operate/runbooks.md#mcphubdown"

  - name: MCPHubUnavailable
    interval: 1m
    input_series:
      - series: 'up{job="mcphub",instance="a"}'
        values: 0x30
      - series: 'up{job="mcphub",instance="b"}'
        values: 1x10 0x20
    alert_rule_test:
      - {alertname: MCPHubUnavailable, eval_time: 10m}
      - alertname: MCPHubUnavailable
        eval_time: 13m
        exp_alerts:
          - exp_labels: {job: mcphub, severity: critical}
            exp_annotations:
              summary: "No hub of mcphub answers."
              runbook: "docs/operate/runbooks.md#mcphubunavailable"

  - name: MCPHubNotReady
    interval: 1m
    input_series:
      - series: 'mcphub_up{job="mcphub",instance="a",part="database"}'
        values: 1x10 0x20
    alert_rule_test:
      - {alertname: MCPHubNotReady, eval_time: 11m}
      - alertname: MCPHubNotReady
        eval_time: 13m
        exp_alerts:
          - exp_labels: {job: mcphub, part: database, severity: critical}
            exp_annotations:
              summary: "No hub can use the part database, so reads fail."
              runbook: "docs/operate/runbooks.md#mcphubnotready"

  - name: MCPHubCannotWrite
    interval: 1m
    input_series:
      - series: 'mcphub_degraded{job="mcphub",instance="a",part="storage"}'
        values: 0x10 1x20
      - series: 'mcphub_degraded{job="mcphub",instance="a",part="email"}'
        values: 1x30
    alert_rule_test:
      - {alertname: MCPHubCannotWrite, eval_time: 12m}
      - alertname: MCPHubCannotWrite
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: mcphub, part: storage, severity: critical}
            exp_annotations:
              summary: "The part storage is degraded, so changes can fail."
              runbook: "docs/operate/runbooks.md#storage"

  - name: MCPHubDegraded
    interval: 1m
    input_series:
      - series: 'mcphub_degraded{job="mcphub",instance="a",part="backup"}'
        values: 0x10 1x20
      - series: 'mcphub_degraded{job="mcphub",instance="a",part="database"}'
        values: 1x30
    alert_rule_test:
      - {alertname: MCPHubDegraded, eval_time: 19m}
      - alertname: MCPHubDegraded
        eval_time: 22m
        exp_alerts:
          - exp_labels: {job: mcphub, part: backup, severity: warning}
            exp_annotations:
              summary: "The part backup is degraded; /readyz has the reason."
              runbook: "docs/operate/runbooks.md#backup"

  - name: MCPHubNoWorker
    interval: 1m
    input_series:
      - series: 'mcphub_workers{job="mcphub",instance="a"}'
        values: 1x10 0x20
    alert_rule_test:
      - {alertname: MCPHubNoWorker, eval_time: 14m}
      - alertname: MCPHubNoWorker
        eval_time: 17m
        exp_alerts:
          - exp_labels: {job: mcphub, severity: critical}
            exp_annotations:
              summary: "No hub runs jobs, so publishes and recalls wait."
              runbook: "docs/operate/runbooks.md#mcphubnoworker"

  - name: MCPHubErrorsFast
    interval: 1m
    input_series:
      - series: 'mcphub_http_request_seconds_count{job="mcphub",instance="a",route="/",status="200"}'
        values: 0+600x120
      - series: 'mcphub_http_request_seconds_count{job="mcphub",instance="a",route="/",status="503"}'
        values: 0x60 0+300x60
      - series: 'mcphub_http_request_seconds_count{job="mcphub",instance="a",route="/readyz",status="503"}'
        values: 0+600x120
    alert_rule_test:
      - {alertname: MCPHubErrorsFast, eval_time: 59m}
      - alertname: MCPHubErrorsFast
        eval_time: 75m
        exp_alerts:
          - exp_labels: {job: mcphub, severity: critical}
            exp_annotations:
              summary: "More than 1.44% of the requests fail."
              runbook: "docs/operate/runbooks.md#mcphuberrorsfast"

  - name: MCPHubErrorsSlow
    interval: 1m
    input_series:
      - series: 'mcphub_http_request_seconds_count{job="mcphub",instance="a",route="/",status="200"}'
        values: 0+1000x400
      - series: 'mcphub_http_request_seconds_count{job="mcphub",instance="a",route="/",status="500"}'
        values: 0x30 0+10x370
    alert_rule_test:
      - {alertname: MCPHubErrorsSlow, eval_time: 40m}
      - alertname: MCPHubErrorsSlow
        eval_time: 390m
        exp_alerts:
          - exp_labels: {job: mcphub, severity: warning}
            exp_annotations:
              summary: "More than 0.6% of the requests have failed for hours."
              runbook: "docs/operate/runbooks.md#mcphuberrorsslow"

  - name: MCPHubSlowReads
    interval: 1m
    input_series:
      - series: 'mcphub_http_request_seconds_bucket{job="mcphub",instance="a",method="GET",route="/",le="0.25"}'
        values: 0+100x20 2000+50x50
      - series: 'mcphub_http_request_seconds_bucket{job="mcphub",instance="a",method="GET",route="/",le="1"}'
        values: 0+100x71
      - series: 'mcphub_http_request_seconds_bucket{job="mcphub",instance="a",method="GET",route="/",le="+Inf"}'
        values: 0+100x71
    alert_rule_test:
      - {alertname: MCPHubSlowReads, eval_time: 20m}
      - alertname: MCPHubSlowReads
        eval_time: 60m
        exp_alerts:
          - exp_labels: {job: mcphub, severity: warning}
            exp_annotations:
              summary: "More than 5% of the reads take over 250 ms."
              runbook: "docs/operate/runbooks.md#mcphubslowreads"

  - name: MCPHubDatabaseBusy
    interval: 1m
    input_series:
      - series: 'mcphub_database_wait_seconds_total{job="mcphub",instance="a"}'
        values: 0+1x20 20+300x30
    alert_rule_test:
      - {alertname: MCPHubDatabaseBusy, eval_time: 20m}
      - alertname: MCPHubDatabaseBusy
        eval_time: 45m
        exp_alerts:
          - exp_labels: {job: mcphub, instance: a, severity: warning}
            exp_annotations:
              summary: "Queries of a wait for connections."
              runbook: "docs/operate/runbooks.md#mcphubdatabasebusy"

  - name: MCPHubDiskFilling
    interval: 1m
    input_series:
      - series: 'mcphub_disk_free_bytes{job="mcphub",instance="a",directory="data"}'
        values: 4000-10x300
      - series: 'mcphub_disk_size_bytes{job="mcphub",instance="a",directory="data"}'
        values: 10000x300
    alert_rule_test:
      - {alertname: MCPHubDiskFilling, eval_time: 140m}
      - alertname: MCPHubDiskFilling
        eval_time: 200m
        exp_alerts:
          - exp_labels: {job: mcphub, instance: a, directory: data, severity: warning}
            exp_annotations:
              summary: "The data disk of a will be full within a day."
              runbook: "docs/operate/runbooks.md#mcphubdiskfilling"

  - name: MCPHubFollowerBehind
    interval: 1m
    input_series:
      - series: 'mcphub_follower_lag_events{job="mcphub",instance="a",task="security"}'
        values: 0x10 5000x50
    alert_rule_test:
      - {alertname: MCPHubFollowerBehind, eval_time: 30m}
      - alertname: MCPHubFollowerBehind
        eval_time: 45m
        exp_alerts:
          - exp_labels: {job: mcphub, task: security, severity: warning}
            exp_annotations:
              summary: "The follower security is more than 1,000 events behind."
              runbook: "docs/operate/runbooks.md#mcphubfollowerbehind"

  - name: MCPHubNoBackups
    interval: 1m
    input_series:
      - series: 'mcphub_workers{job="mcphub",instance="a"}'
        values: 1x200
      - series: 'mcphub_degraded{job="mcphub",instance="a",part="backup"}'
        values: 0x90 stale
    alert_rule_test:
      - {alertname: MCPHubNoBackups, eval_time: 90m}
      - alertname: MCPHubNoBackups
        eval_time: 160m
        exp_alerts:
          - exp_labels: {job: mcphub, severity: warning}
            exp_annotations:
              summary: "No hub has backup-to."
              runbook: "docs/operate/runbooks.md#mcphubnobackups"

  - name: MCPHubCertificateExpiring
    interval: 1m
    input_series:
      - series: 'mcphub_tls_certificate_expiry_timestamp_seconds{job="mcphub",instance="a"}'
        values: 87000x30
    alert_rule_test:
      - {alertname: MCPHubCertificateExpiring, eval_time: 10m}
      - alertname: MCPHubCertificateExpiring
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: mcphub, instance: a, severity: critical}
            exp_annotations:
              summary: "The certificate of a expires within a day."
              runbook: "docs/operate/runbooks.md#mcphubcertificateexpiring"

  - name: MCPHubEmailsDropped
    interval: 1m
    input_series:
      - series: 'mcphub_emails_total{job="mcphub",instance="a",result="lost"}'
        values: 0x20 1x20
      - series: 'mcphub_emails_total{job="mcphub",instance="a",result="refused"}'
        values: 0x5 2x35
    alert_rule_test:
      - {alertname: MCPHubEmailsDropped, eval_time: 20m}
      - alertname: MCPHubEmailsDropped
        eval_time: 25m
        exp_alerts:
          - exp_labels: {job: mcphub, severity: warning}
            exp_annotations:
              summary: "Emails were dropped and will not be retried."
              runbook: "docs/operate/runbooks.md#mcphubemailsdropped"

  - name: MCPHubSignInsFailing
    interval: 1m
    input_series:
      - series: 'mcphub_sign_ins_total{job="mcphub",instance="a",result="wrong_secret"}'
        values: 0+1x20 20+50x20
      - series: 'mcphub_sign_ins_total{job="mcphub",instance="a",result="succeeded"}'
        values: 0+100x40
    alert_rule_test:
      - {alertname: MCPHubSignInsFailing, eval_time: 20m}
      - alertname: MCPHubSignInsFailing
        eval_time: 35m
        exp_alerts:
          - exp_labels: {job: mcphub, severity: warning}
            exp_annotations:
              summary: "More than 100 attempts to sign in failed in 15 minutes."
              runbook: "docs/operate/runbooks.md#mcphubsigninsfailing"

  - name: MCPHubProviderFailing
    interval: 1m
    input_series:
      - series: 'mcphub_sign_ins_total{job="mcphub",instance="a",result="provider_failed"}'
        values: 0x20 0+2x20
    alert_rule_test:
      - {alertname: MCPHubProviderFailing, eval_time: 20m}
      - alertname: MCPHubProviderFailing
        eval_time: 35m
        exp_alerts:
          - exp_labels: {job: mcphub, severity: warning}
            exp_annotations:
              summary: "Sign-ins with an identity provider fail."
              runbook: "docs/operate/runbooks.md#mcphubproviderfailing"

  - name: MCPHubScansFailing
    interval: 1m
    input_series:
      - series: 'mcphub_scans_total{job="mcphub",instance="a",depth="full",result="completed"}'
        values: 0+2x120
      - series: 'mcphub_scans_total{job="mcphub",instance="a",depth="full",result="failed"}'
        values: 0x30 0+2x90
    alert_rule_test:
      - {alertname: MCPHubScansFailing, eval_time: 35m}
      - alertname: MCPHubScansFailing
        eval_time: 100m
        exp_alerts:
          - exp_labels: {job: mcphub, severity: warning}
            exp_annotations:
              summary: "More than a quarter of the scans have a failed check."
              runbook: "docs/operate/runbooks.md#mcphubscansfailing"

  - name: MCPHubCacheMissing
    interval: 1m
    input_series:
      - series: 'mcphub_cache_requests_total{job="mcphub",instance="a",cache="answers",result="miss"}'
        values: 0+6000x150
      - series: 'mcphub_cache_requests_total{job="mcphub",instance="a",cache="answers",result="hit"}'
        values: 0+60000x60 3600000x90
    alert_rule_test:
      - {alertname: MCPHubCacheMissing, eval_time: 60m}
      - alertname: MCPHubCacheMissing
        eval_time: 140m
        exp_alerts:
          - exp_labels: {job: mcphub, severity: info}
            exp_annotations:
              summary: "The cache answers less than 20% of many requests."
              runbook: "docs/operate/runbooks.md#mcphubcachemissing"

  - name: MCPHubSpansDropped
    interval: 1m
    input_series:
      - series: 'mcphub_spans_total{job="mcphub",instance="a",result="dropped"}'
        values: 0x10 0+5x60
    alert_rule_test:
      - {alertname: MCPHubSpansDropped, eval_time: 30m}
      - alertname: MCPHubSpansDropped
        eval_time: 50m
        exp_alerts:
          - exp_labels: {job: mcphub, severity: info}
            exp_annotations:
              summary: "Traces are incomplete."
              runbook: "docs/operate/runbooks.md#mcphubspansdropped"
