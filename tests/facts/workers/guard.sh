#!/bin/sh
# Is `cloudhsm-cli` for the scripts, and runs the real one in FACTS_CLI. Most errors look alike, so it tells
# run_facts.sh which ones are no refusals, by files in FACTS_STATE: `stop` after a login that may be wrong or
# from a busy cluster, and `unsettled` after other trouble.

# In AWS's words, and in hsmbridge's.
STOP='Incorrect authentication|Wrong password|is locked|account.*locked|could not queue'
TROUBLE='connect|can be reached|at least 2 HSMs|hsmbridge fault|timed out'

# Ends this script with the command's exit code, after it has noted an answer in a file.
end_with() {
    printf '%s\n' "$2" >"$FACTS_STATE/$1"
    exit "$code"
}

end_unless_refusal() {
    if echo "$1" | grep -Eiq "$STOP"; then
        end_with stop "$1"
    elif echo "$1" | grep -Eiq "$TROUBLE"; then
        end_with unsettled "$1"
    fi
}

[ ! -e "$FACTS_STATE/stop" ] || exit 1
first=$("$FACTS_CLI" "$@" 2>"$FACTS_STATE/errors")
code=$?
[ -z "$first" ] || printf '%s\n' "$first"
cat "$FACTS_STATE/errors" >&2
[ $code != 0 ] || exit 0

# An error in unknown words may be about the login. Test the run's own, which a script may have unset.
all=$(printf '%s\n' "$first"; cat "$FACTS_STATE/errors")
echo "$all" | grep -Eiq "$STOP" && end_with stop "$all"
control=$(
    export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN="$FACTS_PIN"
    "$FACTS_CLI" key list --filter "attr.label=$FACTS_PREFIX" 2>&1
) || end_with stop "$control"
end_unless_refusal "$all"

second=$("$FACTS_CLI" "$@" 2>"$FACTS_STATE/errors") && end_with unsettled "it has failed only once: $all"
all=$(printf '%s\n' "$second"; cat "$FACTS_STATE/errors")
end_unless_refusal "$all"
[ "$second" = "$first" ] || end_with unsettled "a second try has another answer: $all"
exit $code
