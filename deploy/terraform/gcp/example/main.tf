terraform {
  required_version = ">= 1.9"
}

variable "project" {
  description = "ID of your project."
  type        = string
}

variable "domain" {
  description = "Host name of the hub, such as hub.example.com."
  type        = string
}

variable "image_tag" {
  description = "Tag of the image that you pushed."
  type        = string
}

module "hub" {
  source = "./.."

  project         = var.project
  region          = "europe-west1"
  bucket_location = "EU"
  domain          = var.domain
  image_tag       = var.image_tag
}

output "address" {
  description = "IP address for the A record of the domain."
  value       = module.hub.address
}
