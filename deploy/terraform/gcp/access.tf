resource "google_service_account" "all" {
  for_each   = toset(["web", "worker", "storage"])
  project    = var.project
  account_id = "${var.name}-${each.key}"
  depends_on = [google_project_service.all]
}

locals {
  own_secrets = {
    MCPHUB_DATABASE       = "postgres://${google_sql_user.hub.name}:${random_password.database.result}@${google_sql_database_instance.hub.private_ip_address}/${google_sql_database.hub.name}?sslmode=require"
    MCPHUB_CACHE          = "redis://:${google_redis_instance.hub.auth_string}@${google_redis_instance.hub.host}:${google_redis_instance.hub.port}"
    AWS_SECRET_ACCESS_KEY = google_storage_hmac_key.hub.secret
  }

  # Each variable has the secret from which it is read.
  secrets = merge(
    { for name, secret in google_secret_manager_secret.all : name => { id = secret.secret_id, version = google_secret_manager_secret_version.all[name].version } },
    { for name, id in var.secret_settings : "MCPHUB_${upper(replace(name, "-", "_"))}" => { id = id, version = "latest" } },
  )
}

resource "google_secret_manager_secret" "all" {
  for_each   = toset(keys(local.own_secrets))
  project    = var.project
  secret_id  = "${var.name}-${each.key}"
  depends_on = [google_project_service.all]

  replication {
    auto {}
  }
}

resource "google_secret_manager_secret_version" "all" {
  for_each    = google_secret_manager_secret.all
  secret      = each.value.id
  secret_data = local.own_secrets[each.key]
}

resource "google_secret_manager_secret_iam_member" "all" {
  for_each  = { for pair in setproduct(["web", "worker"], keys(local.secrets)) : join(" ", pair) => pair }
  project   = var.project
  secret_id = local.secrets[each.value[1]].id
  role      = "roles/secretmanager.secretAccessor"
  member    = google_service_account.all[each.value[0]].member
}

resource "google_artifact_registry_repository_iam_member" "worker" {
  project    = var.project
  location   = var.region
  repository = google_artifact_registry_repository.hub.name
  role       = "roles/artifactregistry.reader"
  member     = google_service_account.all["worker"].member
}

resource "google_project_iam_member" "worker_logs" {
  project = var.project
  role    = "roles/logging.logWriter"
  member  = google_service_account.all["worker"].member
}
