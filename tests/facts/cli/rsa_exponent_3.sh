# The public exponent of a new RSA key is 65537 or more.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-attributes-table.html
# Prints: refused
control cloudhsm-cli key generate-asymmetric-pair rsa --public-exponent 65537 --modulus-size-bits 2048 \
    --public-label "$1" --private-label "$1" --session >/dev/null
cloudhsm-cli key generate-asymmetric-pair rsa --public-exponent 3 --modulus-size-bits 2048 \
    --public-label "$1" --private-label "$1" --session >/dev/null 2>&1 || echo refused
