#!/usr/bin/env bash
# One key that everybody reads is read at one member of its chain, or at all of them when the setting any-replica says so.
# Then clients write and read while the setting changes and the head's process is killed, and what they saw is judged.
#
#   any_replica.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
found 1
for id in 1 2 3; do start_node "$id" --admin-listen 127.0.0.1:0; done
"$catena" admin init --chains 1 --replicas 3 >/dev/null || die "init"
healthy

gets=() all=0
count_gets() { # what each node was asked for, and their sum
    local id
    all=0
    for id in 1 2 3; do
        gets[id]=$(page "node-$id" /metrics | sed -n 's/^catena_node_requests_total{type="GET"} //p')
        all=$((all + ${gets[id]:-0}))
    done
}
has_gets() { count_gets && [ "$all" -ge "$1" ]; }
# 64 reads of one key at once, for a second; how many nodes had at least a tenth of them?
readers() {
    local before id count=0 done
    count_gets
    before=("${gets[@]}")
    local sum=$all
    "$bin/catena-bench" --only put,get --keys 1 --once --seconds 1s --json >"$work/bench" 2>"$work/err" ||
        die "catena-bench: $(cat "$work/err")"
    done=$(jq '.results[] | select(.name == "get") | .operations' "$work/bench")
    until_true 10 "the nodes have counted $done reads" has_gets $((sum + done))
    for id in 1 2 3; do
        [ $(((${gets[id]:-0} - ${before[id - 1]:-0}) * 10)) -lt "$done" ] || count=$((count + 1))
    done
    echo "$count"
}
rows_say() { "$catena" admin set any-replica "$1" >/dev/null; }

count=$(readers)
[ "$count" -eq 1 ] || complain "$count nodes read one key, although any-replica is off"
refused 2 'any-replica.*on or off' "$catena" admin set any-replica 2
until_true 30 "any-replica can be set" rows_say on
are_all_asked() { [ "$(readers)" -eq 3 ]; }
until_true 20 "all nodes read one key" are_all_asked
say "all nodes read one key"

"$bin/catena-chaos" load --masters "$CATENA_MASTERS" --history "$work/history" --seconds 6 >"$work/load" 2>&1 &
load=$!
for value in off on off on; do
    sleep 0.5 # so long the clients go on
    rows_say "$value" || complain "set any-replica $value"
done
kill_9 "node-$("$catena" status --json | jq -r '.chains[0].members[0].node')"
wait "$load" || complain "the load: $(tail -n 3 "$work/load")"
"$bin/catena-chaos" check "$work/history" >"$work/verdict" || complain "what clients saw: $(tail -n 5 "$work/verdict")"
say "$(tail -n 1 "$work/verdict")"
