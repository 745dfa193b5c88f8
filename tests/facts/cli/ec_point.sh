# The attribute ec-point is a DER octet string in hexadecimal digits.
# Source: seen, https://github.com/aobao32/cloudhsm-101
# Prints: "ec-point": "0x046104
pair=$(control cloudhsm-cli key generate-asymmetric-pair ec --curve secp384r1 \
    --public-label "$1" --private-label "$1" --session) || exit
echo "$pair" | grep -o '"ec-point": "0x......' | head -n 1
