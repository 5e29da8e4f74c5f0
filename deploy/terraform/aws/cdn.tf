locals {
  # The hub decides with Cache-Control what is stored. These are the parts of a request on which its answer can depend.
  cache_keys = {
    requests = { headers = ["Authorization", "Mcpm-Command"], cookies = ["mcphub_access", "mcphub_renew"], query = "all" }
    files    = { headers = [], cookies = [], query = "none" }
  }
}

resource "aws_cloudfront_cache_policy" "all" {
  for_each    = local.cache_keys
  name        = "${var.name}-${each.key}"
  min_ttl     = 0
  default_ttl = 0
  max_ttl     = 31536000

  parameters_in_cache_key_and_forwarded_to_origin {
    enable_accept_encoding_gzip = true

    query_strings_config {
      query_string_behavior = each.value.query
    }

    headers_config {
      header_behavior = length(each.value.headers) > 0 ? "whitelist" : "none"

      dynamic "headers" {
        for_each = length(each.value.headers) > 0 ? [each.value.headers] : []

        content {
          items = headers.value
        }
      }
    }

    cookies_config {
      cookie_behavior = length(each.value.cookies) > 0 ? "whitelist" : "none"

      dynamic "cookies" {
        for_each = length(each.value.cookies) > 0 ? [each.value.cookies] : []

        content {
          items = cookies.value
        }
      }
    }
  }
}

# CloudFront accepts the load balancer's certificate only if it forwards Host.
resource "aws_cloudfront_origin_request_policy" "host" {
  name = "${var.name}-host"

  headers_config {
    header_behavior = "whitelist"

    headers {
      items = ["Host"]
    }
  }

  cookies_config {
    cookie_behavior = "none"
  }

  query_strings_config {
    query_string_behavior = "none"
  }
}

resource "aws_cloudfront_origin_request_policy" "everything" {
  name = "${var.name}-everything"

  headers_config {
    header_behavior = "allViewer"
  }

  cookies_config {
    cookie_behavior = "all"
  }

  query_strings_config {
    query_string_behavior = "all"
  }
}

resource "aws_cloudfront_distribution" "hub" {
  #checkov:skip=CKV_AWS_68:The hub limits requests itself. Set web_acl_arn to add a firewall.
  #checkov:skip=CKV2_AWS_47:See CKV_AWS_68; the hub has no Log4j.
  #checkov:skip=CKV_AWS_86:Access logs would keep the addresses of all visitors, which the hub avoids.
  #checkov:skip=CKV_AWS_305:The hub serves / itself.
  #checkov:skip=CKV_AWS_310:A group of origins cannot accept writes.
  #checkov:skip=CKV_AWS_374:The hub is for all countries.
  #checkov:skip=CKV2_AWS_32:The hub sets its security headers itself.
  enabled         = true
  comment         = var.name
  aliases         = [var.domain]
  is_ipv6_enabled = true
  http_version    = "http2and3"
  web_acl_id      = var.web_acl_arn

  origin {
    origin_id   = "hub"
    domain_name = aws_lb.hub.dns_name

    custom_header {
      name  = "X-Origin-Key"
      value = random_password.origin.result
    }

    custom_origin_config {
      origin_protocol_policy = "https-only"
      origin_ssl_protocols   = ["TLSv1.2"]
      origin_read_timeout    = 60
      http_port              = 80
      https_port             = 443
    }
  }

  default_cache_behavior {
    target_origin_id         = "hub"
    viewer_protocol_policy   = "redirect-to-https"
    allowed_methods          = ["GET", "HEAD", "OPTIONS", "PUT", "POST", "PATCH", "DELETE"]
    cached_methods           = ["GET", "HEAD"]
    cache_policy_id          = aws_cloudfront_cache_policy.all["requests"].id
    origin_request_policy_id = aws_cloudfront_origin_request_policy.everything.id
  }

  dynamic "ordered_cache_behavior" {
    for_each = ["/public/*", "/assets/*"]

    content {
      path_pattern             = ordered_cache_behavior.value
      target_origin_id         = "hub"
      viewer_protocol_policy   = "redirect-to-https"
      allowed_methods          = ["GET", "HEAD"]
      cached_methods           = ["GET", "HEAD"]
      cache_policy_id          = aws_cloudfront_cache_policy.all["files"].id
      origin_request_policy_id = aws_cloudfront_origin_request_policy.host.id
    }
  }

  # By default, CloudFront stores these errors for ten seconds.
  dynamic "custom_error_response" {
    for_each = [400, 403, 404, 405, 414, 500, 501, 502, 503, 504]

    content {
      error_code            = custom_error_response.value
      error_caching_min_ttl = 0
    }
  }

  # With tags, a change purges only what shows that server.
  cache_tag_config {
    header_name = "Cache-Tag"
  }

  restrictions {
    geo_restriction {
      restriction_type = "none"
    }
  }

  viewer_certificate {
    acm_certificate_arn      = aws_acm_certificate_validation.all["cdn"].certificate_arn
    ssl_support_method       = "sni-only"
    minimum_protocol_version = "TLSv1.2_2021"
  }
}

resource "aws_route53_record" "hub" {
  for_each = toset(["A", "AAAA"])
  zone_id  = var.zone_id
  name     = var.domain
  type     = each.key

  alias {
    name                   = aws_cloudfront_distribution.hub.domain_name
    zone_id                = aws_cloudfront_distribution.hub.hosted_zone_id
    evaluate_target_health = false
  }
}
