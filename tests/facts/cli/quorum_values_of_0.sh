# Quorum values of 0 are refused: a key without a quorum is made without both options.
# Source: seen, https://github.com/RadiumGu/pix-proxy-samples
# Prints: "data": "The manage key and use key quorum values must be set to a value greater than 1…
# Needs: persistent keys
control cloudhsm-cli key generate-asymmetric-pair ec --curve secp256r1 \
    --public-label "$1" --private-label "$1" >/dev/null
cloudhsm-cli key generate-asymmetric-pair ec --curve secp256r1 --public-label "$1" --private-label "$1" \
    --manage-private-key-quorum-value 0 --use-private-key-quorum-value 0 | grep '"data"'
