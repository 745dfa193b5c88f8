# A private key that is created without sign=true cannot sign.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-crypto-sign-ecdsa.html
# Prints: "error_code": 1
cloudhsm-cli key generate-asymmetric-pair ec --curve secp256r1 --public-label "$1" --private-label "$1" >/dev/null
cloudhsm-cli crypto sign ecdsa --key-filter attr.label="$1" attr.class=private-key \
    --hash-function sha256 --data YWJj | grep '"error_code"'
