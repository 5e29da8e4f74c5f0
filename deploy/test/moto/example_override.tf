provider "aws" {
  s3_use_path_style       = true
  skip_metadata_api_check = true
  max_retries             = 2
}

module "hub" {
  deletion_protection = false
  worker              = { min = 2 } # moto reports the same number of running tasks for all services.
  backup_recipients   = ["age1example"]
  github              = { repository = "acme@65/hub@74", environment = "production", provider_arn = "arn:aws:iam::123456789012:oidc-provider/github" }
}
