# The attributes of a new key cannot name token.
# Source: seen, https://github.com/Gyuho-Song/aws-cloudhsm-benchmark, iac/scripts/provision-keys.sh
# Prints: "data": "Token key attribute cannot be supplied via optional attributes…
# Needs: persistent keys
control cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 >/dev/null
cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 --attributes token=true | grep '"data"'
