# This role has what deploy/pipeline/aws.sh needs. Only one environment of one repository can assume it.
# GitHub's tokens name a repository that was created since July 15, 2026 as OWNER@ID/NAME@ID.
resource "aws_iam_role" "deploy" {
  count = var.github == null ? 0 : 1
  name  = "${var.name}-deploy"

  max_session_duration = 7200

  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Action    = "sts:AssumeRoleWithWebIdentity"
      Principal = { Federated = var.github.provider_arn }
      Condition = {
        StringEquals = {
          "token.actions.githubusercontent.com:aud" = "sts.amazonaws.com"
          "token.actions.githubusercontent.com:sub" = "repo:${var.github.repository}:environment:${var.github.environment}"
        }
      }
    }]
  })
}

locals {
  ecs = "${local.arn}:ecs:${local.region}:${local.account}"
}

resource "aws_iam_role_policy" "deploy" {
  #checkov:skip=CKV_AWS_355:Listing alarms by prefix, reading task definitions, and signing in to ECR need the resource *.
  count = length(aws_iam_role.deploy)
  name  = "deploy"
  role  = aws_iam_role.deploy[0].id

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      { Effect = "Allow", Action = ["ecr:GetAuthorizationToken", "ecs:DescribeTaskDefinition", "cloudwatch:DescribeAlarms"], Resource = "*" },
      {
        Effect = "Allow"
        Action = [
          "ecr:DescribeRepositories", "ecr:DescribeImages", "ecr:BatchCheckLayerAvailability", "ecr:BatchGetImage", "ecr:GetDownloadUrlForLayer",
          "ecr:InitiateLayerUpload", "ecr:UploadLayerPart", "ecr:CompleteLayerUpload", "ecr:PutImage",
        ]
        Resource = aws_ecr_repository.hub.arn
      },
      { Effect = "Allow", Action = "ecs:RegisterTaskDefinition", Resource = [for task in aws_ecs_task_definition.all : "${task.arn_without_revision}:*"] },
      { Effect = "Allow", Action = ["ecs:DescribeServices", "ecs:UpdateService"], Resource = "${local.ecs}:service/${var.name}/*" },
      { Effect = "Allow", Action = "ecs:DescribeTasks", Resource = "${local.ecs}:task/${var.name}/*" },
      {
        Effect    = "Allow"
        Action    = "ecs:RunTask"
        Resource  = "${aws_ecs_task_definition.all["admin"].arn_without_revision}:*"
        Condition = { ArnEquals = { "ecs:cluster" = local.cluster } }
      },
      {
        Effect    = "Allow"
        Action    = "iam:PassRole"
        Resource  = [for name in ["web", "worker", "execution"] : aws_iam_role.all[name].arn]
        Condition = { StringEquals = { "iam:PassedToService" = "ecs-tasks.amazonaws.com" } }
      },
      { Effect = "Allow", Action = "logs:GetLogEvents", Resource = "${aws_cloudwatch_log_group.hub.arn}:log-stream:admin/*" },
      { Effect = "Allow", Action = "cloudfront:CreateInvalidation", Resource = aws_cloudfront_distribution.hub.arn },
    ]
  })
}
