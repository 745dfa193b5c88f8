# "key list" shows the reference and the label; the rest needs --verbose.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-list.html
# Prints: 0, 1
# Needs: persistent keys
control cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 >/dev/null
cloudhsm-cli key list --filter attr.label="$1" | grep -c '"key-type"'
cloudhsm-cli key list --filter attr.label="$1" --verbose | grep -c '"key-type"'
