#!/usr/bin/env bash
# A dead node is replaced: every survivor does a share of the work, none sends more than `repair-rate` allows, and
# the limit can be lifted while the repair runs.
#
#   repair_rate.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
mib=1048576

copied() { page "node-$1" /metrics | awk -v way="\"$2\"" '/^catena_node_copied_bytes_total/ && index($1, way) { print $2 }'; }
has_sent() { [ "$(copied "$1" out)" -ge "$2" ]; }
has_copied() { [ $(($(copied "$1" out) + $(copied "$1" in))) -ge "$2" ]; }

found 1
for id in 1 2 3 4 5; do start_node "$id" --admin-listen 127.0.0.1:0; done
"$catena" admin init --chains 64 --replicas 3 >/dev/null || die "init"
until_true 30 "the feature level is on" "$catena" admin set repair-rate 1MiB
refused 2 '1MiB to 1TiB' "$catena" admin set repair-rate 1000
refused 2 'bytes per second' "$catena" admin set repair-rate on
"$catena" admin set rebalance off >/dev/null || die "set rebalance"
"$catena" admin set replace-after 0 >/dev/null || die "set replace-after"
healthy
"$bin/catena-bench" --only put --once --size 48KiB --keys 2000 --seconds 120s >/dev/null || die "puts"

begun=$SECONDS
kill_9 node-5
until_true 60 "the repair is under way" has_sent 1 $((5 * mib))
for id in 1 2 3 4; do
    sent=$(copied "$id" out)
    # One second for rounding, and two for the ranges in flight. A slow machine only raises the bound.
    [ "$sent" -le $(((SECONDS - begun + 3) * mib)) ] || complain "node $id has sent $sent bytes: more than its rate"
done
"$catena" status --json | grep 'repair-rate 1 MiB/s' >/dev/null || complain "status does not name the limit"
"$catena" admin set repair-rate 0 >/dev/null || die "set repair-rate"
until_true 120 "all chains have three replicas" \
    status_is 'all(.chains[]; [.members[] | select(.role != "joiner" and .node != 5)] | length == 3)'
# An even share is 14 MiB each way. Both ways count towards --joins-per-node, so a busy source receives less.
# The metrics lag behind the status.
for id in 1 2 3 4; do
    until_true 10 "node $id has sent a third of its share" has_sent "$id" $((5 * mib))
    until_true 10 "node $id has done half of its share" has_copied "$id" $((14 * mib))
    say "node $id has sent $(copied "$id" out) bytes and received $(copied "$id" in)"
done
all_alive
