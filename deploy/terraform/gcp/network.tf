resource "google_compute_network" "hub" {
  project                 = var.project
  name                    = var.name
  auto_create_subnetworks = false
  depends_on              = [google_project_service.all]
}

resource "google_compute_subnetwork" "hub" {
  #checkov:skip=CKV_GCP_76:The subnet has no IPv6 addresses.
  project                  = var.project
  name                     = var.name
  region                   = var.region
  network                  = google_compute_network.hub.id
  ip_cidr_range            = "10.40.0.0/20"
  private_ip_google_access = true

  log_config {
    flow_sampling = 0.1
  }
}

# Cloud SQL and Memorystore get their addresses from this range.
resource "google_compute_global_address" "services" {
  project       = var.project
  name          = "${var.name}-services"
  network       = google_compute_network.hub.id
  purpose       = "VPC_PEERING"
  address_type  = "INTERNAL"
  address       = "10.40.16.0"
  prefix_length = 20
}

resource "google_service_networking_connection" "services" {
  network                 = google_compute_network.hub.id
  service                 = "servicenetworking.googleapis.com"
  reserved_peering_ranges = [google_compute_global_address.services.name]
  deletion_policy         = "ABANDON"
}

resource "google_compute_router" "hub" {
  project = var.project
  name    = var.name
  region  = var.region
  network = google_compute_network.hub.id
}

resource "google_compute_router_nat" "hub" {
  project                            = var.project
  name                               = var.name
  region                             = var.region
  router                             = google_compute_router.hub.name
  nat_ip_allocate_option             = "AUTO_ONLY"
  source_subnetwork_ip_ranges_to_nat = "ALL_SUBNETWORKS_ALL_IP_RANGES"
  enable_dynamic_port_allocation     = true
}

resource "google_compute_firewall" "health" {
  project                 = var.project
  name                    = "${var.name}-health"
  network                 = google_compute_network.hub.name
  source_ranges           = ["35.191.0.0/16", "130.211.0.0/22"] # Google's health checks come from here.
  target_service_accounts = [google_service_account.all["worker"].email]

  allow {
    protocol = "tcp"
    ports    = ["8080"]
  }
}
