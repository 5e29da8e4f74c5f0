locals {
  blobs   = aws_s3_bucket.all["blobs"].arn
  cluster = aws_ecs_cluster.hub.arn

  bucket_access = { for name, bucket in aws_s3_bucket.all : name => [
    { Action = ["s3:ListBucket"], Resource = [bucket.arn] },
    { Action = ["s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload"], Resource = ["${bucket.arn}/*"] },
  ] }

  purge = [{ Action = ["cloudfront:CreateInvalidation", "cloudfront:GetDistributionConfig"], Resource = [aws_cloudfront_distribution.hub.arn] }]

  principals = { web = "ecs-tasks", worker = "ecs-tasks", execution = "ecs-tasks", instance = "ec2", replication = "s3" }

  # Actions with the resource * support no other.
  permissions = {
    web    = concat(local.bucket_access.blobs, local.purge)
    worker = concat(local.bucket_access.blobs, local.bucket_access.backups, local.purge)

    execution = [
      { Action = ["ecr:GetAuthorizationToken"], Resource = ["*"] },
      { Action = ["ecr:BatchCheckLayerAvailability", "ecr:BatchGetImage", "ecr:GetDownloadUrlForLayer"], Resource = [aws_ecr_repository.hub.arn] },
      { Action = ["logs:CreateLogStream", "logs:PutLogEvents"], Resource = ["${aws_cloudwatch_log_group.hub.arn}:*"] },
      { Action = ["secretsmanager:GetSecretValue"], Resource = values(local.secret_settings) },
      { Action = ["kms:Decrypt"], Resource = [aws_kms_key.hub.arn] },
    ]

    instance = [
      { Action = ["ecs:DiscoverPollEndpoint"], Resource = ["*"] },
      {
        Action   = ["ecs:RegisterContainerInstance", "ecs:DeregisterContainerInstance", "ecs:Poll", "ecs:StartTelemetrySession", "ecs:Submit*", "ecs:UpdateContainerInstancesState"]
        Resource = [local.cluster, "${local.arn}:ecs:${local.region}:${local.account}:container-instance/${var.name}/*"]
      },
    ]

    replication = [
      { Action = ["s3:GetReplicationConfiguration", "s3:ListBucket"], Resource = [local.blobs] },
      { Action = ["s3:GetObjectVersionForReplication", "s3:GetObjectVersionAcl", "s3:GetObjectVersionTagging"], Resource = ["${local.blobs}/*"] },
      { Action = ["s3:ReplicateObject", "s3:ReplicateDelete", "s3:ReplicateTags"], Resource = ["${aws_s3_bucket.all["replica"].arn}/*"] },
    ]
  }
}

resource "aws_iam_role" "all" {
  for_each = local.principals
  name     = "${var.name}-${each.key}"

  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "${each.value}.amazonaws.com" } }]
  })
}

resource "aws_iam_role_policy" "all" {
  for_each = local.principals
  name     = each.key
  role     = aws_iam_role.all[each.key].id
  policy   = jsonencode({ Version = "2012-10-17", Statement = [for statement in local.permissions[each.key] : merge({ Effect = "Allow" }, statement)] })
}
