resource "aws_ecs_cluster" "hub" {
  name = var.name

  setting {
    name  = "containerInsights"
    value = "enabled"
  }
}

resource "aws_cloudwatch_log_group" "hub" {
  name              = "/${var.name}/hub"
  retention_in_days = 365
  kms_key_id        = aws_kms_key.hub.arn
}

locals {
  health = { command = ["CMD", "mcphub", "health", "--live"], interval = 15, timeout = 10, retries = 4, startPeriod = 300 }

  # Each task has what differs in its container.
  tasks = {
    web = { command = ["serve", "--role=web"], healthCheck = local.health, portMappings = [{ containerPort = 8080, hostPort = 8080, protocol = "tcp" }] }

    # The pipeline runs this task before each deployment, and with other commands on request.
    admin = { command = ["admin", "migrate"] }

    # ECS has no option for a seccomp profile or an unmasked /proc, so the sandbox needs a privileged container. The
    # process still runs without root, has no capabilities, and cannot gain any.
    worker = { command = ["serve", "--role=worker"], healthCheck = local.health, privileged = true, dockerSecurityOptions = ["no-new-privileges"] }
  }
}

resource "aws_ecs_task_definition" "all" {
  for_each                 = toset(["web", "admin", "worker"])
  family                   = "${var.name}-${each.key}"
  requires_compatibilities = [each.key == "worker" ? "EC2" : "FARGATE"]
  network_mode             = "awsvpc"
  cpu                      = each.key == "worker" ? var.worker.cpu : var.web.cpu
  memory                   = each.key == "worker" ? var.worker.memory : var.web.memory
  execution_role_arn       = aws_iam_role.all["execution"].arn
  task_role_arn            = aws_iam_role.all[each.key == "web" ? "web" : "worker"].arn

  # A rollback needs the earlier revisions.
  skip_destroy = true

  volume {
    name = "data"
  }

  volume {
    name = "tmp"
  }

  container_definitions = jsonencode([merge(local.tasks[each.key], {
    name                   = "mcphub"
    image                  = "${aws_ecr_repository.hub.repository_url}:${var.image_tag}"
    essential              = true
    user                   = "65532:65532"
    readonlyRootFilesystem = true
    linuxParameters        = { capabilities = { add = [], drop = ["ALL"] } }
    stopTimeout            = 60
    memoryReservation      = 256
    mountPoints            = [for name in ["data", "tmp"] : { sourceVolume = name, containerPath = "/${name}" }]
    environment            = [for name, value in local.settings : { name = "MCPHUB_${upper(replace(name, "-", "_"))}", value = value }]
    secrets                = [for name, arn in local.secret_settings : { name = "MCPHUB_${upper(replace(name, "-", "_"))}", valueFrom = arn }]

    logConfiguration = {
      logDriver = "awslogs"
      options   = { awslogs-group = aws_cloudwatch_log_group.hub.name, awslogs-region = local.region, awslogs-stream-prefix = each.key }
    }
  })])
}

locals {
  scaling = { web = var.web, worker = var.worker }
}

resource "aws_ecs_service" "all" {
  for_each                          = local.scaling
  name                              = each.key
  cluster                           = aws_ecs_cluster.hub.id
  task_definition                   = aws_ecs_task_definition.all[each.key].arn
  desired_count                     = each.value.min
  health_check_grace_period_seconds = each.key == "web" ? 300 : null
  depends_on                        = [aws_lb_listener_rule.cloudfront, aws_ecs_cluster_capacity_providers.hub, aws_iam_role_policy.all, aws_route.private]

  capacity_provider_strategy {
    capacity_provider = each.key == "web" ? "FARGATE" : aws_ecs_capacity_provider.workers.name
    weight            = 1
  }

  network_configuration {
    subnets         = aws_subnet.private[*].id
    security_groups = [aws_security_group.all[each.key].id]
  }

  deployment_circuit_breaker {
    enable   = true
    rollback = true
  }

  dynamic "load_balancer" {
    for_each = each.key == "web" ? [aws_lb_target_group.web.arn] : []

    content {
      target_group_arn = load_balancer.value
      container_name   = "mcphub"
      container_port   = 8080
    }
  }

  # The pipeline chooses the revision, and autoscaling the number.
  lifecycle {
    ignore_changes = [task_definition, desired_count]
  }
}

resource "aws_appautoscaling_target" "all" {
  for_each           = local.scaling
  service_namespace  = "ecs"
  scalable_dimension = "ecs:service:DesiredCount"
  resource_id        = "service/${aws_ecs_cluster.hub.name}/${aws_ecs_service.all[each.key].name}"
  min_capacity       = each.value.min
  max_capacity       = each.value.max
}

resource "aws_appautoscaling_policy" "cpu" {
  for_each           = aws_appautoscaling_target.all
  name               = "${var.name}-${each.key}"
  policy_type        = "TargetTrackingScaling"
  service_namespace  = each.value.service_namespace
  scalable_dimension = each.value.scalable_dimension
  resource_id        = each.value.resource_id

  target_tracking_scaling_policy_configuration {
    target_value = 60

    predefined_metric_specification {
      predefined_metric_type = "ECSServiceAverageCPUUtilization"
    }
  }
}
