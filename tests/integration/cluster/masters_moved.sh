#!/usr/bin/env bash
# The masters' machines get new addresses: all at once, and one after the other.
#
#   masters_moved.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
found 3
start_node 1
"$catena" admin init --chains 4 --replicas 1 >/dev/null || die "init"
healthy
lists() { # what --masters and CATENA_MASTERS say now
    local i
    list="" clients=""
    for i in 1 2 3; do
        list+="${list:+,}$i=${address_of[master-$i]}"
        clients+="${clients:+,}${address_of[master-$i]}"
    done
    export CATENA_MASTERS=$clients
}
tells_the_new() { # to nodes and clients
    local i
    for i in 1 2 3; do
        status_is "[.masters[].address] | index(\"${address_of[master-$i]}\") != null" || return 1
    done
}

say "all at once"
for name in node-1 master-1 master-2 master-3; do stop "$name"; done
choose_addresses 1 3
lists
for i in 1 2 3; do start_master "$i" --masters "$list"; done
start_node 1
healthy
until_true 20 "they tell where they are" tells_the_new

say "one stays down while the others restart"
for name in master-1 master-2 master-3; do stop "$name"; done
for i in 1 2; do start_master "$i" --masters "${list%,*}"; done
until_true 20 "there is a leader" status_is .degraded.has_leader
tells_the_new >/dev/null || complain "the master that is down appears under its first address"
start_master 3 --masters "$list"
healthy

say "one after the other; node and gateway learn it, and find them when they start again with the former list"
former=$CATENA_MASTERS
gateway() { # with the former list
    "$bin/catena-gateway" --masters "$former" --state "$work/state" --listen 127.0.0.1:0 --admin-listen '' >>"$work/gateway.log" 2>&1 &
    pid_of[gateway]=$!
}
serves() { [ "$(grep -c event=ready "$work/gateway.log")" -eq "$1" ]; }
kept() { grep -qF "masters=$CATENA_MASTERS" "$work/node-1/masters" && grep -qF "masters=$CATENA_MASTERS" "$work"/state/masters-*; }
gateway
until_true 20 "the gateway serves" serves 1
for i in 1 2 3; do
    stop "master-$i"
    choose_addresses "$i" "$i"
    lists
    start_master "$i" --masters "$list"
    until_true 20 "master $i is back" status_is '[.masters[] | select(.is_reachable)] | length == 3'
done
healthy
until_true 20 "node and gateway have written down where the masters are" kept
stop gateway
gateway
stop node-1
CATENA_MASTERS=$former start_node 1
healthy
until_true 20 "the gateway serves again" serves 2
grep -q event=masters_have_moved "$work/gateway.log" || complain "the gateway reached masters that are not there"

say "what is written down is of another cluster, or nonsense"
stop node-1
stop gateway
sed -i "s/^cluster=.*/cluster=$(cat /proc/sys/kernel/random/uuid)/" "$work/node-1/masters" "$work"/state/masters-*
gateway
start_node 1
until_true 30 "the gateway refuses it" grep -q "another cluster's masters are there" "$work/gateway.log"
wait "${pid_of[gateway]}" && complain "the gateway took another cluster for its own"
unset 'pid_of[gateway]'
grep -q 'known_masters_ignored.*another cluster' "$work/node-1.log" || complain "the node did not look at the cluster"
echo nonsense >"$work/node-1/masters"
stop node-1
start_node 1
until_true 20 "the node writes it anew" grep -qF "masters=$CATENA_MASTERS" "$work/node-1/masters"
healthy
all_alive
say "done"
