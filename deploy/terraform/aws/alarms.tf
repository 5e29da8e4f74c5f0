resource "aws_sns_topic" "alarms" {
  name              = "${var.name}-alarms"
  kms_master_key_id = aws_kms_key.hub.arn
}

resource "aws_sns_topic_subscription" "email" {
  for_each  = toset(var.alarm_emails)
  topic_arn = aws_sns_topic.alarms.arn
  protocol  = "email"
  endpoint  = each.key
}

resource "aws_cloudwatch_log_metric_filter" "errors" {
  name           = "errors"
  log_group_name = aws_cloudwatch_log_group.hub.name
  pattern        = "{ $.level = \"ERROR\" }"

  metric_transformation {
    namespace = var.name
    name      = "LoggedErrors"
    value     = "1"
  }
}

# A hub stays ready without its bucket, and logs this line every ten minutes.
resource "aws_cloudwatch_log_metric_filter" "storage" {
  name           = "storage"
  log_group_name = aws_cloudwatch_log_group.hub.name
  pattern        = "{ $.msg = \"degraded\" && $.part = \"storage\" }"

  metric_transformation {
    namespace = var.name
    name      = "StorageProblems"
    value     = "1"
  }
}

locals {
  balancer = { LoadBalancer = aws_lb.hub.arn_suffix }
  database = { DBInstanceIdentifier = aws_db_instance.hub.identifier }

  # An alarm goes off if its statistic is above or below the limit for three minutes.
  alarms = merge({
    no-web-task = {
      text       = "No web task answers."
      metric     = "AWS/ApplicationELB:HealthyHostCount:Maximum", below = 1
      dimensions = merge(local.balancer, { TargetGroup = aws_lb_target_group.web.arn_suffix })
    }
    no-worker = {
      text       = "No worker runs, so publishes wait."
      metric     = "ECS/ContainerInsights:RunningTaskCount:Maximum", below = 1
      dimensions = { ClusterName = aws_ecs_cluster.hub.name, ServiceName = aws_ecs_service.all["worker"].name }
    }
    server-errors   = { text = "The hub answers with 5xx.", metric = "AWS/ApplicationELB:HTTPCode_Target_5XX_Count:Sum", above = 10, dimensions = local.balancer }
    balancer-errors = { text = "Requests do not reach the hub.", metric = "AWS/ApplicationELB:HTTPCode_ELB_5XX_Count:Sum", above = 10, dimensions = local.balancer }
    slow-answers    = { text = "Answers take over a second.", metric = "AWS/ApplicationELB:TargetResponseTime:p95", above = 1, dimensions = local.balancer }
    logged-errors   = { text = "The hub logs errors.", metric = "${var.name}:LoggedErrors:Sum", above = 5, dimensions = {} }
    database-cpu    = { text = "The database is overloaded.", metric = "AWS/RDS:CPUUtilization:Average", above = 85, dimensions = local.database }
    database-disk   = { text = "The database has less than 2 GB free.", metric = "AWS/RDS:FreeStorageSpace:Minimum", below = 2000000000, dimensions = local.database }
    storage = {
      text       = "The hub cannot use its bucket, so downloads and publishes fail."
      metric     = "${var.name}:StorageProblems:Sum", above = 0, minutes = 12, breaches = 1
      dimensions = {}
    }
    cache-cpu = {
      text       = "The cache is overloaded."
      metric     = "AWS/ElastiCache:EngineCPUUtilization:Average", above = 85
      dimensions = { CacheClusterId = "${aws_elasticache_replication_group.hub.id}-001" }
    }
    replication = {
      text       = "Bundles do not reach the second region."
      metric     = "AWS/S3:OperationsFailedReplication:Sum", above = 0, minutes = 1
      dimensions = { SourceBucket = aws_s3_bucket.all["blobs"].id, DestinationBucket = aws_s3_bucket.all["replica"].id, RuleId = "second-region" }
    }
    }, { for domain in aws_opensearch_domain.hub : "search-red" => {
      text       = "OpenSearch has lost a shard."
      metric     = "AWS/ES:ClusterStatus.red:Maximum", above = 0
      dimensions = { DomainName = domain.domain_name, ClientId = local.account }
  } })
}

resource "aws_cloudwatch_metric_alarm" "all" {
  for_each            = local.alarms
  alarm_name          = "${var.name}/${each.key}"
  alarm_description   = each.value.text
  namespace           = split(":", each.value.metric)[0]
  metric_name         = split(":", each.value.metric)[1]
  statistic           = endswith(each.value.metric, ":p95") ? null : split(":", each.value.metric)[2]
  extended_statistic  = endswith(each.value.metric, ":p95") ? "p95" : null
  dimensions          = each.value.dimensions
  comparison_operator = can(each.value.below) ? "LessThanThreshold" : "GreaterThanThreshold"
  threshold           = try(each.value.below, each.value.above)
  treat_missing_data  = can(each.value.below) ? "breaching" : "notBreaching"
  period              = 60
  evaluation_periods  = try(each.value.minutes, 3)
  datapoints_to_alarm = try(each.value.breaches, each.value.minutes, 3)
  alarm_actions       = [aws_sns_topic.alarms.arn]
  ok_actions          = [aws_sns_topic.alarms.arn]
}
