#!/usr/bin/env bash
# chaos_planted.sh BIN [PATTERN [I/N]]: the runs of chaos_planted.txt, with the programs of a planted tree: those whose line
# matches, and of these every Nth, beginning with the Ith.
# Each has to break the promise that its line names. Prints a table of what broke, and how soon.
set -u
bin=${1:?usage: chaos_planted.sh BIN [PATTERN [I/N]]}
table=$(dirname "$0")/chaos_planted.txt
work=$(mktemp -d "${TMPDIR:-/tmp}/chaos-planted-XXXXXX")
trap 'rm -rf -- "$work"' EXIT
bad=0

# noticed SEED: whether a fault meets a mistake is up to chance, and to the choice of victims.
noticed() {
    local variable=CATENA_PLANTED_FAULTS calm=
    [[ $planted != *hasty* && $planted != sent-anew ]] || calm=nothing, # a busy machine alone can bring that out
    [[ $planted != [[:upper:]]* ]] || variable=CATENA_PLANTED_BUG
    [[ $arguments == *--pace* ]] || arguments+=" --pace 30"
    rm -rf -- "$work/run"
    # shellcheck disable=SC2086 # several words
    env "$variable=$planted" "$bin/catena-chaos" run --dir "$work/run" --seed "$1" --only "$calm$faults" \
        --workloads ${arguments//BIN/$bin} >"$work/out" 2>&1 </dev/null
    [ $? -eq 1 ] || return 1
    # What is seen without the fault says nothing about the fault.
    [[ $faults == nothing* ]] || ! grep -E "before any fault|^nothing .*BROKEN" "$work/out" >/dev/null || return 1
    broken=$(sed -En '/^promise /,/^$/s/ +[1-9][0-9]*$//p' "$work/out" | grep -Em1 -- "$promise")
}

grep -v '^#\|^$' "$table" | grep -E -- "${2:-.}" | split -n "r/${3:-1/1}" >"$work/rows"
while read -r faults planted promise arguments; do
    began=$SECONDS
    for seed in $(seq "${CHAOS_TRIES:-5}") none; do
        [ "$seed" = none ] || ! noticed "$seed" || break
    done
    if [ "$seed" = none ]; then
        echo "FAILED: $planted is not noticed under $faults: $(grep -v '^Report' "$work/out" | tail -n 1)"
        bad=1
    else
        echo "| $faults | $planted | $broken | $seed | $((SECONDS - began)) |"
    fi
done <"$work/rows"

for nemesis in $("$bin/catena-chaos" list | sed '/^$/,$d; s/ .*//'); do
    grep -E "^${nemesis}[ ,]" "$table" >/dev/null || { echo "FAILED: $table has no line for $nemesis" && bad=1; }
done
exit "$bad"
