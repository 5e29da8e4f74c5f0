output "url" {
  description = "Address of the hub."
  value       = local.url
}

output "repository" {
  description = "ECR repository for the hub's image."
  value       = aws_ecr_repository.hub.repository_url
}

output "alarm_topic" {
  description = "SNS topic of the alarms."
  value       = aws_sns_topic.alarms.arn
}

output "pipeline" {
  description = "Variables of the GitHub environment, and of deploy/pipeline/aws.sh."
  value = {
    AWS_REGION          = local.region
    AWS_ROLE            = one(aws_iam_role.deploy[*].arn)
    DEPLOY_NAME         = var.name
    DEPLOY_URL          = local.url
    DEPLOY_DISTRIBUTION = aws_cloudfront_distribution.hub.id
  }
}
