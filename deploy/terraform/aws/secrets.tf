locals {
  # These settings have a password in their URL.
  services = toset(concat(["database", "cache"], var.opensearch.enabled ? ["search"] : []))

  addresses = {
    database = "postgres://mcphub:${random_password.service["database"].result}@${aws_db_instance.hub.endpoint}/mcphub?sslmode=require"
    cache    = "rediss://:${random_password.service["cache"].result}@${aws_elasticache_replication_group.hub.primary_endpoint_address}:6379"
    search   = one([for domain in aws_opensearch_domain.hub : "opensearchs://mcphub:${random_password.service["search"].result}@${domain.endpoint}:443/mcphub"])
  }
}

# OpenSearch requires all four kinds of characters. A hyphen needs no escaping in a URL.
resource "random_password" "service" {
  for_each         = local.services
  length           = 40
  override_special = "-"
  min_lower        = 1
  min_upper        = 1
  min_numeric      = 1
  min_special      = 1
}

resource "aws_secretsmanager_secret" "service" {
  #checkov:skip=CKV2_AWS_57:Tasks read secrets only when they start, so an automatic rotation would lock running hubs out.
  for_each    = local.services
  name_prefix = "${var.name}-${each.key}-"
  kms_key_id  = aws_kms_key.hub.arn
}

resource "aws_secretsmanager_secret_version" "service" {
  for_each      = local.services
  secret_id     = aws_secretsmanager_secret.service[each.key].id
  secret_string = local.addresses[each.key]
}

resource "aws_kms_key" "hub" {
  description         = "Database, secrets, logs, and alarms of ${var.name}"
  enable_key_rotation = true

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      { Effect = "Allow", Principal = { AWS = "${local.arn}:iam::${local.account}:root" }, Action = "kms:*", Resource = "*" },
      {
        Effect    = "Allow"
        Principal = { Service = "logs.${local.region}.amazonaws.com" }
        Action    = ["kms:Encrypt", "kms:Decrypt", "kms:ReEncrypt*", "kms:GenerateDataKey*", "kms:DescribeKey"]
        Resource  = "*"
        Condition = { ArnLike = { "kms:EncryptionContext:aws:logs:arn" = "${local.arn}:logs:${local.region}:${local.account}:log-group:/${var.name}/*" } }
      },
      {
        Effect    = "Allow"
        Principal = { Service = "cloudwatch.amazonaws.com" }
        Action    = ["kms:Decrypt", "kms:GenerateDataKey*"]
        Resource  = "*"
        Condition = { StringEquals = { "aws:SourceAccount" = local.account } }
      },
    ]
  })
}
