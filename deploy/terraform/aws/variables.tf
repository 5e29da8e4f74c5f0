variable "name" {
  description = "Prefix of all resources, such as mcphub-staging. The pipeline finds them by it."
  type        = string
  default     = "mcphub"

  validation {
    condition     = can(regex("^[a-z][a-z0-9-]{1,22}[a-z0-9]$", var.name))
    error_message = "Use 3 to 24 lowercase letters, digits, and hyphens."
  }
}

variable "domain" {
  description = "Host name of the hub, such as hub.example.com."
  type        = string
}

variable "zone_id" {
  description = "Public Route 53 zone that contains the domain."
  type        = string
}

variable "replica_region" {
  description = "Second region, for a copy of the bundles and for backups."
  type        = string
}

variable "image_tag" {
  description = "Tag in the module's ECR repository with which the services start. After that, the pipeline chooses the image."
  type        = string
  default     = "first"
}

variable "settings" {
  description = "Further settings of the hub by their names, such as { signup = \"open\" }."
  type        = map(string)
  default     = {}

  validation {
    condition     = !contains(keys(var.settings), "primary")
    error_message = "The module makes a primary region with its own database and workers, so it cannot have the setting primary."
  }
}

variable "secret_settings" {
  description = "Settings with the ARN of the secret in Secrets Manager that has their value, such as smtp-url."
  type        = map(string)
  default     = {}
}

variable "backup_recipients" {
  description = "Public age keys. With them, the hub writes a daily encrypted backup to the second region."
  type        = list(string)
  default     = []
}

variable "high_availability" {
  description = "Run the database, cache, search engine, and NAT gateway in several zones."
  type        = bool
  default     = true
}

variable "deletion_protection" {
  description = "Refuse to destroy the database, the load balancer, and buckets with content."
  type        = bool
  default     = true
}

variable "network" {
  description = "Addresses of the new VPC."
  type        = string
  default     = "10.40.0.0/16"
}

variable "web" {
  description = "Size and number of the web tasks on Fargate."
  type        = object({ cpu = optional(number, 512), memory = optional(number, 1024), min = optional(number, 2), max = optional(number, 10) })
  default     = {}
}

variable "worker" {
  description = "Size and number of the workers. Each has an x86 instance, of whose memory it must leave 1 GiB free."
  type = object({
    instance_type = optional(string, "t3.medium")
    cpu           = optional(number, 2048)
    memory        = optional(number, 3072)
    min           = optional(number, 1)
    max           = optional(number, 4)
  })
  default = {}
}

variable "database" {
  description = "Size of PostgreSQL. Its storage grows from storage_gb to ten times that."
  type        = object({ instance_class = optional(string, "db.t4g.medium"), storage_gb = optional(number, 50), version = optional(string, "17") })
  default     = {}
}

variable "cache_node_type" {
  description = "Size of ElastiCache."
  type        = string
  default     = "cache.t4g.micro"
}

variable "opensearch" {
  description = "Size of OpenSearch. Without it, each task builds its own index when it starts."
  type        = object({ enabled = optional(bool, true), instance_type = optional(string, "t3.medium.search"), storage_gb = optional(number, 20) })
  default     = {}
}

variable "database_max_connections" {
  description = "Connections that the database accepts, which the module divides among the hubs. Change it with the size of the database."
  type        = number
  default     = 380
}

variable "alarm_emails" {
  description = "Addresses that get the alarms."
  type        = list(string)
  default     = []
}

variable "github" {
  description = "GitHub environment that may deploy: the repository as OWNER@ID/NAME@ID (OWNER/NAME if its tokens have no IDs), the name of the environment, and the account's OIDC provider for GitHub."
  type        = object({ repository = string, environment = string, provider_arn = string })
  default     = null
}

variable "web_acl_arn" {
  description = "Web ACL of AWS WAF for the distribution."
  type        = string
  default     = null
}
