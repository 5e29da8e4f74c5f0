variable "name" {
  description = "Prefix of all resources."
  type        = string
  default     = "mcphub"

  validation {
    condition     = can(regex("^[a-z][a-z0-9-]{1,18}[a-z0-9]$", var.name))
    error_message = "Use 3 to 20 lowercase letters, digits, and hyphens."
  }
}

variable "project" {
  description = "ID of the project."
  type        = string
}

variable "region" {
  description = "Region of the hub."
  type        = string
}

variable "domain" {
  description = "Host name of the hub. Point its A record at the output address."
  type        = string
}

variable "image_tag" {
  description = "Tag of the hub's image in the module's repository. Change it to upgrade or roll back."
  type        = string
}

variable "settings" {
  description = "Further settings of the hub by their names, such as { signup = \"open\" }."
  type        = map(string)
  default     = {}

  validation {
    condition     = !contains(keys(var.settings), "primary")
    error_message = "The module makes a primary region with its own database and workers, so it cannot have the setting primary."
  }

  validation {
    condition     = alltrue([for value in values(var.settings) : !strcontains(value, "\n")])
    error_message = "A setting must fit on one line."
  }
}

variable "secret_settings" {
  description = "Settings with the ID of the project's secret that has their value, such as smtp-url."
  type        = map(string)
  default     = {}
}

variable "backups" {
  description = "Public age keys, and the location of a bucket for the hub's daily encrypted backups."
  type        = object({ recipients = list(string), location = string })
  default     = null
}

variable "bucket_location" {
  description = "Location of the bundles. A dual-region or multi-region, such as EU, replicates them. The default is the region."
  type        = string
  default     = null
}

variable "high_availability" {
  description = "Run the database and the cache in two zones."
  type        = bool
  default     = true
}

variable "deletion_protection" {
  description = "Refuse to destroy the database, the service, and buckets with content."
  type        = bool
  default     = true
}

variable "web" {
  description = "Size and number of the instances on Cloud Run."
  type        = object({ cpu = optional(string, "1"), memory = optional(string, "2Gi"), min = optional(number, 2), max = optional(number, 10) })
  default     = {}
}

variable "worker" {
  description = "Size and number of the machines for workers."
  type        = object({ machine_type = optional(string, "e2-medium"), min = optional(number, 1), max = optional(number, 4) })
  default     = {}
}

variable "database_tier" {
  description = "Size of Cloud SQL."
  type        = string
  default     = "db-custom-2-7680"
}

variable "database_max_connections" {
  description = "Connections that the database accepts, which the module divides among the hubs. Change it with the size of the database."
  type        = number
  default     = 400
}

variable "alarm_emails" {
  description = "Addresses that get an alert when the hub is not ready."
  type        = list(string)
  default     = []
}
