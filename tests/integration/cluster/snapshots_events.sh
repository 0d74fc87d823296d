#!/usr/bin/env bash
# Snapshots of buckets meet a chain that is down, a planned stop, and restores of the masters from an old backup.
#
#   snapshots_events.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
# shellcheck source=tests/integration/lib/commands.sh
. "$(dirname "$0")/../lib/commands.sh"
found 1
for id in 1 2; do start_node "$id"; done
ok admin init --chains 2 --replicas 1
healthy
until_true 60 "the feature level is on" status_is '.features >= 9'
ok mb data
ok mb timed

keys=(a b c d e f)
write() { for key in "${keys[@]}"; do ok put - "data/$key" <<<"$1"; done; }
take() {
    write "$1"
    ok snapshot create data "$1"
}
is_intact() { for key in "${keys[@]}"; do gives "$1" cat "data@$1/$key"; done; }
names() { "$catena" snapshot ls "$1" --json | jq -r '[.snapshots[].name] | join(" ")'; }
names_differ() { [ "$(names "$1")" != "$2" ]; }
takes_a_write() {
    for key in "${keys[@]}"; do "$catena" put -q --timeout 1 - "data/$key" <<<down && return; done
    return 1
}
take deleted
take locked
take spare

say "a chain is down"
kill_9 node-2
"$catena" snapshot create --timeout 10 data never 2>"$work/refusal" && complain "a snapshot lacks a chain"
grep -q 'called off because chain' "$work/refusal" || complain "not called off: $(cat "$work/refusal")"
takes_a_write 2>/dev/null || complain "writes have not resumed"
ok snapshot rm data spare
start_node 2
healthy

say "a planned stop"
ok admin stop
"$catena" snapshot create --timeout 10 data never 2>/dev/null && complain "a stopped cluster took a snapshot"
ok admin start
healthy

ok snapshot schedule timed often --every 1s --keep 1
until_true 30 "the schedule runs" names_differ timed ""
ok admin backup "$work/backup"
ok snapshot unschedule timed often
ok snapshot rm data deleted
take newer
write latest
timed=$(names timed)
ok snapshot lock data locked 2h

# begin_restore DIRECTORY OPTION...: does not wait, because master and nodes become ready only together.
begin_restore() {
    for name in node-1 node-2 master-1; do kill_9 "$name"; done
    "$bin/catena-master" --id 1 --dir "$work/$1" --listen "${address_of[master-1]}" --restore "$work/backup" "${@:2}" \
        >>"$work/master-1.log" 2>&1 &
    pid_of["master-1"]=$!
}
restore() {
    say "$1 restore, after all processes were killed"
    begin_restore "$1"
    "$bin/catena-node" --id 1 --dir "$work/node-1" --listen 127.0.0.1:0 --masters "$CATENA_MASTERS" \
        >>"$work/node-1.log" 2>&1 &
    pid_of["node-1"]=$!
    start_node 2
    until_true 60 "status tells of the pause" status_is '.alarms | test("snapshot schedules.*restore-confirm")'
    refused 10 'locked until' "$catena" snapshot rm data locked
}
restore first
take between
restore second
write latest
names_differ data "locked newer between" && complain "the snapshots are now: $(names data)"
for name in locked newer between; do is_intact "$name"; done
names_differ timed "$timed" && complain "a paused schedule has run"

say "review"
ok admin restore-confirm
shows "$work/stdout" 'often every=1s keep=1'
ok admin restore-confirm schedules --yes
until_true 30 "the schedule runs again" names_differ timed "$timed"

say "a restore without the only nodes that know a snapshot"
ok admin set rebalance 0
start_node 3
until_true 30 "node 3 has joined" status_is '[.nodes[] | select(.state == "alive")] | length == 3'
ok snapshot unschedule timed often
take known
stop node-3
take missed
ok snapshot lock data missed 2h
write latest
begin_restore third --without 1,2
start_node 3
until_true 60 "the masters are restored" status_is '.alarms | test("restore-confirm")'
names_differ data "locked newer between known" && complain "the snapshots are now: $(names data)"
for id in 1 2; do start_node "$id"; done
until_true 60 "the snapshot is adopted" names_differ data "locked newer between known"
is_intact missed
refused 10 'locked until' "$catena" snapshot rm data missed
all_alive
say "done"
