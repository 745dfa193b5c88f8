# A key with wrap-with-trusted can be wrapped only by a trusted key.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/java-lib-attributes_5.html
# Prints: "error_code": 1
# Needs: persistent keys
control cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 --attributes wrap=true >/dev/null
control cloudhsm-cli key generate-symmetric aes --label "$1-2" --key-length-bytes 32 \
    --attributes wrap-with-trusted=true >/dev/null
wrap() {
    cloudhsm-cli key wrap aes-no-pad --wrapping-filter attr.label="$1" --payload-filter attr.label="$2"
}
control wrap "$1" "$1" >/dev/null
wrap "$1" "$1-2" | grep '"error_code"'
control wrap "$1" "$1" >/dev/null
