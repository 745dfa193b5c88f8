# A key is persistent unless it is made with --session.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-generate-symmetric-aes.html
# Prints: "token": true, "token": false
# Needs: persistent keys
persistent=$(control cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32) || exit
echo "$persistent" | grep '"token"'
cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 --session | grep '"token"'
