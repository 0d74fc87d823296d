#!/usr/bin/env bash
# Two of three masters start from older copies of their directories, and elect a leader. The third keeps its state, status
# names it, and a rebuild from it does not bring a revoked key back.
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
admin() { until_true 60 "admin $*" "$catena" admin "$@"; }
start_masters() { for id in "$@"; do start_master "$id"; done; }
stop_masters() { for id in "$@"; do stop "master-$id"; done; }
# It is not ready without a lease.
launch_node() {
    "$bin/catena-node" --id 1 --dir "$work/node-1" --masters "$CATENA_MASTERS" >>"$work/node-1.log" 2>&1 </dev/null &
    pid_of["node-1"]=$!
}

found 3
start_node 1
admin init --chains 1 --replicas 1
admin key create LEAKED --grant '*:owner'
healthy
admin stop
stop node-1
stop_masters 1 2 3
for id in 1 2; do cp -a "$work/master-$id" "$work/copy-$id"; done

# Without master 2, nothing is committed that master 3 lacks.
start_masters 1 3
launch_node
until_true 60 "a bucket is created" "$catena" mb --timeout 5 photos
until_true 60 "the node has seen the newer state" "$catena" put --timeout 5 photos/key "$0"
admin key revoke LEAKED
admin key create FRESH --grant '*:owner'
stop_masters 1 3
stop node-1

say "before a node has reported"
for id in 1 2; do
    rm -r "$work/master-$id"
    mv "$work/copy-$id" "$work/master-$id"
done
start_masters 1 2
until_true 60 "the old masters have a leader" status_is 'any(.masters[]; .is_leader)'
"$catena" status >"$work/out" 2>&1
grep -q 'admin start' "$work/out" && complain "status advises to end the stop of the copy: $(cat "$work/out")"
admin set delete-after 500
start_masters 3
until_true 60 "status names master 3" status_is '.alarms | test("^Master 3 at .* has committed changes")'
grep -q 'level=warning.*event=leader_not_followed' "$work/master-3.log" || complain "master 3 logs no warning"

say "after a node has shown the rollback"
launch_node
until_true 60 "the alarm names master 3" status_is '.alarms | test("ROLLED BACK.*Master 3 at .* newer state.* on master 3")'
"$catena" status >"$work/out" 2>&1
grep -q '^health *NOT SERVING: the masters were rolled back' "$work/out" || complain "the verdict is wrong: $(cat "$work/out")"
all_alive

say "rebuilt from master 3"
stop_masters 1 2 3
start_master 3 --rebuild
admin restore-confirm
"$catena" admin key list >"$work/out" || die "key list"
grep -q FRESH "$work/out" || complain "the new key is lost"
grep -q LEAKED "$work/out" && complain "the revoked key is back"
all_alive
