#!/usr/bin/env bash
# After a power cut, only one of three masters starts: status gives its verdict without waiting for its timeout.
#
#   no_quorum.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
found 3
start_node 1
"$catena" admin init --chains 1 --replicas 1 >/dev/null || die "init"
healthy
"$catena" mb data >/dev/null || die "mb"
"$catena" put /dev/null data/empty >/dev/null || die "put"
for name in node-1 master-1 master-2 master-3; do kill_9 "$name"; done
start_master 1

# verdict STATUS OPTION...
verdict() {
    timeout 60 "$catena" status --timeout 10m "${@:2}" >"$work/out" 2>&1
    [ $? -eq "$1" ] || complain "status ${*:2} does not exit with $1: $(<"$work/out")"
}
verdict 9 --check
for words in 'NOT SERVING: the masters have no leader' 'restore them from a backup' "master 3 at ${address_of[master-3]}"; do
    grep -qF "$words" "$work/out" || complain "status does not say \"$words\": $(<"$work/out")"
done
verdict 6 --json
jq -e '(.is_healthy | not) and .degraded.masters_unreachable == 2 and (.causes[0].advice | test("restore"))' "$work/out" >/dev/null ||
    complain "the JSON has no verdict: $(<"$work/out")"
refused 6 'no quorum' "$catena" ls --timeout 1

start_master 2
start_master 3
start_node 1
healthy
"$catena" stat data/empty >/dev/null || complain "the object is gone"
