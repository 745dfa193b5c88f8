#!/bin/sh
# Points AWS's client to the cluster, makes sure that the key exists, and starts the application.
set -eu
PATH=/opt/cloudhsm/bin:$PATH

# The deployment mounts the cluster's CA at /opt/cloudhsm/etc/customerCA.crt.
configure-jce --cluster-id "$CLUSTER_ID" --region "$AWS_REGION"
configure-jce --log-type term --log-level warn
configure-cli --cluster-id "$CLUSTER_ID" --region "$AWS_REGION"

cli() {
  CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN="$HSM_USER:$HSM_PASSWORD" cloudhsm-cli "$@"
}

keys=$(cli key list --filter attr.label=orders) || { echo "$keys" >&2; exit 1; }
case $keys in
  *'"total_key_count": 0'*)
    cli key generate-asymmetric-pair ec --curve secp256r1 --public-label orders-public --private-label orders \
      --public-attributes verify=true --private-attributes sign=true
    ;;
esac

exec java -jar signer.jar "$@"
