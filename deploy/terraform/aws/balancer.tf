locals {
  # CloudFront takes its certificate only from us-east-1.
  certificate_regions = { balancer = local.region, cdn = "us-east-1" }
}

resource "aws_acm_certificate" "all" {
  for_each          = local.certificate_regions
  region            = each.value
  domain_name       = var.domain
  validation_method = "DNS"

  lifecycle {
    create_before_destroy = true
  }
}

# In one account, all certificates for a name have the same record.
resource "aws_route53_record" "validation" {
  zone_id         = var.zone_id
  name            = one(aws_acm_certificate.all["cdn"].domain_validation_options).resource_record_name
  type            = "CNAME"
  records         = [one(aws_acm_certificate.all["cdn"].domain_validation_options).resource_record_value]
  ttl             = 300
  allow_overwrite = true
}

resource "aws_acm_certificate_validation" "all" {
  for_each        = local.certificate_regions
  region          = each.value
  certificate_arn = aws_acm_certificate.all[each.key].arn
  depends_on      = [aws_route53_record.validation]
}

resource "aws_lb" "hub" {
  #checkov:skip=CKV_AWS_91:The hub's setting access-log records requests.
  #checkov:skip=CKV2_AWS_28:Only CloudFront can connect; a web ACL belongs there.
  name                       = var.name
  subnets                    = aws_subnet.public[*].id
  security_groups            = [aws_security_group.all["balancer"].id]
  drop_invalid_header_fields = true
  enable_deletion_protection = var.deletion_protection
  idle_timeout               = 110 # The hub closes idle connections after 120 seconds, and must not be first.
  depends_on                 = [aws_internet_gateway.hub]
}

resource "aws_lb_target_group" "web" {
  #checkov:skip=CKV_AWS_378:TLS ends at the load balancer, and only it can reach the tasks.
  name                 = var.name
  vpc_id               = aws_vpc.hub.id
  target_type          = "ip"
  protocol             = "HTTP"
  port                 = 8080
  deregistration_delay = 30

  # ECS replaces a task that fails this check. With /readyz, an outage of the database would restart all of them.
  health_check {
    path              = "/healthz"
    interval          = 10
    healthy_threshold = 2
  }
}

resource "aws_lb_listener" "https" {
  load_balancer_arn = aws_lb.hub.arn
  protocol          = "HTTPS"
  port              = 443
  ssl_policy        = "ELBSecurityPolicy-TLS13-1-2-2021-06"
  certificate_arn   = aws_acm_certificate_validation.all["balancer"].certificate_arn

  default_action {
    type = "fixed-response"

    fixed_response {
      status_code  = "403"
      content_type = "text/plain"
      message_body = "Use ${local.url}"
    }
  }
}

# All customers of CloudFront share its addresses. This header shows that a request came from our distribution.
resource "random_password" "origin" {
  length  = 40
  special = false
}

resource "aws_lb_listener_rule" "cloudfront" {
  listener_arn = aws_lb_listener.https.arn
  priority     = 1

  condition {
    http_header {
      http_header_name = "X-Origin-Key"
      values           = [random_password.origin.result]
    }
  }

  action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.web.arn
  }
}
