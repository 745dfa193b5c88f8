# Runs cloudhsm-cli scripts: each gets one line with its output.
# Takes a prefix for labels, and the names of the programs; CLOUDHSM_ROLE and CLOUDHSM_PIN log in. A program may use
# the labels $1 and $1-2. worker.py has the other variables.
prefix=$1
shift
NOT_SETTLED=99

# Runs a command that must succeed, or ends the program. In `$(…)` it ends only that, so add `|| exit`.
control() {
    answer=$("$@" 2>&1) || { echo "$answer" >&2; exit $NOT_SETTLED; }
    echo "$answer"
}

# Each command logs in. So the first one that fails here ends the run, before wrong passwords can lock the user.
list() {
    keys=$(cloudhsm-cli key list --filter "$@" 2>&1) || { echo $keys >&2; return 1; }
}

remove_keys() {
    for own in "$1" "$1-2"; do
        list "attr.label=$own" || return
        for reference in $(echo "$keys" | sed -n 's/.*"key-reference": "\(0x[0-9a-fA-F]*\)".*/\1/p'); do
            cloudhsm-cli key delete --filter "key-reference=$reference" "attr.label=$own" >/dev/null 2>&1 || return
        done
    done
}

# The control of all programs, before and after each: the cluster creates keys.
creates_keys() {
    control cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 --session >/dev/null
}

run() (
    name=$1
    set -- "$prefix$name"
    creates_keys "$1"
    (. "./$name.sh")
    [ $? != $NOT_SETTLED ] || exit $NOT_SETTLED
    creates_keys "$1"
)

list "attr.label=$prefix" || exit 1
if [ -n "$FACTS_PERSISTENT" ]; then
    # Public keys are visible to all users.
    for class in secret-key private-key; do
        list "attr.class=$class" --max-items 1 || exit 1
        echo "$keys" | grep -q '"total_key_count": 0' || { echo "$FACTS_PERSISTENT" >&2; exit 1; }
    done
fi
echo "ready $(cloudhsm-cli --version | grep -o '[0-9][0-9.]*' | head -n 1)"

for name; do
    sleep "${FACTS_PAUSE:-0}"
    outcome=
    seen=$(run "$name" 2>&1) || outcome="not settled: "
    if grep -q '^# Needs: .*persistent keys' "$name.sh"; then
        remove_keys "$prefix$name" || {
            echo "Not removed: $prefix$name or $prefix$name-2. Delete them with \`cloudhsm-cli key delete\`." >&2
            exit 1
        }
    elif [ -n "$outcome" ]; then
        list "attr.label=$prefix" || exit 1
    fi
    seen=$(echo "$seen" | awk '{gsub(/^ +|,$/, ""); printf "%s%s", (NR > 1 ? ", " : ""), $0}')
    printf '%s\t%s%s\n' "$name" "$outcome" "$seen"
done
