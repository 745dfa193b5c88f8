# RSA keys have 2048 bits or more.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-attributes-table.html
# Prints: refused
control cloudhsm-cli key generate-asymmetric-pair rsa --public-exponent 65537 --modulus-size-bits 2048 \
    --public-label "$1" --private-label "$1" --session >/dev/null
cloudhsm-cli key generate-asymmetric-pair rsa --public-exponent 65537 --modulus-size-bits 1024 \
    --public-label "$1" --private-label "$1" --session >/dev/null 2>&1 || echo refused
