# A filter also accepts a decimal key reference.
# Source: inferred, from the arguments in https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-set-attribute.html
# Prints: 1
# Needs: persistent keys
made=$(control cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32) || exit
key=$(echo "$made" | sed -n 's/.*"key-reference": "\(.*\)".*/\1/p')
control cloudhsm-cli key list --filter key-reference="$key" attr.label="$1" >/dev/null
cloudhsm-cli key list --filter key-reference=$((key)) attr.label="$1" | grep -c "\"label\": \"$1"
