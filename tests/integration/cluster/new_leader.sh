#!/usr/bin/env bash
# A new leader reports good health only on the nodes' reports, and a change of leader alone raises no alarm (R162).
#
#   new_leader.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

# A new leader declares no node dead within a lease, so only the missing reports can make the cluster unhealthy.
options=(--lease 10m --admin-listen 127.0.0.1:0)
found 3 "${options[@]}"
start_node 1
"$catena" admin init --chains 1 --replicas 1 >/dev/null || die "init"
healthy

say "the leader changes"
for id in 1 2 3 1 2 3; do
    until_true 30 "master $id takes over" "$catena" admin transfer-leader "$id"
    "$catena" status --check >"$work/status" || complain "a false alarm: $(cat "$work/status")"
done

say "the masters start while the node is silent"
read -r worker _ <"/proc/${pid_of[node-1]}/task/${pid_of[node-1]}/children"
kill -STOP "$worker"
for id in 1 2 3; do kill_9 "master-$id"; done
for id in 1 2 3; do start_master "$id" "${options[@]}"; done
until_true 30 "the node is suspect" status_is '.nodes[0].state == "suspect"'
status_is '(.is_healthy | not) and .degraded.chains_down == 1 and (.alarms | test("node 1: no report"))' >/dev/null ||
    complain "status vouches for a node that does not run"
has_metric() { for id in 1 2 3; do page "master-$id" /metrics; done | grep -xF -- "$1"; }
until_true 30 "the metrics show the chain as down" has_metric 'catena_cluster_chains{state="down"} 1'

kill -CONT "$worker"
healthy
until_true 30 "the metrics show the chain as whole" has_metric 'catena_cluster_chains{state="whole"} 1'
all_alive
