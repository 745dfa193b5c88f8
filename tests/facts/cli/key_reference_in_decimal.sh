# A filter also accepts a decimal key reference.
# Source: inferred, from the arguments in https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-set-attribute.html
# Prints: 1
key=$(cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 |
    sed -n 's/.*"key-reference": "\(.*\)".*/\1/p')
cloudhsm-cli key list --filter key-reference=$((key)) | grep -c "$1"
