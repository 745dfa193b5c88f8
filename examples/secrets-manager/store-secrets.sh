#!/bin/sh
# Stores in moto what production's Secrets Manager has. moto keeps nothing when it stops, so this runs at each start.
set -eu

# Without this variable, `aws` would call the real service.
: "${AWS_ENDPOINT_URL:?must name moto}"

# The value comes from standard input, because other processes can see arguments.
store() {
  aws secretsmanager describe-secret --secret-id "$1" >/dev/null 2>&1 </dev/null ||
    aws secretsmanager create-secret --name "$1" >/dev/null </dev/null
  aws secretsmanager put-secret-value --secret-id "$1" --secret-string file:///dev/stdin >/dev/null
}

store orders/hsm-ca </opt/setup/test-ca.crt
printf %s "$HSM_PASSWORD" | store orders/hsm-password
