#!/usr/bin/env bash
# A cluster outlives its certificates, its addresses, its secret, a wrong disk, and most of its masters.
#
#   peers_recovery.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/peers/hosts.sh
. "$(dirname "$0")/hosts.sh"

add_host a 1 1G
add_host b 2 1G
add_host c 3 1G
add_host d 4 1G
boot a b c
ready a b c
boot d
settled a 4
write_batch a || die "a PUT failed"

say "certificates that are about to expire are renewed without a restart"
start_writing a
shortened=$EPOCHSECONDS
for role in master node; do
    "$catena" cert issue "$role" 101 --days 20 --authority "$work/a/1/host/state" --dir "$work" -q || die "cert issue"
    cp -p "$work/$role-101.pem" "$work/a/1/host/short.pem"
    mv "$work/a/1/host/short.pem" "$work/a/1/host/$role.pem"
done
await a "[.certificates[] | select(.number == 101 and .until_s >= $shortened + 90 * 86400)] | length == 2"
stop_writing
[ "$(grep -c event=process_started "$work/a.log")" = 3 ] || complain "a process was restarted"

say "a host starts without its disk mounted, and then with it"
shut_down a
mount -t tmpfs -o size=1G,mode=700 bare "$work/a/1"
boot a
await c 'all(.masters[], .nodes[]; .id != 101)'
settled c 4
write_batch a || die "a PUT failed"
shut_down a
umount "$work/a/1"
boot a
await c '[.masters[], .nodes[] | select(.id == 101)] | length == 2'
settled c 4

say "two names swap their addresses, and the unlisted host gets another"
power_off a b d
set_address a 2
set_address b 1
set_address d 14
on c ip neigh flush all
ip neigh flush all
boot a b d
await c "any(.nodes[]; .address == \"$subnet.14:7002\")"
settled c 4

say "all hosts get new addresses, a new list and a new secret"
shut_down a b c d
set_address a 21
set_address b 22
set_address c 23
sed 's/ [abc]$/&-moved/' "$work/names" >"$work/names.new"
cat "$work/names.new" >"$work/names"
CATENA_PEERS=$subnet.21,$subnet.22,$subnet.23 CATENA_CLUSTER_SECRET=the-second-secret-of-this-test
boot d c b a
settled c 4
ready a b c d
has_all_objects d

say "a directory of another cluster is refused, and left as it is"
add_host x 9 1G
CATENA_PEERS='' CATENA_CLUSTER_SECRET='' boot x
ready x
shut_down x
cp "$work/x/1/host/state" "$work/state-before"
refused 1 "belongs to another cluster" "$catena" server "$work/x/1"
cmp "$work/x/1/host/state" "$work/state-before" || complain "the directory was changed"

say "a corrupt state file is replaced from the other hosts"
shut_down b
echo damage | tee -a "$work/b/1/host/state" >>"$work/b/1/host/state.copy"
boot b
ready b
settled b 4

say "two hosts lose their disks: they wait until the masters are restored"
rm -f "$work/c/1/master.backup"
until_true 120 "the server renews its backup" test -f "$work/c/1/master.backup"
lost=$(jq -r '[.nodes[] | select(.address | test("[.]2[12]:")).id] | join(",")' "$work/status")
power_off a b
erase "$work"/[ab]/1
boot a b
logs a "server_waiting.*the masters of the existing cluster"
shut_down c
mv "$work/c/1/master" "$work/old-master"
CATENA_RESTORE=$work/c/1/master.backup CATENA_MASTER_OPTIONS+=" without=$lost" boot c
ready a b c d
settled c 4
has_all_objects d

say "the cluster moves to IPv6"
shut_down a b c d
if add_ipv6 a 1 && add_ipv6 b 2 && add_ipv6 c 3 && add_ipv6 d 4; then
    CATENA_PEERS="[fd79::1],[fd79::2],$subnet.23" boot a b c d
    await c 'any(.nodes[]; .address == "[fd79::1]:7002")'
    settled c 4
    ready d
    has_all_objects d
else
    skip_part "IPv6 is not available here"
    boot a b c d
    settled c 4
fi

say "a host with a master is removed, and the unlisted host takes over"
at a admin node-drain c --wait >/dev/null || die "node-drain"
master=$(jq '.masters[] | select(.address | test("[.]23:")).id' "$work/status")
shut_down c
until_true 30 "its node is removed" at a admin node-remove $((master / 100 * 100 + 1))
at a admin master-remove "$master" >/dev/null || die "master-remove"
settled a 3
only_one_cluster_was_created

say "the removed host is not healthy when it starts again"
: >"$work/c.log"
boot c
logs c event=server_ready
for check in ready started replicated; do
    refused 1 "waiting for node-[0-9]+ to start" env CATENA_SERVER="$work/c/1" "$catena" health "$check"
done
at c health -q live || complain "the host is not live"
