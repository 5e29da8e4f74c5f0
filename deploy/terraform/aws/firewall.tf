locals {
  connections = merge(
    { for pair in setproduct(["web", "worker"], local.services) : "${pair[0]} to ${pair[1]}" => {
      from = pair[0], to = pair[1], port = { database = 5432, cache = 6379, search = 443 }[pair[1]]
    } },
    { "balancer to web" = { from = "balancer", to = "web", port = 8080 } },
  )
}

resource "aws_security_group" "all" {
  #checkov:skip=CKV2_AWS_5:Each group is attached; the check does not follow for_each.
  for_each    = setunion(["balancer", "web", "worker", "instance"], local.services)
  name        = "${var.name}-${each.key}"
  description = "${each.key} of ${var.name}"
  vpc_id      = aws_vpc.hub.id
}

resource "aws_vpc_security_group_ingress_rule" "inside" {
  for_each                     = local.connections
  description                  = each.key
  security_group_id            = aws_security_group.all[each.value.to].id
  referenced_security_group_id = aws_security_group.all[each.value.from].id
  ip_protocol                  = "tcp"
  from_port                    = each.value.port
  to_port                      = each.value.port
}

data "aws_ec2_managed_prefix_list" "cloudfront" {
  name = "com.amazonaws.global.cloudfront.origin-facing"
}

resource "aws_vpc_security_group_ingress_rule" "cloudfront" {
  description       = "CloudFront to balancer"
  security_group_id = aws_security_group.all["balancer"].id
  prefix_list_id    = data.aws_ec2_managed_prefix_list.cloudfront.id
  ip_protocol       = "tcp"
  from_port         = 443
  to_port           = 443
}

resource "aws_vpc_security_group_egress_rule" "balancer" {
  description                  = "balancer to web"
  security_group_id            = aws_security_group.all["balancer"].id
  referenced_security_group_id = aws_security_group.all["web"].id
  ip_protocol                  = "tcp"
  from_port                    = 8080
  to_port                      = 8080
}

# Hubs connect to mail servers, webhooks, and remote MCP servers at any port. Instances need only the APIs of AWS.
resource "aws_vpc_security_group_egress_rule" "outside" {
  for_each          = { web = [1, 65535], worker = [1, 65535], instance = [443, 443] }
  description       = "${each.key} to anywhere"
  security_group_id = aws_security_group.all[each.key].id
  cidr_ipv4         = "0.0.0.0/0"
  ip_protocol       = "tcp"
  from_port         = each.value[0]
  to_port           = each.value[1]
}
