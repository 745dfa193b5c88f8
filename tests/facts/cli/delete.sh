# A deleted key is gone at once.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-delete.html
# Prints: "message": "Key deleted successfully", "total_key_count": 0
# Needs: persistent keys
control cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 >/dev/null
cloudhsm-cli key delete --filter attr.label="$1" | grep '"message"'
cloudhsm-cli key list --filter attr.label="$1" | grep '"total_key_count"'
