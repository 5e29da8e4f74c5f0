resource "google_cloud_run_v2_service" "web" {
  project              = var.project
  name                 = var.name
  location             = var.region
  ingress              = "INGRESS_TRAFFIC_INTERNAL_LOAD_BALANCER"
  invoker_iam_disabled = true # The hub checks access itself.
  deletion_protection  = var.deletion_protection
  depends_on           = [google_secret_manager_secret_iam_member.all, google_storage_bucket_iam_member.hub]

  template {
    service_account       = google_service_account.all["web"].email
    execution_environment = "EXECUTION_ENVIRONMENT_GEN2"
    timeout               = "900s"

    scaling {
      min_instance_count = var.web.min
      max_instance_count = var.web.max
    }

    vpc_access {
      egress = "PRIVATE_RANGES_ONLY"

      network_interfaces {
        network    = google_compute_network.hub.name
        subnetwork = google_compute_subnetwork.hub.name
      }
    }

    containers {
      image = local.image
      args  = ["serve", "--role=web"]

      # With HTTP/1, Cloud Run limits requests and responses to 32 MiB.
      ports {
        name           = "h2c"
        container_port = 8080
      }

      # Between requests, a hub follows changes to keep its caches and indexes up to date.
      resources {
        limits            = { cpu = var.web.cpu, memory = var.web.memory }
        cpu_idle          = false
        startup_cpu_boost = true
      }

      startup_probe {
        period_seconds    = 4
        timeout_seconds   = 3
        failure_threshold = 60

        http_get {
          path = "/readyz"
        }
      }

      liveness_probe {
        timeout_seconds   = 5
        failure_threshold = 6

        http_get {
          path = "/healthz"
        }
      }

      dynamic "env" {
        for_each = local.environment

        content {
          name  = env.key
          value = env.value
        }
      }

      dynamic "env" {
        for_each = local.secrets

        content {
          name = env.key

          value_source {
            secret_key_ref {
              secret  = env.value.id
              version = env.value.version
            }
          }
        }
      }
    }
  }
}
