data "aws_availability_zones" "all" {
  #checkov:skip=CKV_AWS_394:The subnets keep their zones when the list changes.
  state = "available"

  filter {
    name   = "zone-type"
    values = ["availability-zone"]
  }
}

locals {
  zones    = 3
  gateways = var.high_availability ? local.zones : 1
}

resource "aws_vpc" "hub" {
  #checkov:skip=CKV2_AWS_11:Flow logs cost by volume, and organizations send them to their own account.
  cidr_block           = var.network
  enable_dns_hostnames = true
  tags                 = { Name = var.name }
}

# Without rules, the default group allows nothing.
resource "aws_default_security_group" "hub" {
  vpc_id = aws_vpc.hub.id
}

resource "aws_subnet" "public" {
  count             = local.zones
  vpc_id            = aws_vpc.hub.id
  cidr_block        = cidrsubnet(var.network, 4, count.index)
  availability_zone = element(data.aws_availability_zones.all.names, count.index)
  tags              = { Name = "${var.name}-public" }

  lifecycle {
    ignore_changes = [availability_zone]
  }
}

resource "aws_subnet" "private" {
  count             = local.zones
  vpc_id            = aws_vpc.hub.id
  cidr_block        = cidrsubnet(var.network, 4, 8 + count.index)
  availability_zone = aws_subnet.public[count.index].availability_zone
  tags              = { Name = "${var.name}-private" }
}

resource "aws_internet_gateway" "hub" {
  vpc_id = aws_vpc.hub.id
}

resource "aws_eip" "nat" {
  count  = local.gateways
  domain = "vpc"
}

resource "aws_nat_gateway" "hub" {
  count         = local.gateways
  allocation_id = aws_eip.nat[count.index].id
  subnet_id     = aws_subnet.public[count.index].id
  depends_on    = [aws_internet_gateway.hub]
}

resource "aws_route_table" "public" {
  vpc_id = aws_vpc.hub.id
}

resource "aws_route" "public" {
  route_table_id         = aws_route_table.public.id
  destination_cidr_block = "0.0.0.0/0"
  gateway_id             = aws_internet_gateway.hub.id
}

resource "aws_route_table_association" "public" {
  count          = local.zones
  subnet_id      = aws_subnet.public[count.index].id
  route_table_id = aws_route_table.public.id
}

resource "aws_route_table" "private" {
  count  = local.zones
  vpc_id = aws_vpc.hub.id
}

resource "aws_route" "private" {
  count                  = local.zones
  route_table_id         = aws_route_table.private[count.index].id
  destination_cidr_block = "0.0.0.0/0"
  nat_gateway_id         = element(aws_nat_gateway.hub[*].id, count.index)
}

resource "aws_route_table_association" "private" {
  count          = local.zones
  subnet_id      = aws_subnet.private[count.index].id
  route_table_id = aws_route_table.private[count.index].id
}

# Bundles and image layers would otherwise pass the NAT gateway, which charges for each byte.
resource "aws_vpc_endpoint" "s3" {
  vpc_id          = aws_vpc.hub.id
  service_name    = "com.amazonaws.${local.region}.s3"
  route_table_ids = aws_route_table.private[*].id
}
