#!/usr/bin/env bash
# Three hosts with two nodes each and no --zone: every chain is on three hosts (R71). Maintenance, weights and drains
# take a host, and restored masters know hosts and weights.
#
#   host_placement.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

expect() { until_true 60 "$1" status_is "$2"; }
admin() { "$catena" admin "$@" >/dev/null || die "admin $*"; }
# on_hosts N: each chain has three replicas on that many hosts. Nodes 1 and 2 are the first host, and so on.
on_hosts() { status_is "all(.chains[].members; length == 3 and (map((.node + 1) / 2 | floor) | unique | length) == $1)"; }

found 1 --settle 500ms
for id in 1 2 3 4; do start_node "$id" --listen "127.0.0.$(((id + 1) / 2 + 1)):0"; done
for id in 5 6; do start_node "$id" --host third; done
expect "all nodes report their disks" '[.nodes[] | select(.space_total > 0)] | length == 6'
admin init --chains 12 --replicas 3
on_hosts 3 >/dev/null || complain "the first placement shares hosts"
healthy 60
expect "status knows the hosts" '.features >= 8 and .hosts == 3 and .usable_bytes > 0 and all(.chains[]; .exposure == "none")'
"$catena" status >"$work/status"
grep -q 'outgrown its 12 chains' "$work/status" || complain "no advice to split"

say "bad input"
refused 2 'nowhere is not a valid node id or host' "$catena" admin maintenance nowhere 1h
refused 2 'use node-drain' "$catena" admin node-weight 1 0
refused 3 'no node 9' "$catena" admin node-weight 9 50
refused 2 'host.*blank' "$bin/catena-node" --id 9 --dir "$work/x" --masters "$CATENA_MASTERS" --host 'a b'
refused 2 'neither auto nor' "$bin/catena-node" --id 9 --dir "$work/x" --masters "$CATENA_MASTERS" --weight 0

say "maintenance and weights"
TZ=XYZ-2 refused 0 'of 127.0.0.3 lasts until ..:.. XYZ' "$catena" admin maintenance 127.0.0.3 1h
[ "$(<"$work/stdout")" = "done" ] || complain "maintenance prints $(<"$work/stdout")"
expect "the host is in maintenance" '[.nodes[] | select(.maintenance_ms > 0).id] == [3, 4]'
admin maintenance host:127.0.0.3 0
admin node-weight 1 300
expect "node 1 has three quarters of its host's share" '[.chains[].members[] | select(.node == 1)] | length == 9'
until_true 60 "the moves are done" on_hosts 3

say "restore"
admin backup "$work/backup"
kill_9 master-1
start master-1 "$work/restored" "$bin/catena-master" --id 1 --dir "$work/restored" --settle 500ms \
    --listen "$CATENA_MASTERS" --restore "$work/backup"
expect "hosts and weights are back" '.hosts == 3 and .nodes[0].weight == 300 and .nodes[5].host == "third"'
admin node-weight 1 default
expect "the override is gone" '.nodes[0].weight == 100 and all(.nodes[]; .state == "alive")'

say "drain"
refused 0 'warning: .*2 host.s. for 3 replicas' "$catena" admin node-drain third --dry-run
[ -z "$(admin node-drain 5 2>&1)" ] || complain "a warning, although the host keeps a node"
refused 0 'warning: .*2 host' "$catena" admin node-drain 6 --dry-run
refused 0 'warning: .*2 host' "$catena" admin node-drain third --wait
until_true 60 "every chain is on both remaining hosts" on_hosts 2
refused 2 'without host 127.0.0.2, 2 node' "$catena" admin node-drain 127.0.0.2
expect "the refusal has drained nothing" '[.nodes[] | select(.is_draining).id] == [5, 6]'
admin node-undrain third
until_true 60 "every chain is on three hosts again" on_hosts 3
all_alive
