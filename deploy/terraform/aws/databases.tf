resource "aws_db_subnet_group" "hub" {
  name       = var.name
  subnet_ids = aws_subnet.private[*].id
}

resource "aws_db_parameter_group" "hub" {
  name   = "${var.name}-${var.database.version}"
  family = "postgres${var.database.version}"

  parameter {
    name         = "rds.force_ssl"
    value        = "1"
    apply_method = "pending-reboot"
  }

  parameter {
    name  = "log_min_duration_statement"
    value = "1000"
  }

  # Parameters of slow statements can be secrets.
  parameter {
    name  = "log_parameter_max_length"
    value = "0"
  }

  lifecycle {
    create_before_destroy = true
  }
}

resource "aws_db_instance" "hub" {
  #checkov:skip=CKV_AWS_161:The hub signs in with a password.
  #checkov:skip=CKV_AWS_118:Performance Insights and the alarms cover the database without a further role.
  identifier                      = var.name
  engine                          = "postgres"
  engine_version                  = var.database.version
  auto_minor_version_upgrade      = true
  parameter_group_name            = aws_db_parameter_group.hub.name
  instance_class                  = var.database.instance_class
  multi_az                        = var.high_availability
  storage_type                    = "gp3"
  allocated_storage               = var.database.storage_gb
  max_allocated_storage           = 10 * var.database.storage_gb
  storage_encrypted               = true
  kms_key_id                      = aws_kms_key.hub.arn
  db_name                         = "mcphub"
  username                        = "mcphub"
  password                        = random_password.service["database"].result
  db_subnet_group_name            = aws_db_subnet_group.hub.name
  vpc_security_group_ids          = [aws_security_group.all["database"].id]
  backup_retention_period         = 14
  copy_tags_to_snapshot           = true
  deletion_protection             = var.deletion_protection
  final_snapshot_identifier       = "${var.name}-final"
  skip_final_snapshot             = !var.deletion_protection
  enabled_cloudwatch_logs_exports = ["postgresql", "upgrade"]
  performance_insights_enabled    = true
  performance_insights_kms_key_id = aws_kms_key.hub.arn
}

resource "aws_elasticache_subnet_group" "hub" {
  name       = var.name
  subnet_ids = aws_subnet.private[*].id
}

resource "aws_elasticache_replication_group" "hub" {
  replication_group_id       = var.name
  description                = "Responses, rate limits, and sessions of ${var.name}"
  engine                     = "valkey"
  engine_version             = "8.0"
  node_type                  = var.cache_node_type
  num_cache_clusters         = var.high_availability ? 2 : 1
  automatic_failover_enabled = var.high_availability
  multi_az_enabled           = var.high_availability
  subnet_group_name          = aws_elasticache_subnet_group.hub.name
  security_group_ids         = [aws_security_group.all["cache"].id]
  at_rest_encryption_enabled = true
  kms_key_id                 = aws_kms_key.hub.arn
  transit_encryption_enabled = true
  auth_token                 = random_password.service["cache"].result
}

resource "aws_opensearch_domain" "hub" {
  #checkov:skip=CKV_AWS_318:The index is small and is rebuilt from SQL, so the data nodes also manage the cluster.
  #checkov:skip=CKV2_AWS_59:See CKV_AWS_318.
  #checkov:skip=CKV_AWS_84:The hub logs and reports the errors of the engine.
  #checkov:skip=CKV_AWS_317:The hub is the only client.
  count          = var.opensearch.enabled ? 1 : 0
  domain_name    = var.name
  engine_version = "OpenSearch_2.19"

  cluster_config {
    instance_type          = var.opensearch.instance_type
    instance_count         = var.high_availability ? local.zones : 1
    zone_awareness_enabled = var.high_availability

    dynamic "zone_awareness_config" {
      for_each = var.high_availability ? [local.zones] : []

      content {
        availability_zone_count = zone_awareness_config.value
      }
    }
  }

  vpc_options {
    subnet_ids         = slice(aws_subnet.private[*].id, 0, var.high_availability ? local.zones : 1)
    security_group_ids = [aws_security_group.all["search"].id]
  }

  ebs_options {
    ebs_enabled = true
    volume_type = "gp3"
    volume_size = var.opensearch.storage_gb
  }

  encrypt_at_rest {
    enabled    = true
    kms_key_id = aws_kms_key.hub.arn
  }

  node_to_node_encryption {
    enabled = true
  }

  domain_endpoint_options {
    enforce_https       = true
    tls_security_policy = "Policy-Min-TLS-1-2-PFS-2023-10"
  }

  advanced_security_options {
    enabled                        = true
    internal_user_database_enabled = true

    master_user_options {
      master_user_name     = "mcphub"
      master_user_password = random_password.service["search"].result
    }
  }

  # Requests with a password have no IAM principal. The security group and the password limit access.
  access_policies = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Principal = { AWS = "*" }
      Action    = "es:ESHttp*"
      Resource  = "${local.arn}:es:${local.region}:${local.account}:domain/${var.name}/*"
    }]
  })
}
