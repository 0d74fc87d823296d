#!/usr/bin/env bash
# Node 1 has its values on a simulated hard disk (tools/chaos/layer/layer_hard_disk.h). The scrub and a resync read it
# with few seeks. Beside nodes with fast disks it stays in its chains while it is busy, and leaves them when it hangs.
#
#   hard_disk.sh BIN      (needs lib/catena/chaos-layer.so beside BIN)
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
layer=$bin/../lib/catena/chaos-layer.so
[ -e "$layer" ] || die "no $layer"
small=(--bucket small --size 8KiB --keys 6000)
large=(--bucket large --large-size 2MiB --keys 24)

start_cold() {
    head -c 128 /dev/zero >"$work/disk"
    CATENA_CHAOS_DISK=$work/disk CATENA_CHAOS_HARD_DISK=$(realpath "$work")/node-1/store/values LD_PRELOAD=$layer \
        start_node 1
}
restart_cold() {
    stop node-1
    start_cold
    until_true 120 "node 1 serves again" serves 4
    healthy
}
serves() { status_is "[.chains[] | select(any(.members[]; .node == 1 and .role != \"joiner\"))] | length == $1"; }
has_replicas() { status_is "all(.chains[]; [.members[] | select(.role != \"joiner\")] | length == $1)"; }
bench() { "$bin/catena-bench" "$@" >>"$work/bench.log" 2>&1; }
count() { read -r seeks bytes busy_us <<<"$(od -An -v -w24 -tu8 -j72 -N24 "$work/disk")"; }
has_sought() { count && [ "$seeks" -ge "$1" ]; }
expect_reads() { # WHAT BYTES_PER_SEEK MB_PER_SECOND, of the disk's simulated time
    count
    say "$1: $bytes bytes, $seeks seeks, $((busy_us / 1000)) ms of the disk"
    [ "$bytes" -ge 90000000 ] || complain "$1 has not read all values from the disk"
    [ "$bytes" -ge $((seeks * $2)) ] || complain "$1 seeks too often"
    [ "$bytes" -ge $((busy_us * $3)) ] || complain "$1 skips too much"
}

found 1
start_cold
"$catena" admin init --chains 4 --replicas 1 >/dev/null || die "init"
until_true 30 "the feature level is on" "$catena" admin set repair-rate 0
for setting in rebalance rebalance-roles; do "$catena" admin set "$setting" off >/dev/null || die "set $setting"; done
healthy
bench "${small[@]}" --only put --once --seconds 120s || die "small puts"
bench "${large[@]}" --only put-large --once --seconds 120s || die "large puts"

restart_cold
"$catena" admin scrub --wait >/dev/null || complain "the scrub failed"
expect_reads "the scrub" 8000000 135

restart_cold
start_node 2
"$catena" admin set replicas 2 >/dev/null || die "set replicas"
until_true 120 "node 2 has all chains" has_replicas 2
expect_reads "the resync" 500000 30

# A node that returns becomes the tail, and so gets all reads.
restart_cold
printf '\001' | dd of="$work/disk" bs=1 seek=96 conv=notrunc status=none # no page cache
epochs() { "$catena" status --json | jq -c '[.chains[].epoch]'; }
before=$(epochs)
lines=$(wc -l <"$work/master-1.log")
verdicts() { tail -n "+$((lines + 1))" "$work/master-1.log" | grep "event=disk-state node=1 state=$1"; }
count
"$bin/catena-bench" "${small[@]}" --only get --filled --inflight 256 --seconds 60s >>"$work/bench.log" 2>&1 &
readers=$!
"$bin/catena-bench" --bucket writes --only put --size 48KiB --keys 50 --rate 20 --seconds 60s >>"$work/bench.log" 2>&1 &
writers=$!
is_done_or_judged() { has_sought "$1" || verdicts ''; }
until_true 60 "the disk works for ten seconds" is_done_or_judged $((seeks + 1250))
verdicts '' && die "the busy disk counts as hung or slow"
[ "$(epochs)" = "$before" ] || die "a chain has changed"

say "the disk hangs"
printf '\001' 1<>"$work/disk"
until_true 30 "the chains go on without node 1" serves 0
verdicts hung >/dev/null || complain "the master's log does not say why"
kill "$readers" "$writers"
printf '\000' | dd of="$work/disk" bs=1 seek=96 conv=notrunc status=none
printf '\000' 1<>"$work/disk"
until_true 120 "node 1 serves again" serves 4
all_alive
