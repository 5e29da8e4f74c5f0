resource "random_id" "buckets" {
  byte_length = 4
}

resource "google_storage_bucket" "all" {
  #checkov:skip=CKV_GCP_62:Only the hub has access, and it has an audit log.
  for_each                    = merge({ blobs = coalesce(var.bucket_location, var.region) }, var.backups == null ? {} : { backups = var.backups.location })
  project                     = var.project
  name                        = "${var.name}-${each.key}-${random_id.buckets.hex}"
  location                    = each.value
  uniform_bucket_level_access = true
  public_access_prevention    = "enforced"
  force_destroy               = !var.deletion_protection
  depends_on                  = [google_project_service.all]

  versioning {
    enabled = true
  }

  # Old versions of servers are rarely read, but must download at once.
  autoclass {
    enabled = true
  }

  # This outlasts the database's backups, so that a restored database finds its bundles.
  lifecycle_rule {
    condition {
      days_since_noncurrent_time = 30
    }

    action {
      type = "Delete"
    }
  }

  lifecycle_rule {
    condition {
      age = 2
    }

    action {
      type = "AbortIncompleteMultipartUpload"
    }
  }
}

resource "google_storage_bucket_iam_member" "hub" {
  for_each = google_storage_bucket.all
  bucket   = each.value.name
  role     = "roles/storage.objectUser"
  member   = google_service_account.all["storage"].member
}

resource "google_storage_hmac_key" "hub" {
  project               = var.project
  service_account_email = google_service_account.all["storage"].email
}

resource "google_artifact_registry_repository" "hub" {
  #checkov:skip=CKV_GCP_84:The image has no secrets.
  project       = var.project
  location      = var.region
  repository_id = var.name
  format        = "DOCKER"
  depends_on    = [google_project_service.all]

  docker_config {
    immutable_tags = true
  }
}
