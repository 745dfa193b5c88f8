# A filter that matches two keys deletes neither.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/manage-keys-cloudhsm-cli-filtering.html
# Prints: "error_code": 1, "total_key_count": 2
# Needs: persistent keys
for _ in 1 2; do
    control cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 >/dev/null
done
cloudhsm-cli key delete --filter attr.label="$1" | grep '"error_code"'
cloudhsm-cli key list --filter attr.label="$1" | grep '"total_key_count"'
