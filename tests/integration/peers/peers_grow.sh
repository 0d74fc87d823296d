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
    first_list=b
    disks=3
else
    add_host b 2 1G
    first_list=''
    disks=1
fi
CATENA_PEERS=$first_list boot b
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
await b '.write_floor == 1' # only a new cluster gets another default
logs b "peers_not_listed.*--peers b,a,c"
refused 0 "warning: .*--peers b,a,c" env CATENA_SERVER="$work/b/1" "$catena" status
[ "$2" != named ] || [ "$(grep -c event=process_started "$work/b.log")" = 5 ] || complain "a process was restarted"

if [ "$2" = unnamed ]; then
    say "without the secret, it serves and warns"
    shut_down b
    CATENA_PEERS='' CATENA_CLUSTER_SECRET='' boot b
    logs b "peers_not_listed.*--peers b,a,c and the cluster secret"
    ready b
    settled b 3
    has_all_objects b
fi

say "the first host is lost, and comes back empty with its old command"
power_off b
write_batch c || die "a PUT failed"
has_all_objects a
await a 'all(.chains[]; .members | length == 2) and any(.masters[]; .is_reachable == false)'
at a status >"$work/text"
[ "$(grep -cE 'master 101 at b:7000|and 4 more degraded|2 of 3 replicas$' "$work/text")" = 10 ] ||
    complain "status: $(<"$work/text")"
[ "$(at a status --chains | grep -c '2 of 3 replicas$')" = 12 ] || complain "--chains leaves chains out"
erase "$work"/b/*
CATENA_PEERS=$first_list boot b
await a 'all(.masters[], .nodes[]; .id > 200)'
settled a $((disks + 2))
only_one_cluster_was_created

say "it comes back empty while it is cut off, and stops serving its new cluster when the others reach it"
power_off b
erase "$work"/b/*
for number in 1 3; do on b ip route add unreachable "$subnet.$number"; done
CATENA_PEERS=$first_list boot b
ready b
at b put -q - data/stray <<<stray || die "put"
for number in 1 3; do on b ip route del unreachable "$subnet.$number"; done
logs b "level=error event=second_cluster"
has_no_gateway() { [ -z "$(on b ss -Hltn 'sport = 8333')" ]; }
until_true 30 "the gateway has stopped" has_no_gateway
refused 1 "second cluster" env CATENA_SERVER="$work/b/1" "$catena" health
[ "$(at b get -q data/stray -)" = stray ] || complain "the new object cannot be copied out"
shut_down b
erase "$work"/b/*
boot b
ready b
settled a $((disks + 2))
has_all_objects b
