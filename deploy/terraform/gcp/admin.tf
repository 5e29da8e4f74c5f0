# The job runs admin commands: gcloud run jobs execute NAME-admin --args admin,reindex
resource "google_cloud_run_v2_job" "admin" {
  project             = var.project
  name                = "${var.name}-admin"
  location            = var.region
  deletion_protection = false
  depends_on          = [google_secret_manager_secret_iam_member.all]

  template {
    template {
      service_account = google_service_account.all["web"].email
      timeout         = "1800s"
      max_retries     = 1

      vpc_access {
        egress = "PRIVATE_RANGES_ONLY"

        network_interfaces {
          network    = google_compute_network.hub.name
          subnetwork = google_compute_subnetwork.hub.name
        }
      }

      containers {
        image = local.image
        args  = ["admin", "migrate"]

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
}
