resource "google_project_service" "all" {
  for_each           = toset(["artifactregistry", "compute", "iam", "logging", "monitoring", "redis", "run", "secretmanager", "servicenetworking", "sqladmin", "storage"])
  project            = var.project
  service            = "${each.key}.googleapis.com"
  disable_on_destroy = false
}

locals {
  registry = "${var.region}-docker.pkg.dev"
  image    = "${local.registry}/${var.project}/${google_artifact_registry_repository.hub.repository_id}/mcphub:${var.image_tag}"

  # The hub uses the S3 interface of Cloud Storage, which lacks the checksums that newer S3 clients send by default.
  bucket_urls = { for name, bucket in google_storage_bucket.all : name => join("&", [
    "s3://${bucket.name}?endpoint=https://storage.googleapis.com", "region=auto", "use_path_style=true",
    "request_checksum_calculation=when_required", "response_checksum_validation=when_required",
  ]) }

  settings = merge(
    {
      base-url     = "https://${var.domain}"
      blobs        = local.bucket_urls.blobs
      downloads    = "cdn"
      log-format   = "json"
      metrics-addr = ":9090"

      # During a deployment, old and new hubs run side by side. Twenty connections stay free for commands and superusers.
      database-connections = tostring(max(4, min(16, floor((var.database_max_connections - 20) / (2 * (var.web.max + var.worker.max))))))

      # Everything that a hub or a command prints here goes to the log.
      secret-output = "off"

      # Requests come from a link-local proxy, and the load balancer adds its own address after the client's.
      trusted-proxies = "169.254.0.0/16,${google_compute_global_address.hub.address}"
    },
    var.backups == null ? {} : { backup-to = local.bucket_urls.backups, backup-recipients = join(",", var.backups.recipients) },
    var.settings,
  )

  environment = merge(
    { for name, value in local.settings : "MCPHUB_${upper(replace(name, "-", "_"))}" => value },
    { AWS_ACCESS_KEY_ID = google_storage_hmac_key.hub.access_id },
  )
}
