# Generic secrets have 800 bytes at most.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-key-generate-symmetric-generic-secret.html
# Prints: refused
generate() {
    cloudhsm-cli key generate-symmetric generic-secret --label "$1" --key-length-bytes "$2" --session
}
control generate "$1" 800 >/dev/null
generate "$1" 801 >/dev/null 2>&1 || echo refused
