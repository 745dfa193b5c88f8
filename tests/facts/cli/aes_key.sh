# By default, a new AES key can sign and verify, but cannot encrypt.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-generate-symmetric-aes.html
# Prints: "encrypt": false, "extractable": true, "sign": true, "verify": true, "wrap": false
cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 --session |
    grep -E '"(encrypt|extractable|sign|verify|wrap)"'
