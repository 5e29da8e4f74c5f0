data "aws_caller_identity" "current" {}
data "aws_partition" "current" {}
data "aws_region" "current" {}

locals {
  account = data.aws_caller_identity.current.account_id
  region  = data.aws_region.current.region
  arn     = "arn:${data.aws_partition.current.partition}"
  url     = "https://${var.domain}"

  backups = length(var.backup_recipients) > 0

  settings = merge(
    {
      base-url     = local.url
      blobs        = "s3://${aws_s3_bucket.all["blobs"].bucket}?region=${local.region}"
      cdn-purge    = "cloudfront://${aws_cloudfront_distribution.hub.id}"
      downloads    = "cdn"
      log-format   = "json"
      metrics-addr = ":9090"

      # During a deployment, old and new hubs run side by side. Twenty connections stay free for commands and superusers.
      database-connections = tostring(max(4, min(16, floor((var.database_max_connections - 20) / (2 * (var.web.max + var.worker.max))))))

      # Everything that a hub or a command prints here goes to the log.
      secret-output = "off"

      # A request passes CloudFront and then the load balancer.
      trusted-proxies = join(",", concat(aws_subnet.public[*].cidr_block, sort(data.aws_ec2_managed_prefix_list.cloudfront.entries[*].cidr)))
    },
    local.backups ? {
      backup-to         = "s3://${aws_s3_bucket.all["backups"].bucket}?region=${var.replica_region}"
      backup-recipients = join(",", var.backup_recipients)
    } : {},
    var.settings,
  )

  secret_settings = merge({ for name in local.services : name => aws_secretsmanager_secret_version.service[name].arn }, var.secret_settings)
}
