# An Ed25519 key has the type ec.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-attributes-table.html
# Prints: "total_key_count": 2
# Needs: persistent keys, non-FIPS mode
control cloudhsm-cli key generate-asymmetric-pair ec --curve ed25519 --public-label "$1" --private-label "$1" >/dev/null
cloudhsm-cli key list --filter attr.label="$1" attr.key-type=ec | grep '"total_key_count"'
