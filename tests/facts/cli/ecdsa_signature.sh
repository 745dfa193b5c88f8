# An ECDSA signature is r and s concatenated: 64 bytes for P-256, or 88 characters in Base64.
# Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/cloudhsm_cli-crypto-sign-ecdsa.html
# Prints: 88, "message": "Signature verified successfully", "data": "Signature verification failed…
# Needs: persistent keys
control cloudhsm-cli key generate-asymmetric-pair ec --curve secp256r1 --public-label "$1" --private-label "$1" \
    --public-attributes verify=true --private-attributes sign=true >/dev/null
signed=$(control cloudhsm-cli crypto sign ecdsa --key-filter attr.label="$1" attr.class=private-key \
    --hash-function sha256 --data YWJj) || exit
signature=$(echo "$signed" | sed -n 's/.*"signature": "\(.*\)".*/\1/p')
echo ${#signature}
for data in YWJj eHl6; do
    cloudhsm-cli crypto verify ecdsa --key-filter attr.label="$1" attr.class=public-key \
        --hash-function sha256 --data $data --signature "$signature" | grep -E '"(message|data)": "'
done
