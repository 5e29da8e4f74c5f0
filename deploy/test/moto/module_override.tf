# moto accepts these arguments but returns something else, so each plan would set them again.

resource "aws_db_instance" "hub" {
  lifecycle {
    ignore_changes = [performance_insights_enabled, performance_insights_kms_key_id]
  }
}

resource "aws_db_parameter_group" "hub" {
  lifecycle {
    ignore_changes = [parameter]
  }
}

resource "aws_vpc_security_group_ingress_rule" "inside" {
  lifecycle {
    ignore_changes = [description]
  }
}

resource "aws_vpc_security_group_ingress_rule" "cloudfront" {
  lifecycle {
    ignore_changes = [description]
  }
}

resource "aws_vpc_security_group_egress_rule" "balancer" {
  lifecycle {
    ignore_changes = [description]
  }
}

resource "aws_cloudfront_distribution" "hub" {
  lifecycle {
    ignore_changes = [
      default_cache_behavior[0].forwarded_values, ordered_cache_behavior[0].forwarded_values, ordered_cache_behavior[1].forwarded_values,
      viewer_certificate[0].cloudfront_default_certificate,
    ]
  }
}

resource "aws_s3_bucket_replication_configuration" "blobs" {
  lifecycle {
    ignore_changes = [rule[0].delete_marker_replication]
  }
}

# The module itself ignores the first two.
resource "aws_ecs_service" "all" {
  lifecycle {
    ignore_changes = [task_definition, desired_count, capacity_provider_strategy, health_check_grace_period_seconds]
  }
}
