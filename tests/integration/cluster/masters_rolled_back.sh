#!/usr/bin/env bash
# The only master starts from an older copy of its directory, while the nodes are down and while they run. It says so
# and changes nothing, and after a restore every object is there. So it is after a node from an older copy, and after a
# master of another cluster.
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
admin() { "$catena" admin "$@" >"$work/out" 2>&1 || die "admin $*: $(cat "$work/out")"; }
stop_nodes() { for id in 1 2 3; do stop "node-$id"; done; }
# They are not ready without a lease.
launch_nodes() {
    for id in 1 2 3; do
        "$bin/catena-node" --id "$id" --dir "$work/node-$id" --masters "$CATENA_MASTERS" --host "host-$id" \
            >>"$work/node-$id.log" 2>&1 </dev/null &
        pid_of[node-$id]=$!
    done
}
copy_master() {
    stop master-1
    cp -a "$work/master-1" "$work/copy"
    start_master 1
    healthy
}
roll_back_master() {
    stop master-1
    rm -rf "$work/master-1"
    mv "$work/copy" "$work/master-1"
    start_master 1
}
buckets=()
fill() {
    "$catena" mb -q "$1" || die "mb $1"
    "$catena" put -q "$work/value" "$1/object" || die "put $1"
    buckets+=("$1")
}
has_all() {
    for bucket in "${buckets[@]}"; do
        "$catena" cat --timeout 30 "$bucket/object" | cmp -s - "$work/value" || complain "$bucket/object is lost"
    done
}
is_stopped() {
    until_true 60 "status tells of the rollback" status_is '.alarms | test("^The masters were ROLLED BACK.*--rebuild")'
    "$catena" status --check >"$work/out" 2>&1 && complain "status --check passes"
    head -n 6 "$work/out" | grep '^ALARM.*ROLLED BACK' >/dev/null || complain "the alarm is not at the top: $(cat "$work/out")"
}
is_restored() { until_true 60 "the masters are restored" status_is '.alarms | test("ROLLED BACK") | not'; }

head -c 1500000 /dev/urandom >"$work/value"
found 1
for id in 1 2 3; do start_node "$id" --host "host-$id"; done
admin init --chains 2
healthy
fill old

say "rolled back while the nodes are down; restored from a backup"
copy_master
fill new
admin bucket-coding old 2+1 --after 0 --wait
admin backup "$work/backup"
stop_nodes
version=$("$catena" status --json | jq -e .version) || die "status has no version"
roll_back_master
until_true 60 "the master has gone on alone" status_is 'all(.nodes[]; .state != "alive")'
for i in $(seq 50); do admin node-weight 1 "$((100 + i))"; done # moves the log on
# A new node changes the map, and cannot show the rollback.
start_node 4 --host host-4
stop node-4
until_true 30 "node 4 is removed" "$catena" admin node-remove 4
status_is ".version > $version" >/dev/null || die "the master's map has not passed the nodes' version"
launch_nodes
is_stopped
for id in 1 2 3; do until_true 30 "node $id logs it" grep -q 'event=masters_not_obeyed' "$work/node-$id.log"; done
refused 6 'rolled back' "$catena" mb --timeout 3 another
refused 6 'rolled back' "$catena" cat --timeout 3 new/object
refused 6 'rolled back' "$catena" admin backup --timeout 3 "$work/backup"
stop_nodes
stop master-1
start_master 1
is_stopped
stop master-1
rm -rf "$work/master-1"
launch_nodes
start_master 1 --restore "$work/backup"
is_restored
has_all
healthy

say "rolled back while the nodes run; rebuilt from its own directory"
copy_master
fill newer
roll_back_master
is_stopped
stop master-1
start_master 1 --rebuild
is_restored
has_all

say "a node from an older copy"
stop node-3
cp -a "$work/node-3" "$work/copy"
# Each start adds a random step of at most 1,000, and only a lower incarnation is refused.
incarnation_in() { sed -n 's/^incarnation=//p' "$work/$1/identity"; }
while (($(incarnation_in node-3) <= $(incarnation_in copy) + 1000)); do
    start_node 3 --host host-3
    stop node-3
done
fill newest
refused 1 'restored from an older copy' "$bin/catena-node" --id 3 --dir "$work/copy" --masters "$CATENA_MASTERS"
status_is '.alarms | test("ROLLED BACK") | not' >/dev/null || complain "an old node has stopped the masters"
start_node 3 --host host-3

say "a master of another cluster"
stop_nodes
stop master-1
start other "$work/other" "$bin/catena-master" --id 1 --dir "$work/other" --listen "$CATENA_MASTERS" --bootstrap \
    --masters "1=$CATENA_MASTERS" --cluster "$(cat /proc/sys/kernel/random/uuid)"
refused 1 'cluster' "$bin/catena-node" --id 1 --dir "$work/node-1" --masters "$CATENA_MASTERS"
stop other
start_master 1
launch_nodes
has_all
all_alive
