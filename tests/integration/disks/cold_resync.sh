#!/usr/bin/env bash
# Node 1 is on a simulated hard disk (tools/chaos/layer/layer_hard_disk.h), where each small object costs a seek. While
# it takes part in a resync of such objects, it has to answer clients and to stay in its chains.
#
#   cold_resync.sh BIN CASE      (needs lib/catena/chaos-layer.so beside BIN)
#
#   new        it is the source for an empty node, and what it reads ahead is evicted before it is sent
#   returned   it is the source of a catch-up
#   half       it is the source for a node whose first resync was interrupted
#   damaged    it has lost a file of values, and compares all of its objects with those of node 2
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
layer=$bin/../lib/catena/chaos-layer.so
[ -e "$layer" ] || die "no $layer"
case=$2 chains=4 objects=1200
[ "$case" != damaged ] || objects=3000

fill() { # BUCKET SIZE KEYS: in scattered order
    "$bin/catena-bench" --bucket "$1" --size "$2" --keys "$3" --only mixed --mix put=1 --once --seconds 120s \
        >>"$work/bench.log" 2>&1 || die "puts"
}
restart_cold() {
    head -c 128 /dev/zero >"$work/disk"
    CATENA_CHAOS_DISK=$work/disk CATENA_CHAOS_HARD_DISK=$(realpath "$work")/node-1/store LD_PRELOAD=$layer start_node 1
}
use_page_cache() { printf '%b' "\\$((1 - $1))" | dd of="$work/disk" bs=1 seek=96 conv=notrunc status=none; }
has_replicas() { status_is "all(.chains[]; [.members[] | select(.role != \"joiner\")] | length == $1)"; }
set_to() { until_true 30 "set $*" "$catena" admin set "$@"; }
has_sent() { [ "$(du -sk "$work/node-2/store/values" | cut -f 1)" -ge "$1" ]; }

found 1
start_node 1
"$catena" admin init --chains "$chains" --replicas 1 >/dev/null || die "init"
until_true 60 "the feature level is on" status_is '.features >= 10'
set_to rebalance off
set_to rebalance-roles off
healthy
if [ "$case" = returned ] || [ "$case" = damaged ]; then
    start_node 2
    set_to replicas 2
    until_true 60 "node 2 has all chains" has_replicas 2
    healthy
fi
if [ "$case" = returned ]; then
    stop node-2
    until_true 60 "node 2 has left" has_replicas 1
fi
fill small 4KiB "$objects"
stop node-1
case $case in
new | returned)
    restart_cold
    use_page_cache 0
    ;;
half)
    start_node 1
    set_to repair-rate 1MiB
    start_node 2
    set_to replicas 2
    until_true 60 "all resyncs have begun" status_is 'all(.chains[]; .members | length == 2)'
    until_true 60 "node 2 has some objects" has_sent 500
    stop node-2
    stop node-1
    restart_cold
    use_page_cache 0
    set_to repair-rate 0
    ;;
damaged)
    start_node 1
    healthy
    fill late 4KiB 40
    stop node-1
    rm "$(find "$work/node-1/store/values" -name '*.seg' -size +0 | sort | tail -n 1)" || die "no file of values"
    restart_cold
    ;;
*) die "no such case: $case" ;;
esac

lines=$(wc -l <"$work/master-1.log")
if [ "$case" != damaged ]; then
    until_true 60 "node 1 serves" has_replicas 1
    start_node 2
    set_to replicas 2
fi
say "the resync begins"
deadline=$((SECONDS + 240))
until has_replicas 2 >/dev/null 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || die "the resync does not end"
    "$catena" stat --timeout 3 "small/bench-4096-$(printf %08d $((SRANDOM % objects)))" >/dev/null || die "a read waits for the resync"
    timeout 3 "$catena" admin damaged >/dev/null 2>&1 # it asks every node, also one that serves no chain
    [ $? -ne 124 ] || die "a node does not answer"
done
say "the resync is done"
! tail -n "+$((lines + 1))" "$work/master-1.log" | grep -E 'event=(disk-state node=1 state=hung|link-reported from=2 to=1)' ||
    die "node 1 has seemed to hang"
all_alive
