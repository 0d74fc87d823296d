#!/usr/bin/env bash
# A resync reads what changed, not what is stored (R45, R66): in a rolling restart, after all nodes were killed under
# load, and for a disk that was rolled back.
#
#   catch_up.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
chains=${CHAINS:-16}
stored_mib=48

# Prints the bytes that a node's processes have got from read calls since they started.
read_by() {
    local pid
    for pid in "${pid_of[node-$1]}" $(pgrep -P "${pid_of[node-$1]}"); do cat "/proc/$pid/io"; done |
        awk '$1 == "rchar:" { sum += $2 } END { printf "%.0f\n", sum }'
}
read_by_all() { echo $(($(read_by 1) + $(read_by 2) + $(read_by 3))); }
resyncs() { cat "$work"/node-*.log | grep -c "event=resync_started .*$1"; }
put() { echo "$1" | "$catena" put - "data/$1" >/dev/null || die "put $1"; }
is_replicated() { [ "$(resyncs "$1")" -ge "$2" ] && "$catena" status --check --timeout 5; }

# returns NODE REASON: what the node reads to open its store, which is mostly its journal, is not counted.
returns() {
    local count before bytes
    count=$(resyncs "reason=$2")
    before=$(($(read_by $(($1 % 3 + 1))) + $(read_by $((($1 + 1) % 3 + 1)))))
    start_node "$1"
    before=$((before + $(read_by "$1")))
    say "node $1 has started"
    until_true 120 "node $1 is back, reason $2" is_replicated "reason=$2" $((count + chains))
    bytes=$(($(read_by_all) - before))
    say "node $1 is back ($2); the nodes have read $bytes bytes"
    [ "$bytes" -lt $((stored_mib * 1048576 / 8)) ] || complain "too much was read"
}

found 1
for id in 1 2 3; do start_node "$id"; done
"$catena" admin init --chains "$chains" --replicas 3 >/dev/null || die "init"
healthy
"$catena" mb data >/dev/null || die "mb"
mkdir "$work/in" "$work/small"
head -c $((stored_mib * 3 / 4))M /dev/urandom | split -b 2M - "$work/in/large"
head -c $((stored_mib / 4))M /dev/urandom | split -b 48K - "$work/in/medium"
head -c 30000 /dev/urandom | split -b 100 - "$work/small/"
"$catena" cp -r --quiet "$work/in" catena:data/in >/dev/null || die "cp"

for id in 1 2 3; do
    stop "node-$id"
    [ "$id" -eq 3 ] && cp -a "$work/node-3" "$work/older"
    put "missed-by-$id"
    returns "$id" returned
done

"$catena" cp -r --quiet "$work/small" catena:data/small >/dev/null || die "cp"
touch "$work/load"
while [ -e "$work/load" ]; do "$catena" cp -r --quiet "$work/small" catena:data/load >/dev/null 2>&1; done &
loading=$!
until_true 60 "the load runs" "$catena" stat data/load/ba
workers=()
for id in 1 2 3; do workers+=("$(pgrep -P "${pid_of[node-$id]}")" "${pid_of[node-$id]}"); done
kill -KILL "${workers[@]}"
rm "$work/load"
for pid in "${workers[@]}"; do until_true 30 "process $pid has ended" is_gone "$pid"; done
for id in 1 2 3; do start_node "$id"; done
wait "$loading"
healthy 120
say "all nodes are back; $(resyncs kind=catch_up) catch-ups so far"
[ "$(resyncs kind=full)" -eq 0 ] || complain "full resyncs: $(grep -h kind=full "$work"/node-*.log)"

stop node-3
cp "$work/node-3/identity" "$work/older/"
rm -r "$work/node-3"
mv "$work/older" "$work/node-3"
returns 3 not_in_log

"$catena" admin scrub --wait >/dev/null || complain "the scrub has found corruption"
stop node-1
stop node-2
"$catena" cp -r --quiet catena:data/in "$work/out" >/dev/null || die "cp from node 3"
until_true 30 "two nodes are down" status_is '[.nodes[] | select(.state == "down")] | length == 2'
refused 1 'node 1 is down' "$catena" admin scrub --wait
[ "$(grep -cE '^node ([12]: not verified;|3: intact$)' "$work/stdout")" -eq 3 ] || complain "verdicts: $(cat "$work/stdout")"
"$catena" admin scrub 2>&1 | grep 'node 2 is down and is left out' >/dev/null || complain "the scrub skips nodes silently"
diff -r "$work/in" "$work/out" >/dev/null || complain "the objects have changed"
[ "$("$catena" get data/missed-by-3 -)" = missed-by-3 ] || complain "node 3 lacks the put that it missed"
[ "$failures" -eq 0 ] && say "ok: resyncs read what changed"
