# By default, a new AES key can sign and verify, but cannot encrypt.
# Source: documented, user guide, "Generate a symmetric AES key with CloudHSM CLI"
# Prints: "encrypt": false, "extractable": true, "sign": true, "verify": true, "wrap": false
cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 --session |
    grep -E '"(encrypt|extractable|sign|verify|wrap)"'
