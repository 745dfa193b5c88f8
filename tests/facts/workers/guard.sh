#!/bin/sh
# Is `cloudhsm-cli` for the scripts, and runs the real one in FACTS_CLI. Most errors look alike, so it tells
# run_facts.sh which ones are no refusals, by files in FACTS_STATE: `stop` after a login that may be wrong, and
# `unsettled` after other trouble.
[ ! -e "$FACTS_STATE/stop" ] || exit 1
"$FACTS_CLI" "$@" >"$FACTS_STATE/answer.$$" 2>"$FACTS_STATE/errors.$$"
code=$?
answer=$(cat "$FACTS_STATE/answer.$$" "$FACTS_STATE/errors.$$")
cat "$FACTS_STATE/answer.$$"
cat "$FACTS_STATE/errors.$$" >&2
[ $code != 0 ] || exit 0

# In AWS's words, and in hsmbridge's.
LOGIN='Incorrect authentication|Wrong password|is locked|account.*locked'
SET_UP='connect|can be reached|could not queue|at least 2 HSMs|hsmbridge fault|timed out'

if echo "$answer" | grep -Eiq "$LOGIN"; then
    echo "$answer" >"$FACTS_STATE/stop"
elif ! control=$("$FACTS_CLI" key list --filter "attr.label=$FACTS_PREFIX" 2>&1); then
    echo "$control" >"$FACTS_STATE/stop"
elif echo "$answer" | grep -Eiq "$SET_UP" || "$FACTS_CLI" "$@" >/dev/null 2>&1; then
    echo "$answer" >"$FACTS_STATE/unsettled"
fi
exit $code
