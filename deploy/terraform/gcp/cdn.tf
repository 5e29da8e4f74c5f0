resource "google_compute_global_address" "hub" {
  project    = var.project
  name       = var.name
  depends_on = [google_project_service.all]
}

resource "google_compute_region_network_endpoint_group" "web" {
  project               = var.project
  name                  = var.name
  region                = var.region
  network_endpoint_type = "SERVERLESS"

  cloud_run {
    service = google_cloud_run_v2_service.web.name
  }
}

resource "google_compute_backend_service" "hub" {
  project               = var.project
  name                  = var.name
  load_balancing_scheme = "EXTERNAL_MANAGED"
  enable_cdn            = true

  backend {
    group = google_compute_region_network_endpoint_group.web.id
  }

  # The hub cannot purge Cloud CDN, so nothing may stay longer than its Cache-Control says.
  cdn_policy {
    cache_mode        = "USE_ORIGIN_HEADERS"
    negative_caching  = false
    serve_while_stale = 0

    cache_key_policy {
      include_host         = true
      include_protocol     = true
      include_query_string = true
    }

    # The hub counts installs by this header.
    bypass_cache_on_request_headers {
      header_name = "Mcpm-Command"
    }
  }
}

resource "google_compute_url_map" "hub" {
  project         = var.project
  name            = var.name
  default_service = google_compute_backend_service.hub.id
}

resource "google_compute_managed_ssl_certificate" "hub" {
  project    = var.project
  name       = "${var.name}-${substr(sha256(var.domain), 0, 8)}"
  depends_on = [google_project_service.all]

  managed {
    domains = [var.domain]
  }

  lifecycle {
    create_before_destroy = true
  }
}

resource "google_compute_ssl_policy" "hub" {
  project         = var.project
  name            = var.name
  profile         = "RESTRICTED"
  min_tls_version = "TLS_1_2"
  depends_on      = [google_project_service.all]
}

resource "google_compute_target_https_proxy" "hub" {
  project          = var.project
  name             = var.name
  url_map          = google_compute_url_map.hub.id
  ssl_certificates = [google_compute_managed_ssl_certificate.hub.id]
  ssl_policy       = google_compute_ssl_policy.hub.id
}

resource "google_compute_url_map" "redirect" {
  project    = var.project
  name       = "${var.name}-redirect"
  depends_on = [google_project_service.all]

  default_url_redirect {
    https_redirect = true
    strip_query    = false
  }
}

resource "google_compute_target_http_proxy" "redirect" {
  project = var.project
  name    = "${var.name}-redirect"
  url_map = google_compute_url_map.redirect.id
}

resource "google_compute_global_forwarding_rule" "all" {
  for_each              = { 443 = google_compute_target_https_proxy.hub.id, 80 = google_compute_target_http_proxy.redirect.id }
  project               = var.project
  name                  = "${var.name}-${each.key}"
  load_balancing_scheme = "EXTERNAL_MANAGED"
  ip_address            = google_compute_global_address.hub.address
  port_range            = each.key
  target                = each.value
}
