# "user list" needs no login.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-reference.html
# Prints: "error_code": 0
unset CLOUDHSM_ROLE CLOUDHSM_PIN HSM_USER HSM_PASSWORD
cloudhsm-cli user list | grep '"error_code"'
