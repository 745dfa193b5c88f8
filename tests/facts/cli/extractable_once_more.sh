# A key that is not extractable cannot be made extractable again.
# Source: seen, https://github.com/RadiumGu/pix-proxy-samples
# Prints: "data": "Attribute extractable cannot be set to the value true by the user for this operation…
# Needs: persistent keys
control cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 --attributes extractable=false >/dev/null
cloudhsm-cli key set-attribute --filter attr.label="$1" --name extractable --value true | grep '"data"'
