# Workers run on EC2, because Fargate has no user namespaces for the sandbox of scans.

data "aws_ssm_parameter" "image" {
  name = "/aws/service/ecs/optimized-ami/amazon-linux-2023/recommended/image_id"
}

resource "aws_iam_instance_profile" "instance" {
  name = "${var.name}-instance"
  role = aws_iam_role.all["instance"].name
}

resource "aws_launch_template" "worker" {
  name                   = "${var.name}-worker"
  image_id               = data.aws_ssm_parameter.image.insecure_value
  instance_type          = var.worker.instance_type
  vpc_security_group_ids = [aws_security_group.all["instance"].id]

  user_data = base64encode(<<-END
    #!/bin/sh
    cat >>/etc/ecs/ecs.config <<CONFIG
    ECS_CLUSTER=${aws_ecs_cluster.hub.name}
    ECS_AWSVPC_BLOCK_IMDS=true
    ECS_ENABLE_AWSLOGS_EXECUTIONROLE_OVERRIDE=true
    CONFIG
  END
  )

  iam_instance_profile {
    arn = aws_iam_instance_profile.instance.arn
  }

  metadata_options {
    http_endpoint               = "enabled"
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }

  block_device_mappings {
    device_name = "/dev/xvda"

    ebs {
      volume_type = "gp3"
      volume_size = 60
      encrypted   = true
    }
  }
}

resource "aws_autoscaling_group" "workers" {
  name                = "${var.name}-workers"
  vpc_zone_identifier = aws_subnet.private[*].id
  min_size            = 0
  max_size            = 2 * var.worker.max # A deployment starts the new workers first.

  launch_template {
    id      = aws_launch_template.worker.id
    version = aws_launch_template.worker.latest_version
  }

  # The sandbox relies on the kernel, so a newer machine image replaces the instances.
  instance_refresh {
    strategy = "Rolling"
  }

  tag {
    key                 = "AmazonECSManaged"
    value               = "true"
    propagate_at_launch = true
  }
}

resource "aws_ecs_capacity_provider" "workers" {
  name = "workers-${var.name}"

  auto_scaling_group_provider {
    auto_scaling_group_arn = aws_autoscaling_group.workers.arn
    managed_draining       = "ENABLED"

    managed_scaling {
      status          = "ENABLED"
      target_capacity = 100
    }
  }
}

resource "aws_ecs_cluster_capacity_providers" "hub" {
  cluster_name       = aws_ecs_cluster.hub.name
  capacity_providers = ["FARGATE", aws_ecs_capacity_provider.workers.name]
}
