#!/bin/sh
# Fetches the cluster's CA and the crypto user's password from Secrets Manager, and signs an order.
set -eu
PATH=/opt/cloudhsm/bin:$PATH

secret() {
  aws secretsmanager get-secret-value --secret-id "$1" --query SecretString --output text
}

ca=$(secret orders/hsm-ca)
printf '%s\n' "$ca" >/opt/cloudhsm/etc/customerCA.crt
configure-cli add-cluster --cluster-id "$CLUSTER_ID" --region "$AWS_REGION"

password=$(secret orders/hsm-password)
export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN="signer:$password"

keys=$(cloudhsm-cli key list --filter attr.label=orders) || { echo "$keys" >&2; exit 1; }
case $keys in
  *'"total_key_count": 0'*)
    cloudhsm-cli key generate-asymmetric-pair ec --curve secp256r1 --public-label orders-public \
      --private-label orders --public-attributes verify=true --private-attributes sign=true >/dev/null
    ;;
esac

exec cloudhsm-cli crypto sign ecdsa --key-filter attr.label=orders --hash-function sha256 \
  --data "$(printf 'order 1' | base64)"
