#!/usr/bin/env bash
# A host is replaced under a new name. Then the cluster shrinks to two hosts, and grows again.
#
#   peers_shrink.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/peers/hosts.sh
. "$(dirname "$0")/hosts.sh"

hosts=(a b c d e)
for i in "${!hosts[@]}"; do add_host "${hosts[i]}" $((i + 1)) 1G; done
boot a b c
ready a b c
settled a 3
write_batch a || die "a PUT failed"

id_at() { at a status --json | jq -r ".$1[] | select(.address | startswith(\"$2:\")) | .id"; }
status_says() { at a status | grep -E -- "$1"; }

say "d replaces c"
node=$(id_at nodes c) master=$(id_at masters c)
power_off c
export CATENA_PEERS=a,b,d
boot d
ready d
await a 'any(.nodes[]; .state == "down")'
at a admin node-remove "$node" --yes >/dev/null || die "node-remove"
until_true 60 "status names the master to remove" status_says "catena admin master-remove $master"
at a admin master-remove "$master" --yes >/dev/null || die "master-remove"
settled a 3

say "d leaves; while its node is registered, two masters remain and do not pass for safe"
node=$(id_at nodes d) master=$(id_at masters d)
at a admin set replicas 2 --yes >/dev/null || die "set"
shut_down d
at a admin master-remove "$master" --yes >/dev/null || die "master-remove"
await a '(.masters | length) == 2 and all(.chains[]; (.members | length) == 2 and .replicas == 2)'
lacks_master() { at a health replicated 2>&1 | grep "a third master"; [ "${PIPESTATUS[*]}" = "1 0" ]; }
until_true 60 "health replicated fails" lacks_master

say "two hosts keep one master, and serve without the other host"
at a admin set write-floor 2 >/dev/null || die "set"
at a admin node-remove "$node" --yes >"$work/removed" 2>&1 || die "node-remove"
grep -q "set write-floor 1" "$work/removed" || complain "the removal does not warn of the write floor"
at a admin set write-floor 2 >"$work/set" 2>&1 || die "set"
grep -q "set write-floor 1" "$work/set" || complain "setting the write floor does not warn"
status_says "set write-floor 1" >/dev/null || complain "status does not warn of the write floor"
at a admin set write-floor 1 >/dev/null || die "set"
await a '.is_healthy and (.masters | length) == 1'
if [ -n "$(id_at masters a)" ]; then keeper=a other=b; else keeper=b other=a; fi
until_true 60 "the removed master is set aside" test -d "$work/$other/1/master.removed"
for host in a b; do at "$host" health replicated --wait 60s >/dev/null || die "$host is not replicated"; done
shut_down "$other"
write_batch "$keeper" || die "a PUT failed"
boot "$other"
ready "$other"

say "a third host brings three masters back"
CATENA_PEERS=a,b,e boot e
ready e
at a admin set replicas 3 >/dev/null || die "set"
settled a 3
has_all_objects e
only_one_cluster_was_created
