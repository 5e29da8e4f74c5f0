locals {
  bucket_regions = { blobs = local.region, replica = var.replica_region, backups = var.replica_region }
}

resource "aws_s3_bucket" "all" {
  #checkov:skip=CKV_AWS_18:Only the hub's roles have access, and the hub has an audit log.
  #checkov:skip=CKV_AWS_144:The bundles are replicated; the other two buckets are the copies.
  #checkov:skip=CKV_AWS_145:S3 encrypts with its own keys, so that the copies do not depend on a key in the first region.
  #checkov:skip=CKV2_AWS_61:Each bucket has the rules below; the check does not follow for_each.
  #checkov:skip=CKV2_AWS_62:Nothing consumes the events.
  for_each      = local.bucket_regions
  region        = each.value
  bucket_prefix = "${var.name}-${each.key}-"
  force_destroy = !var.deletion_protection
}

resource "aws_s3_bucket_public_access_block" "all" {
  for_each                = local.bucket_regions
  region                  = each.value
  bucket                  = aws_s3_bucket.all[each.key].id
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

resource "aws_s3_bucket_policy" "all" {
  for_each = local.bucket_regions
  region   = each.value
  bucket   = aws_s3_bucket_public_access_block.all[each.key].bucket

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Deny"
      Principal = "*"
      Action    = "s3:*"
      Resource  = [aws_s3_bucket.all[each.key].arn, "${aws_s3_bucket.all[each.key].arn}/*"]
      Condition = { Bool = { "aws:SecureTransport" = "false" } }
    }]
  })
}

resource "aws_s3_bucket_versioning" "all" {
  for_each = local.bucket_regions
  region   = each.value
  bucket   = aws_s3_bucket.all[each.key].id

  versioning_configuration {
    status = "Enabled"
  }
}

resource "aws_s3_bucket_lifecycle_configuration" "all" {
  for_each = local.bucket_regions
  region   = each.value
  bucket   = aws_s3_bucket_versioning.all[each.key].bucket

  rule {
    id     = "tiers-and-cleanup"
    status = "Enabled"

    filter {}

    # Old versions of servers are rarely read, but must download at once.
    transition {
      days          = 30
      storage_class = "INTELLIGENT_TIERING"
    }

    # This outlasts the database's backups, so that a restored database finds its bundles.
    noncurrent_version_expiration {
      noncurrent_days = 30
    }

    expiration {
      expired_object_delete_marker = true
    }

    abort_incomplete_multipart_upload {
      days_after_initiation = 2
    }
  }
}

resource "aws_s3_bucket_replication_configuration" "blobs" {
  bucket     = aws_s3_bucket.all["blobs"].id
  role       = aws_iam_role.all["replication"].arn
  depends_on = [aws_s3_bucket_versioning.all]

  rule {
    id     = "second-region"
    status = "Enabled"

    filter {}

    delete_marker_replication {
      status = "Enabled"
    }

    destination {
      bucket = aws_s3_bucket.all["replica"].arn

      metrics {
        status = "Enabled"
      }
    }
  }
}

resource "aws_ecr_repository" "hub" {
  name                 = var.name
  image_tag_mutability = "IMMUTABLE"
  force_delete         = !var.deletion_protection

  image_scanning_configuration {
    scan_on_push = true
  }

  encryption_configuration {
    encryption_type = "KMS"
    kms_key         = aws_kms_key.hub.arn
  }
}

resource "aws_ecr_lifecycle_policy" "hub" {
  repository = aws_ecr_repository.hub.name

  policy = jsonencode({
    rules = [{
      rulePriority = 1
      description  = "Keep the last 200 images for rollbacks"
      selection    = { tagStatus = "any", countType = "imageCountMoreThan", countNumber = 200 }
      action       = { type = "expire" }
    }]
  })
}
