# The quorum value of a key must be two or more.
# Source: inferred, from the refusal of 0 in https://github.com/RadiumGu/pix-proxy-samples
# Prints: "data": "The manage key and use key quorum values must be set to a value greater than 1…
# Needs: persistent keys
control cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 >/dev/null
cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 \
    --manage-key-quorum-value 1 --use-key-quorum-value 1 | grep '"data"'
