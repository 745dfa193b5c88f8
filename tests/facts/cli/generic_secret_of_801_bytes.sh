# Generic secrets have 800 bytes at most.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-generate-symmetric-generic-secret.html
# Prints: made, refused
for length in 800 801; do
    cloudhsm-cli key generate-symmetric generic-secret --label "$1" --key-length-bytes $length --session \
        >/dev/null 2>&1 && echo made || echo refused
done
