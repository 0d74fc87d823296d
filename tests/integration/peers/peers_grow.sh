#!/usr/bin/env bash
# One host grows to three while it serves, and can then be lost. The first host knows its own name, or learns it.
#
#   peers_grow.sh BIN named|unnamed
set -uo pipefail
# shellcheck source=tests/integration/peers/hosts.sh
. "$(dirname "$0")/hosts.sh"

# The first host is not the first of the later list. With three disks, all its replicas are on one host.
if [ "$2" = named ]; then
    add_host b 2 1G 2G 4G
    CATENA_PEERS=b boot b
    disks=3
else
    add_host b 2 1G
    CATENA_PEERS='' boot b
    disks=1
fi
add_host a 1 4G
add_host c 3 4G
ready b
write_batch b || die "a PUT failed"
start_writing b

if [ "$2" = unnamed ]; then
    say "a name that only the joining host knows is not adopted, and that host can start again"
    echo "$subnet.2 alias" >"$work/names-of-a"
    # shellcheck disable=SC2016 # the inner shell expands them
    CATENA_PEERS="alias" nsenter -t "${network_of[a]}" -n unshare -pf --kill-child --mount-proc \
        sh -c 'mount --bind "$1" /etc/hosts && exec "$2" server "$3"' sh "$work/names-of-a" "$catena" "$work/a/1" \
        2>>"$work/a.log" &
    pid_of["a"]=$!
    logs b "calls this one alias, which does not resolve here"
    logs a "the masters of the existing cluster"
    power_off a
fi

boot a
await b "(.nodes | length) == $disks + 1 and (.masters | length) == 1 and .is_healthy and .chains[0].replicas >= 2"
boot c
ready a c
settled b $((disks + 2))
stop_writing
logs b "add them to --peers"
[ "$2" != named ] || [ "$(grep -c event=process_started "$work/b.log")" = 5 ] || complain "a process was restarted"

say "the first host is lost, and comes back empty with its old command"
power_off b
write_batch c || die "a PUT failed"
has_all_objects a
erase "$work"/b/*
if [ "$2" = named ]; then CATENA_PEERS=b boot b; else CATENA_PEERS='' boot b; fi
await a 'all(.masters[], .nodes[]; .id > 200)'
settled a $((disks + 2))
only_one_cluster_was_created
