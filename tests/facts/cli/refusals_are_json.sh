# cloudhsm-cli prints an error as JSON on standard output, with a non-zero exit code.
# Source: seen, https://github.com/RadiumGu/pix-proxy-samples, for the JSON; the exit code is inferred
# Prints: "error_code": 1, refused
cloudhsm-cli key delete --filter attr.label="$1" 2>/dev/null | grep -o '"error_code": [0-9]*'
cloudhsm-cli key delete --filter attr.label="$1" >/dev/null 2>&1 || echo refused
