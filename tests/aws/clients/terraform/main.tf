# Every aws_kms_* resource and data source, and a cluster from a backup. `changed` changes most that can be changed.
terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = ">= 6.0" }
  }
}

variable "changed" { default = false }
variable "connected" { default = false }
variable "cluster" {}
variable "trust_anchor" {}
variable "password" {}
variable "backup" {}
variable "expiry" {}
variable "proxy_endpoint" {}
variable "proxy_path" {}
variable "proxy_credentials" {}

data "aws_caller_identity" "current" {}
data "aws_iam_role" "app" { name = "app" }

locals {
  word     = var.changed ? "second" : "first"
  tags     = { Team = local.word, (local.word) = "" }
  material = base64encode("thirty-two bytes of key material")
  proxy    = jsondecode(file(var.proxy_credentials)).XksProxyAuthenticationCredential
}

data "aws_iam_policy_document" "key" {
  dynamic "statement" {
    for_each = {
      (data.aws_caller_identity.current.account_id) = ["kms:*"]
      (data.aws_iam_role.app.arn)                   = var.changed ? ["kms:Decrypt", "kms:Encrypt"] : ["kms:Decrypt"]
    }
    content {
      actions   = statement.value
      resources = ["*"]
      principals {
        type        = "AWS"
        identifiers = [statement.key]
      }
    }
  }
}

resource "aws_kms_key" "primary" {
  description             = local.word
  multi_region            = true
  enable_key_rotation     = true
  rotation_period_in_days = var.changed ? 90 : 400
  deletion_window_in_days = 7
  policy                  = data.aws_iam_policy_document.key.json
  tags                    = local.tags
}

resource "aws_kms_replica_key" "replica" {
  region          = "eu-west-1"
  primary_key_arn = aws_kms_key.primary.arn
  description     = local.word
  enabled         = var.changed
  tags            = local.tags
}

resource "aws_kms_key" "of" {
  for_each = {
    SYMMETRIC_DEFAULT = "ENCRYPT_DECRYPT"
    RSA_2048          = "SIGN_VERIFY"
    ECC_NIST_P256     = "KEY_AGREEMENT"
    ML_DSA_65         = "SIGN_VERIFY"
    HMAC_256          = "GENERATE_VERIFY_MAC"
  }
  customer_master_key_spec = each.key
  key_usage                = each.value
  is_enabled               = each.key != "HMAC_256" || var.changed
}

resource "aws_kms_key_policy" "policy" {
  key_id = aws_kms_key.of["SYMMETRIC_DEFAULT"].id
  policy = data.aws_iam_policy_document.key.json
}

resource "aws_kms_alias" "alias" {
  name_prefix   = "alias/payments-"
  target_key_id = var.changed ? aws_kms_key.of["SYMMETRIC_DEFAULT"].id : aws_kms_key.primary.arn
}

resource "aws_kms_grant" "grant" {
  count              = 2
  name               = local.word
  key_id             = count.index == 0 ? aws_kms_key.primary.id : aws_kms_key.primary.arn
  grantee_principal  = data.aws_iam_role.app.arn
  retiring_principal = data.aws_caller_identity.current.arn
  retire_on_delete   = count.index == 1
  operations         = ["Encrypt", "Decrypt"]
  constraints {
    encryption_context_subset = { Tenant = count.index }
  }
}

resource "aws_kms_external_key" "imported" {
  enabled             = true
  multi_region        = true
  key_material_base64 = local.material
  valid_to            = var.expiry
  tags                = local.tags
}

resource "aws_kms_replica_external_key" "imported" {
  region              = "eu-west-1"
  primary_key_arn     = aws_kms_external_key.imported.arn
  key_material_base64 = local.material
  description         = local.word
}

resource "aws_kms_external_key" "waiting" {
  description = local.word
  policy      = data.aws_iam_policy_document.key.json
  tags        = local.tags
}

resource "aws_kms_custom_key_store" "cluster" {
  custom_key_store_name    = "cluster-${local.word}"
  cloud_hsm_cluster_id     = var.cluster
  trust_anchor_certificate = file(var.trust_anchor)
  key_store_password       = var.password
}

resource "aws_kms_custom_key_store" "proxy" {
  custom_key_store_name  = "proxy-${local.word}"
  custom_key_store_type  = "EXTERNAL_KEY_STORE"
  xks_proxy_connectivity = "PUBLIC_ENDPOINT"
  xks_proxy_uri_endpoint = var.proxy_endpoint
  xks_proxy_uri_path     = var.proxy_path
  xks_proxy_authentication_credential {
    access_key_id         = local.proxy.AccessKeyId
    raw_secret_access_key = local.proxy.RawSecretAccessKey
  }
}

# Terraform cannot connect a store.
resource "aws_kms_key" "stored" {
  for_each                = var.connected ? { cluster = aws_kms_custom_key_store.cluster.id, proxy = aws_kms_custom_key_store.proxy.id } : {}
  custom_key_store_id     = each.value
  xks_key_id              = each.key == "proxy" ? "orders" : null
  deletion_window_in_days = 7
}

resource "aws_kms_ciphertext" "secret" {
  key_id    = aws_kms_key.primary.id
  plaintext = local.word
  context   = { Tenant = "one" }
}

data "aws_kms_secrets" "secret" {
  secret {
    name    = "word"
    payload = aws_kms_ciphertext.secret.ciphertext_blob
    context = aws_kms_ciphertext.secret.context
  }
}

data "aws_kms_alias" "service" { name = "alias/aws/s3" }
data "aws_kms_key" "primary" { key_id = aws_kms_replica_key.replica.primary_key_arn }
data "aws_kms_public_key" "signing" { key_id = aws_kms_key.of["RSA_2048"].id }
data "aws_kms_custom_key_store" "proxy" { custom_key_store_id = aws_kms_custom_key_store.proxy.id }
data "aws_cloudhsm_v2_cluster" "first" { cluster_id = var.cluster }

resource "aws_cloudhsm_v2_cluster" "clone" {
  hsm_type                 = "hsm2m.medium"
  source_backup_identifier = var.backup
  subnet_ids               = data.aws_cloudhsm_v2_cluster.first.subnet_ids
  tags                     = local.tags
}

resource "aws_cloudhsm_v2_hsm" "clone" {
  count      = 2
  cluster_id = aws_cloudhsm_v2_cluster.clone.id
  subnet_id  = sort(aws_cloudhsm_v2_cluster.clone.subnet_ids)[count.index]
}

output "word" { value = nonsensitive(data.aws_kms_secrets.secret.plaintext["word"]) }
