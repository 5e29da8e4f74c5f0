output "url" {
  description = "Address of the hub."
  value       = local.settings.base-url
}

output "address" {
  description = "IP address for the A record of the domain."
  value       = google_compute_global_address.hub.address
}

output "image" {
  description = "Name under which to push the hub's image."
  value       = local.image
}
