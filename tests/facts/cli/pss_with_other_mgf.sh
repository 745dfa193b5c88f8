# The mask generation function of PSS must have the hash of the signature.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-crypto-sign-rsa-pkcs-pss.html
# Prints: refused
# Needs: persistent keys
control cloudhsm-cli key generate-asymmetric-pair rsa --public-exponent 65537 --modulus-size-bits 2048 \
    --public-label "$1" --private-label "$1" --private-attributes sign=true >/dev/null
sign() {
    cloudhsm-cli crypto sign rsa-pkcs-pss --key-filter attr.label="$1" attr.class=private-key --data YWJj \
        --hash-function sha256 --mgf "$2" --salt-length 32
}
control sign "$1" mgf1-sha256 >/dev/null
sign "$1" mgf1-sha384 >/dev/null 2>&1 || echo refused
control sign "$1" mgf1-sha256 >/dev/null
