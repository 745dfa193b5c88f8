# "key wrap aes-no-pad" gives eight bytes more than the key has: 56 characters in Base64 for an AES-256 key.
# Source: inferred, from RFC 3394 and https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-wrap-aes-no-pad.html
# Prints: 56
# Needs: persistent keys
control cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 --attributes wrap=true >/dev/null
cloudhsm-cli key wrap aes-no-pad --payload-filter attr.label="$1" --wrapping-filter attr.label="$1" |
    sed -n 's/.*"wrapped_key_data": "\(.*\)".*/\1/p' | awk '{print length}'
