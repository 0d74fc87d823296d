#!/usr/bin/env bash
# Everything loses power, and the node that is back first has lost its files of large values. Were it to start the
# chains alone, the whole copies of the others would be out of date, and the values lost (R39).
#
#   lost_values.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"

found 1
for id in 1 2 3; do start_node "$id"; done
until_true 20 "three nodes are there" status_is '[.nodes[] | select(.state == "alive")] | length == 3'
"$catena" admin init --chains 1 >/dev/null || die "init"
healthy
"$catena" mb photos >/dev/null || die "mb"
head -c 1000000 /dev/urandom >"$work/photo"
"$catena" put "$work/photo" photos/photo >/dev/null || die "put"
until_true 60 "the feature level is on" status_is '.features >= 10'
"$catena" mb notes >/dev/null || die "mb"
echo first | "$catena" put -q - notes/note || die "put"
for bucket in photos notes; do "$catena" snapshot create -q "$bucket" old || die "snapshot create"; done

is_writable() { echo again | "$catena" put photos/new - --timeout 4; }
only_the_damaged_one_returns() {
    local name
    for name in master-1 node-1 node-2 node-3; do kill_9 "$name"; done
    rm "$work"/node-1/store/values/*.seg || die "node 1 has no files of values"
    : >"$work/master-1.log"
    start_master 1
    start_node 1
    until_true 20 "node 1 is back" grep 'node-registered node=1' "$work/master-1.log"
    ! is_writable >/dev/null 2>&1 || die "the damaged node has started the chain"
}

only_the_damaged_one_returns
for id in 2 3; do start_node "$id"; done
healthy
"$catena" cat photos/photo | cmp - "$work/photo" || complain "the photo is not whole"

say "the others are lost for good: what is left is served when an operator says so"
only_the_damaged_one_returns
"$catena" status | grep 'chain-restart-from all best' >/dev/null || complain "status does not say what to do"
"$catena" admin chain-restart-from all best --yes >/dev/null || complain "chain-restart-from"
until_true 30 "the chain is written to" is_writable

say "the restart costs only the snapshots whose values are missing, and only until another replica returns (R62)"
damaged_are() {
    "$catena" snapshot ls --json | jq -e --arg names "$1" '[.snapshots[] | select(.is_damaged) | .bucket] | join(" ") == $names'
}
[ "$("$catena" ls -r notes@old | grep -c note)" = 1 ] || complain "the intact snapshot is not listed"
[ "$("$catena" cat notes@old/note)" = first ] || complain "the intact snapshot is not read"
until_true 60 "the snapshot of the lost photo is marked" damaged_are photos
status_is '.degraded.copies_damaged > 0 or (.alarms | test("lost|corrupt"))' >/dev/null || complain "status hides the loss"
for id in 2 3; do start_node "$id"; done
until_true 60 "no snapshot is damaged" damaged_are ""
healthy
"$catena" cat photos@old/photo | cmp - "$work/photo" || complain "the photo has not come back"
all_alive
