# Runs cloudhsm-cli scripts: each gets one line with its output.
# Takes a prefix for labels, and the names of the programs; CLOUDHSM_ROLE and CLOUDHSM_PIN log in.
prefix=$1
shift
# One wrong password for each line would lock the account.
seen=$(cloudhsm-cli key list --filter "attr.label=$prefix") || { echo $seen >&2; exit 1; }
echo ready
for name; do
    label=$prefix$name
    seen=$(sh "./$name.sh" "$label" 2>&1 | awk '{gsub(/^ +|,$/, ""); printf "%s%s", (NR > 1 ? ", " : ""), $0}')
    for reference in $(cloudhsm-cli key list --filter "attr.label=$label" | grep -o '0x[0-9a-f]*'); do
        cloudhsm-cli key delete --filter "key-reference=$reference" >&2
    done
    printf '%s\t%s\n' "$name" "$seen"
done
