# AES keys have 16, 24 or 32 bytes.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-generate-symmetric-aes.html
# Prints: refused
control cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 16 --session >/dev/null
cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 8 --session >/dev/null 2>&1 || echo refused
