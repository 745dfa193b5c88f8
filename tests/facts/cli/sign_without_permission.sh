# A private key that is created without sign=true cannot sign.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-crypto-sign-ecdsa.html
# Prints: "error_code": 1
# Needs: persistent keys
control cloudhsm-cli key generate-asymmetric-pair ec --curve secp256r1 --public-label "$1" --private-label "$1" \
    --private-attributes sign=true >/dev/null
control cloudhsm-cli key generate-asymmetric-pair ec --curve secp256r1 \
    --public-label "$1-2" --private-label "$1-2" >/dev/null
sign() {
    cloudhsm-cli crypto sign ecdsa --key-filter attr.label="$1" attr.class=private-key --hash-function sha256 --data YWJj
}
control sign "$1" >/dev/null
sign "$1-2" | grep '"error_code"'
control sign "$1" >/dev/null
