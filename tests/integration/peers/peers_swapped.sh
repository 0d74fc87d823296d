#!/usr/bin/env bash
# Hosts restart with each other's addresses (R221, R223): with names and stale DNS, or with DHCP and no names.
#
#   peers_swapped.sh BIN names|dhcp
set -uo pipefail
# shellcheck source=tests/integration/peers/hosts.sh
. "$(dirname "$0")/hosts.sh"

# readdress HOST NUMBER...
readdress() {
    local host
    while [ $# -gt 0 ]; do
        set_address "$1" "$2"
        shift 2
    done
    for host in a b c; do on "$host" ip neigh flush all; done
    ip neigh flush all
}

# Status comes from the leader, so each master leads in turn. It is on the same host as the node with its id.
every_master_knows_the_others() {
    local id
    for id in $masters; do
        until_true 60 "master $id leads" at a admin transfer-leader "$id"
        await a "any(.masters[]; .id == $id and .is_leader) and
            ([.masters[] | [.id, (.address | rtrimstr(\":7000\"))]] | sort) ==
            ([.nodes[] | [.id, (.address | rtrimstr(\":7002\"))]] | sort)"
    done
}

serves_as_before() {
    ready a b c
    settled a 3
    every_master_knows_the_others
    write_batch b || die "a PUT failed"
    has_all_objects c
    ! grep -E 'event=lost_(master|node)_removed' "$work"/?.log || die "a host was taken for lost"
}

add_host a 1 1G
add_host b 2 1G
add_host c 3 1G
[ "$2" = names ] || CATENA_PEERS=$subnet.1,$subnet.2,$subnet.3
boot a b c
ready a b c
settled a 3
masters=$(jq '.masters[].id' "$work/status")
write_batch a || die "a PUT failed"

if [ "$2" = names ]; then
    say "all hosts get each other's addresses, and their masters connect while the names are stale"
    power_off a b c
    stale=$(cat "$work/names")
    readdress a 2 b 3 c 1
    fresh=$(cat "$work/names")
    echo "$stale" >"$work/names"
    for host in a b c; do
        : >"$work/$host.log"
        CATENA_ADVERTISE=$host boot "$host"
        logs "$host" "event=process_started name=master"
    done
    logs c event=master_up
    logs b event=master_up
    echo "$fresh" >"$work/names"
    serves_as_before
else
    say "a host gets the address of one that is down"
    power_off a c
    readdress a 3 c 1
    boot a
    ready a
    await a "[.nodes[] | select(.address == \"$subnet.3:7002\").state] | sort == [\"alive\", \"down\"]"
    write_batch a --rate 10/s || die "a PUT failed"
    boot c
    serves_as_before

    say "all hosts get each other's addresses"
    power_off a b c
    readdress a 2 b 1 c 3
    boot a b c
    serves_as_before
fi
