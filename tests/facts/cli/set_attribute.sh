# The label of a key can be changed.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-set-attribute.html
# Prints: "message": "Attribute set successfully"
cloudhsm-cli key generate-symmetric aes --label "$1-old" --key-length-bytes 32 >/dev/null
cloudhsm-cli key set-attribute --filter attr.label="$1-old" --name label --value "$1" | grep '"message"'
