# A public key can be made with sign=false, although it cannot sign anyway.
# Source: inferred, from https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-attributes-table.html
# Prints: "error_code": 0
control cloudhsm-cli key generate-asymmetric-pair ec --curve secp256r1 \
    --public-label "$1" --private-label "$1" --session >/dev/null
cloudhsm-cli key generate-asymmetric-pair ec --curve secp256r1 --public-label "$1" --private-label "$1" \
    --public-attributes sign=false --session | grep '"error_code"'
