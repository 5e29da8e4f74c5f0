# Workers run on machines, because Cloud Run has no user namespaces for the sandbox of scans.

data "google_compute_zones" "all" {
  project    = var.project
  region     = var.region
  depends_on = [google_project_service.all]
}

resource "google_compute_region_instance_template" "worker" {
  project      = var.project
  region       = var.region
  name_prefix  = "${var.name}-worker-"
  machine_type = var.worker.machine_type

  disk {
    source_image = "cos-cloud/cos-stable"
    disk_type    = "pd-balanced"
    disk_size_gb = 60
  }

  network_interface {
    subnetwork = google_compute_subnetwork.hub.id
  }

  service_account {
    email  = google_service_account.all["worker"].email
    scopes = ["cloud-platform"]
  }

  shielded_instance_config {
    enable_secure_boot          = true
    enable_vtpm                 = true
    enable_integrity_monitoring = true
  }

  metadata = {
    block-project-ssh-keys = "true"
    google-logging-enabled = "true"
    shutdown-script        = "docker stop --time 30 mcphub"

    startup-script = templatefile("${path.module}/worker.sh.tftpl", {
      project     = var.project
      registry    = local.registry
      image       = local.image
      environment = base64encode(join("", [for name, value in local.environment : "${name}=${value}\n"]))
      secrets     = local.secrets
      seccomp     = filebase64("${path.module}/../../seccomp.json")
    })
  }

  lifecycle {
    create_before_destroy = true
  }
}

resource "google_compute_health_check" "worker" {
  project             = var.project
  name                = "${var.name}-worker"
  check_interval_sec  = 15
  unhealthy_threshold = 4
  depends_on          = [google_project_service.all]

  http_health_check {
    port         = 8080
    request_path = "/healthz"
  }
}

resource "google_compute_region_instance_group_manager" "workers" {
  project                   = var.project
  region                    = var.region
  name                      = "${var.name}-workers"
  base_instance_name        = "${var.name}-worker"
  distribution_policy_zones = slice(data.google_compute_zones.all.names, 0, 2)

  depends_on = [
    google_secret_manager_secret_iam_member.all, google_compute_router_nat.hub,
    google_artifact_registry_repository_iam_member.worker, google_storage_bucket_iam_member.hub,
  ]

  version {
    instance_template = google_compute_region_instance_template.worker.self_link
  }

  update_policy {
    type                  = "PROACTIVE"
    minimal_action        = "REPLACE"
    max_surge_fixed       = 2
    max_unavailable_fixed = 0
  }

  auto_healing_policies {
    health_check      = google_compute_health_check.worker.id
    initial_delay_sec = 600
  }

  lifecycle {
    ignore_changes = [distribution_policy_zones]
  }
}

resource "google_compute_region_autoscaler" "workers" {
  project = var.project
  region  = var.region
  name    = "${var.name}-workers"
  target  = google_compute_region_instance_group_manager.workers.id

  autoscaling_policy {
    min_replicas    = var.worker.min
    max_replicas    = var.worker.max
    cooldown_period = 300

    cpu_utilization {
      target = 0.7
    }
  }
}
