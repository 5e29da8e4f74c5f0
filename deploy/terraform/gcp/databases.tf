resource "google_sql_database_instance" "hub" {
  #checkov:skip=CKV_GCP_6:Connections must use TLS. The hub signs in with a password, not a client certificate.
  #checkov:skip=CKV_GCP_79:The major version changes only when the operator plans it.
  #checkov:skip=CKV_GCP_108:Addresses in the VPC have no useful names.
  #checkov:skip=CKV_GCP_110:The hub is the only client, and has an audit log.
  #checkov:skip=CKV2_GCP_13:A line for each statement would cost more than the database.
  project             = var.project
  name                = var.name
  region              = var.region
  database_version    = "POSTGRES_17"
  deletion_protection = var.deletion_protection
  depends_on          = [google_service_networking_connection.services]

  settings {
    edition                     = "ENTERPRISE"
    tier                        = var.database_tier
    availability_type           = var.high_availability ? "REGIONAL" : "ZONAL"
    deletion_protection_enabled = var.deletion_protection

    ip_configuration {
      ipv4_enabled    = false
      private_network = google_compute_network.hub.id
      ssl_mode        = "ENCRYPTED_ONLY"
    }

    backup_configuration {
      enabled                        = true
      point_in_time_recovery_enabled = true

      backup_retention_settings {
        retained_backups = 14
      }
    }

    database_flags {
      name  = "log_checkpoints"
      value = "on"
    }

    database_flags {
      name  = "log_connections"
      value = "on"
    }

    database_flags {
      name  = "log_disconnections"
      value = "on"
    }

    database_flags {
      name  = "log_lock_waits"
      value = "on"
    }

    database_flags {
      name  = "log_statement"
      value = "ddl"
    }

    database_flags {
      name  = "log_min_messages"
      value = "error"
    }

    database_flags {
      name  = "log_min_error_statement"
      value = "error"
    }
  }
}

resource "google_sql_database" "hub" {
  project         = var.project
  instance        = google_sql_database_instance.hub.name
  name            = "mcphub"
  deletion_policy = "ABANDON"
}

resource "random_password" "database" {
  length  = 40
  special = false
}

resource "google_sql_user" "hub" {
  project         = var.project
  instance        = google_sql_database_instance.hub.name
  name            = "mcphub"
  password        = random_password.database.result
  deletion_policy = "ABANDON"
}

resource "google_redis_instance" "hub" {
  #checkov:skip=CKV_GCP_97:Its certificates come from an authority that the image does not trust. It is private, and has a password.
  project            = var.project
  name               = var.name
  region             = var.region
  tier               = var.high_availability ? "STANDARD_HA" : "BASIC"
  memory_size_gb     = 1
  redis_version      = "REDIS_7_2"
  auth_enabled       = true
  authorized_network = google_compute_network.hub.id
  connect_mode       = "PRIVATE_SERVICE_ACCESS"
  depends_on         = [google_service_networking_connection.services]
}
