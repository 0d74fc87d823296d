#!/usr/bin/env bash
# A drained node has the only intact copy of a chunk (R146, R148).
#
#   removed_disk.sh BIN CASE
#     master_first   a master that starts before the nodes does not remove that node
#     donor          its disk returns after the removal, repairs the chunk, and is removed again
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

admin() { "$catena" admin "$@" >/dev/null || die "admin $*"; }
is_intact() { "$catena" cat --timeout 3 data/object | cmp - "$work/object"; }
status_says() { "$catena" status --timeout 5 2>&1 | tr -s ' \n' ' ' | grep -- "$1"; }
has_mark() { grep -qra MARK-1-MARK "$work/node-$1/store/values"; }
has_ended() { ! kill -0 "${pid_of[$1]}"; }

corrupt_replicas() {
    local node place file
    for node in "${replicas[@]}"; do
        grep -rHabo MARK-1-MARK "$work/node-$node/store/values" >"$work/marks" || die "node $node lacks the value"
        while IFS=: read -r file place _; do
            printf L | dd of="$file" bs=1 seek="$place" conv=notrunc status=none
        done <"$work/marks"
    done
    timeout 60 "$catena" admin scrub --wait >/dev/null 2>&1
    until_true 30 "the corruption is known" status_says 'no running node has an intact copy'
}

case_master_first() {
    stop "node-$drained"
    corrupt_replicas
    until_true 10 "status names the reason" status_says "drain of node $drained cannot finish"
    ! status_says 'drained:' || complain "status calls the node drained"
    kill_9 master-1
    for node in "${replicas[@]}"; do kill_9 "node-$node"; done
    start_master 1
    until_true 30 "the master leads" status_says leads
    refused 6 'may have the only copy' "$catena" admin node-remove --timeout 2 "$drained"
    for node in 1 2 3; do start_node "$node"; done
    until_true 60 "the object is back" is_intact
    admin node-remove "$drained"
}

case_donor() {
    local name=node-$drained
    admin node-remove "$drained"
    until_true 30 "the removed node has ended" has_ended "$name"
    admin set delete-after 0
    refused 1 'no repair needs its data now' "$bin/catena-node" --id "$drained" --dir "$work/$name" \
        --masters "$CATENA_MASTERS" --stand-by=false
    # As a service manager does.
    "$bin/catena-node" --id "$drained" --dir "$work/$name" --masters "$CATENA_MASTERS" >>"$work/$name.log" 2>&1 &
    pid_of[$name]=$!
    until_true 30 "it stands by" grep event=standing_by "$work/$name.log"
    status_is "all(.nodes[]; .id != $drained)" >/dev/null || complain "the node is back without a reason"
    corrupt_replicas
    until_true 60 "the object is back" is_intact
    until_true 30 "the donor has done its work" status_says 'back as a donor.*can be removed again'
    status_is "all(.chains[].members[]; .node != $drained)" >/dev/null || complain "the donor has got a replica"
    admin node-remove "$drained"
    until_true 30 "the donor has ended" has_ended "$name"
    has_mark "$drained" || complain "the donor's copy was deleted"
}

found 1
for node in 1 2 3; do start_node "$node"; done
admin init --chains 1 --replicas 2
healthy
{ head -c 100000 /dev/urandom && echo MARK-1-MARK && head -c 100000 /dev/urandom; } >"$work/object"
"$catena" mb -q data || die "mb"
"$catena" put -q "$work/object" data/object || die "put"
drained=$("$catena" status --json | jq '.chains[0].members[0].node')
replicas=($((drained % 3 + 1)) $(((drained + 1) % 3 + 1)))
admin node-drain "$drained" --wait
"case_$2"
healthy
