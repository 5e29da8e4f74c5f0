resource "google_monitoring_uptime_check_config" "ready" {
  project      = var.project
  display_name = "${var.name} is ready"
  period       = "60s"
  timeout      = "10s"
  depends_on   = [google_project_service.all]

  monitored_resource {
    type   = "uptime_url"
    labels = { project_id = var.project, host = var.domain }
  }

  http_check {
    path         = "/readyz"
    use_ssl      = true
    validate_ssl = true
  }

  # This also notices what a hub reports while it still answers, such as a missing worker.
  content_matchers {
    matcher = "NOT_CONTAINS_STRING"
    content = "\"degraded\""
  }
}

resource "google_monitoring_notification_channel" "email" {
  for_each     = toset(var.alarm_emails)
  project      = var.project
  display_name = each.key
  type         = "email"
  labels       = { email_address = each.key }
  depends_on   = [google_project_service.all]
}

resource "google_monitoring_alert_policy" "ready" {
  project               = var.project
  display_name          = "${var.name} is down or degraded"
  combiner              = "OR"
  notification_channels = [for channel in google_monitoring_notification_channel.email : channel.id]

  conditions {
    display_name = "/readyz fails from several locations"

    condition_threshold {
      filter = join(" AND ", [
        "resource.type = \"uptime_url\"",
        "metric.type = \"monitoring.googleapis.com/uptime_check/check_passed\"",
        "metric.label.check_id = \"${google_monitoring_uptime_check_config.ready.uptime_check_id}\"",
      ])

      comparison      = "COMPARISON_GT"
      threshold_value = 1
      duration        = "180s"

      aggregations {
        alignment_period     = "300s"
        per_series_aligner   = "ALIGN_NEXT_OLDER"
        cross_series_reducer = "REDUCE_COUNT_FALSE"
        group_by_fields      = ["resource.label.host"]
      }
    }
  }
}
