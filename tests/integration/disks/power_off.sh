#!/usr/bin/env bash
# A cluster is drained, switched off in a bad order, and started again with all of its nodes, or with two of three:
# nothing is copied. What a stop does when something is in its way.
#
#   power_off.sh BIN MEDDLED     MEDDLED: the test program catena_meddled
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"

found 3
for id in 1 2 3; do start_node "$id"; done
until_true 20 "three nodes are there" status_is '[.nodes[] | select(.state == "alive")] | length == 3'
"$catena" admin init --chains 8 >/dev/null || die "init"
healthy
"$catena" mb photos >/dev/null || die "mb"
mkdir "$work/in"
for i in $(seq 1 20); do head -c 1000000 /dev/urandom >"$work/in/$i"; done
"$catena" cp -r --quiet "$work/in" catena:photos >/dev/null || die "cp"
until_true 20 "a cluster that is founded has the newest level" status_is '.features >= 3'

copies() { cat "$work"/master-*.log | grep -c 'chain-active .* joiner=[1-9]'; }
members_are() { status_is "all(.chains[]; [.members[] | select(.role != \"joiner\")] | length == $1)"; }
is_writable() { echo again | "$catena" put photos/new - --timeout 1; }
is_stopped() { status_is ".stop == \"$1\""; }
# The node whose supervisor ends last has no master left to tell.
switch_off() {
    local name
    for name in "$@"; do stop "$name"; done
}
say "$(copies) copies so far"

before=$(copies)
absent=2
"$catena" admin stop >/dev/null || complain "stop"
switch_off node-3 master-1 node-1 master-3 node-2 master-2
began_on=$(date +%s%N)
for id in 1 2 3; do start_master "$id"; done
start_nodes 1 3
until_true 20 "the cluster is writable without node $absent" is_writable
say "without node $absent: writable after $((($(date +%s%N) - began_on) / 1000000)) ms, $(($(copies) - before)) copies"
members_are 2 >/dev/null || complain "not every chain has two members"
[ "$(copies)" -eq "$before" ] || complain "$(($(copies) - before)) copies were begun without node $absent"
start_node "$absent"
healthy
before=$(copies)

"$catena" admin stop --json | jq -e '.result == "stopped" and .chains == 8 and .chains_short == 0' >/dev/null || complain "stop --json"
"$catena" admin stop >/dev/null || complain "a second stop"
refused 6 'cluster was stopped.*catena admin start' "$catena" put photos/late "$work/in/1" --timeout 1
"$catena" get photos/3 - | cmp - "$work/in/3" || complain "a stopped cluster answers no read"
switch_off master-2 node-2 master-1 node-1 node-3 master-3
began_on=$(date +%s%N)
# The masters wait for the last node, however slowly it starts, and no longer than that.
for id in 1 2 3; do start_master "$id" --restart-grace 10s; done
for id in 1 2 3; do start_node "$id"; done
until_true 20 "the cluster is writable" is_writable
say "all three: writable after $((($(date +%s%N) - began_on) / 1000000)) ms"
healthy 20
[ "$(copies)" -eq "$before" ] || complain "$(($(copies) - before)) copies were begun though all were there"

# At once: the masters may not have written down yet that the former stop is over.
"$catena" admin stop >/dev/null || complain "stop"
switch_off node-1 node-3
is_stopped stopped >/dev/null || complain "nodes that end are taken for failures"
"$catena" status | grep 'Missing: node 1 3' >/dev/null || complain "status does not say who is missing"
start_node 3
start_node 1
healthy 20
until_true 5 "the stop is over" is_stopped none
members_are 3 >/dev/null || complain "not every chain has three members after two were away"
[ "$(copies)" -eq "$before" ] || complain "$(($(copies) - before)) copies were begun after a stop"

"$catena" admin stop >/dev/null || complain "stop"
"$catena" admin start >/dev/null || complain "start"
until_true 5 "the cluster goes on when told to" is_writable
MEDDLE_INTERRUPT=1 refused 130 'the cluster keeps running' env --default-signal=INT "$2" admin stop
until_true 20 "an interrupted stop is called off" is_stopped none
until_true 20 "the cluster goes on after an interrupted stop" is_writable
stop master-1
stop master-2
refused 6 'no majority of masters' "$catena" admin stop
start_master 1
start_master 2
healthy
"$catena" cp -r --quiet catena:photos "$work/back" >/dev/null || complain "cp"
rm -f "$work/back/new"
diff -r "$work/in" "$work/back" || complain "the objects are not what went in"
all_alive
[ "$failures" -eq 0 ] && say "ok: switched off and on"
