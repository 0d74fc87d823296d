#!/usr/bin/env bash
# Three hosts with three unequal disks each, under load: a host is powered off, a disk is replaced, a host loses all
# its disks, and a fourth host joins. No request may fail.
#
#   peers_failures.sh BIN STEADY
set -uo pipefail
# shellcheck source=tests/integration/peers/hosts.sh
. "$(dirname "$0")/hosts.sh"

export CATENA_CHAINS=24
add_host a 1 1G 2G 4G
add_host b 2 2G 3G 1G
add_host c 3 4G 1G 2G
boot c a b
ready a b c
settled c 9
start_writing c

say "the first host is powered off"
at c mb history >/dev/null || die "mb"
mkfifo "$work/go-on"
CATENA_MASTERS=a:7000,b:7000,c:7000 CATENA_CERTIFICATE=$work/c/1/host/operator.pem \
    "$2" history <"$work/go-on" >"$work/steady.log" 2>&1 &
steady=$!
exec 5>"$work/go-on"
logs steady "^500 operations"
power_off a
await c '[.nodes[] | select(.state == "down")] | length == 3'
logs steady "^$(($(grep -c 'operations$' "$work/steady.log") + 5))00 operations"
exec 5>&-
wait "$steady" || die "the history is not linearizable, or an operation failed: $(tail -n 3 "$work/steady.log")"
has_all_objects b
boot a
settled c 9

say "the disk that holds its master is replaced"
shut_down a
erase "$work/a/1"
boot a
await c 'any(.masters[]; .id == 102) and any(.nodes[]; .id == 104) and all(.masters[], .nodes[]; .id != 101)'
settled c 9

say "it loses all its disks, and starts without reaching the others"
power_off a
erase "$work"/a/*
on a ip route add unreachable "$subnet.2/31"
boot a
logs a "server_waiting.*b:7000 does not answer .port 7001: No route"
on a ip route del unreachable "$subnet.2/31"
await c 'all(.masters[], .nodes[]; .id > 200)'
settled c 9

say "a fourth host joins"
add_host d 4 2G 1G 4G
boot d
ready d
await c "any(.chains[].members[]; .address | startswith(\"$subnet.4:\")) and .moves.chains_left == 0"
settled c 12

say "the new master and the new replicas carry the cluster"
power_off b
await c '[.nodes[] | select(.state == "down")] | length == 3'
stop_writing
has_all_objects d
only_one_cluster_was_created
