terraform {
  required_version = ">= 1.9"

  required_providers {
    aws = { source = "hashicorp/aws", version = "~> 6.46" }
  }
}

provider "aws" {
  region = "eu-central-1"
}

variable "zone" {
  description = "Your public zone in Route 53, such as example.com."
  type        = string
}

data "aws_route53_zone" "main" {
  name = var.zone
}

module "hub" {
  source = "./.."

  domain         = "hub.${var.zone}"
  zone_id        = data.aws_route53_zone.main.zone_id
  replica_region = "eu-west-1"
  alarm_emails   = ["ops@${var.zone}"]
}

output "pipeline" {
  description = "Variables for deploy/pipeline/aws.sh."
  value       = module.hub.pipeline
}
