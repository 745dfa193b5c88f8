# A key with wrap-with-trusted can be wrapped only by a trusted key.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/java-lib-attributes_5.html
# Prints: "error_code": 1
cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 --attributes wrap=true id=0x01 >/dev/null
cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 \
    --attributes wrap-with-trusted=true id=0x02 >/dev/null
cloudhsm-cli key wrap aes-no-pad --payload-filter attr.label="$1" attr.id=0x02 \
    --wrapping-filter attr.label="$1" attr.id=0x01 | grep '"error_code"'
