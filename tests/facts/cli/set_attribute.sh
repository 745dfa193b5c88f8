# The label of a key can be changed.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-set-attribute.html
# Prints: "message": "Attribute set successfully"
# Needs: persistent keys
control cloudhsm-cli key generate-symmetric aes --label "$1-2" --key-length-bytes 32 >/dev/null
cloudhsm-cli key set-attribute --filter attr.label="$1-2" --name label --value "$1" | grep '"message"'
