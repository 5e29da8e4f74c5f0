mock_provider "google" {
  mock_data "google_compute_zones" {
    defaults = { names = ["europe-west1-b", "europe-west1-c", "europe-west1-d"] }
  }

  mock_resource "google_compute_network" {
    defaults = { id = "projects/acme/global/networks/mcphub" }
  }

  mock_resource "google_service_account" {
    defaults = { email = "hub@acme.iam.gserviceaccount.com", member = "serviceAccount:hub@acme.iam.gserviceaccount.com" }
  }

  mock_resource "google_sql_database_instance" {
    defaults = { private_ip_address = "10.40.16.3" }
  }
}

override_resource {
  target = google_compute_global_address.hub
  values = { address = "192.0.2.10" }
}

variables {
  project   = "acme"
  region    = "europe-west1"
  domain    = "hub.acme.example"
  image_tag = "1.2.0"
}

run "defaults" {
  assert {
    condition     = output.image == "europe-west1-docker.pkg.dev/acme/mcphub/mcphub:1.2.0"
    error_message = "The image must be in the module's repository."
  }

  assert {
    condition     = google_cloud_run_v2_service.web.ingress == "INGRESS_TRAFFIC_INTERNAL_LOAD_BALANCER" && endswith(local.settings.trusted-proxies, ",192.0.2.10")
    error_message = "Requests must pass the load balancer, and the hub must trust it."
  }

  assert {
    condition     = !google_cloud_run_v2_service.web.template[0].containers[0].resources[0].cpu_idle
    error_message = "A hub needs its CPU between requests."
  }

  assert {
    condition     = startswith(google_secret_manager_secret_version.all["MCPHUB_DATABASE"].secret_data, "postgres://mcphub:${random_password.database.result}@10.40.16.3/mcphub")
    error_message = "The secret must have the private address of the database."
  }

  assert {
    condition = !strcontains(jsonencode([
      google_cloud_run_v2_service.web, google_cloud_run_v2_job.admin, google_compute_region_instance_template.worker.metadata, local.environment,
    ]), random_password.database.result)
    error_message = "The password must only be in Secret Manager."
  }

  assert {
    condition     = strcontains(google_compute_region_instance_template.worker.metadata.startup-script, filebase64("../../seccomp.json"))
    error_message = "Workers need the seccomp profile."
  }

  assert {
    condition     = google_compute_backend_service.hub.cdn_policy[0].cache_mode == "USE_ORIGIN_HEADERS" && google_compute_backend_service.hub.cdn_policy[0].serve_while_stale == 0
    error_message = "Only the hub may decide what the CDN stores."
  }

  assert {
    condition     = keys(google_storage_bucket.all) == ["blobs"] && google_sql_database_instance.hub.settings[0].availability_type == "REGIONAL"
    error_message = "By default, there is one bucket, and a standby database."
  }
}

run "options" {
  variables {
    image_tag         = "1.3.0"
    high_availability = false
    settings          = { signup = "open" }
    secret_settings   = { smtp-url = "mail" }
    backups           = { recipients = ["age1example"], location = "europe-north1" }
  }

  assert {
    condition     = local.environment.MCPHUB_SIGNUP == "open" && startswith(local.environment.MCPHUB_BACKUP_TO, "s3://mcphub-backups-")
    error_message = "Settings must become variables."
  }

  assert {
    condition     = google_secret_manager_secret_iam_member.all["worker MCPHUB_SMTP_URL"].secret_id == "mail"
    error_message = "Workers must be able to read the operator's secrets."
  }

  assert {
    condition     = strcontains(google_compute_region_instance_template.worker.metadata.startup-script, "mcphub:1.3.0")
    error_message = "A new image must replace the workers."
  }

  assert {
    condition     = google_redis_instance.hub.tier == "BASIC" && google_sql_database_instance.hub.settings[0].availability_type == "ZONAL"
    error_message = "Without high availability, there are no standbys."
  }
}

run "large_files_and_connections" {
  assert {
    condition     = google_cloud_run_v2_service.web.template[0].containers[0].ports[0].name == "h2c"
    error_message = "Only HTTP/2 lifts the limits of 32 MiB."
  }

  assert {
    condition     = local.environment.MCPHUB_DATABASE_CONNECTIONS * 2 * (var.web.max + var.worker.max) < var.database_max_connections
    error_message = "The connections of old and new hubs must fit in the database."
  }
}

run "private_hub" {
  variables {
    settings = { require-sign-in = true, offline = true, probes = "off", max-bundle = 67108864 }
  }

  assert {
    condition     = [for name in ["REQUIRE_SIGN_IN", "OFFLINE", "PROBES", "MAX_BUNDLE", "SECRET_OUTPUT"] : local.environment["MCPHUB_${name}"]] == ["true", "true", "off", "67108864", "off"]
    error_message = "Values must reach the hub as they were written, and no secret may reach the log."
  }
}

run "second_region" {
  command = plan

  variables {
    settings = { primary = "https://eu.hub.acme.example" }
  }

  expect_failures = [var.settings]
}

run "invalid_name" {
  command = plan

  variables {
    name = "My Hub"
  }

  expect_failures = [var.name]
}
