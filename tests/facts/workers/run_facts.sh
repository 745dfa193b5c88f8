# Runs cloudhsm-cli scripts: each gets one line with its output.
# Takes a prefix for labels, and the names of the programs; CLOUDHSM_ROLE and CLOUDHSM_PIN log in. A program may use
# the labels $1 and $1-2. worker.py and guard.sh have the other variables.
export FACTS_PREFIX="$1" FACTS_PIN="$CLOUDHSM_PIN"
shift

# Runs a command that must succeed, or ends the program. In `$(…)` it ends only that, so add `|| exit`.
control() {
    answer=$("$@" 2>&1) || { echo "$answer" >"$FACTS_STATE/unsettled"; exit 1; }
    echo "$answer"
}

# The control of all programs, before and after each: the cluster creates keys.
creates_keys() {
    control cloudhsm-cli key generate-symmetric aes --label "$1" --key-length-bytes 32 --session >/dev/null
}

run() (
    set -- "$FACTS_PREFIX$name"
    creates_keys "$1"
    (. "./$name.sh")
    creates_keys "$1"
)

# Prints the message of an answer, which is in JSON or a text, on one line.
message_of() {
    printf '%s\n' "$1" | sed -n 's/^ *"data": "\(.*\)",\{0,1\}$/\1/p' | grep . || printf '%s\n' "$1" | tr '\n' ' '
}

give_up() {
    printf '%s\n' "$(message_of "$1")" >&2
    exit 1
}

# Not through the guard: each command logs in, and it would try a second one.
list() {
    keys=$("$FACTS_CLI" key list --filter "$@" 2>&1)
}

remove_keys() {
    [ ! -e "$FACTS_STATE/stop" ] || return
    for own in "$1" "$1-2"; do
        list "attr.label=$own" || return
        for reference in $(echo "$keys" | sed -n 's/.*"key-reference": "\(0x[0-9a-fA-F]*\)".*/\1/p'); do
            "$FACTS_CLI" key delete --filter "key-reference=$reference" "attr.label=$own" >/dev/null 2>&1 || return
        done
    done
}

list "attr.label=$FACTS_PREFIX" || give_up "$keys"
if [ -n "$FACTS_PERSISTENT" ]; then
    # Public keys are visible to all users.
    for class in secret-key private-key; do
        list "attr.class=$class" --max-items 1 || give_up "$keys"
        echo "$keys" | grep -q '"total_key_count": 0' || give_up "$FACTS_PERSISTENT"
    done
fi
echo "ready $("$FACTS_CLI" --version | head -n 1)"

for name; do
    sleep "${FACTS_PAUSE:-0}"
    rm -f "$FACTS_STATE/unsettled"
    seen=$(run 2>&1 | awk '{gsub(/^ +|,$/, ""); printf "%s%s", (NR > 1 ? ", " : ""), $0}')

    label=$FACTS_PREFIX$name
    if grep -q '^# Needs: .*persistent keys' "$name.sh" && ! remove_keys "$label"; then
        echo "Not removed: $label or $label-2, if they exist. Delete them with \`cloudhsm-cli key delete\`." >&2
        [ -e "$FACTS_STATE/stop" ] || give_up "A key could not be removed."
    fi
    [ ! -e "$FACTS_STATE/stop" ] || give_up "$(cat "$FACTS_STATE/stop")"
    [ ! -e "$FACTS_STATE/unsettled" ] || seen="not settled: $(message_of "$(cat "$FACTS_STATE/unsettled")")"
    printf '%s\t%s\n' "$name" "$seen"
done
