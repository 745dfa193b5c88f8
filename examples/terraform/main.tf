terraform {
  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = ">= 5.31" # the first version that finds each service by its variable
    }
  }
}

provider "aws" {}

data "aws_availability_zones" "available" {}

resource "aws_vpc" "hsms" {
  cidr_block = "10.0.0.0/16"
}

resource "aws_subnet" "hsms" {
  count             = 2
  vpc_id            = aws_vpc.hsms.id
  cidr_block        = cidrsubnet(aws_vpc.hsms.cidr_block, 8, count.index)
  availability_zone = data.aws_availability_zones.available.names[count.index]
}

resource "aws_cloudhsm_v2_cluster" "signing" {
  hsm_type   = "hsm2m.medium"
  mode       = "NON_FIPS"
  subnet_ids = aws_subnet.hsms[*].id
  tags       = { Team = "signing" }
}

# AWS does not create a second HSM before the cluster is active.
resource "aws_cloudhsm_v2_hsm" "first" {
  cluster_id = aws_cloudhsm_v2_cluster.signing.cluster_id
  subnet_id  = aws_subnet.hsms[0].id
}

output "cluster_id" {
  value = aws_cloudhsm_v2_cluster.signing.cluster_id
}
