#!/usr/bin/env bash
# A cluster of the release before is upgraded one process at a time, goes back, is upgraded again and switched to the newest
# feature level: under a steady load in which no operation fails and nothing is violated.
#
#   released_cluster.sh BIN PROGRAM COMMIT     PROGRAM: the test program steady; COMMIT: the release, of tests/releases.txt
set -uo pipefail
old=$("$(dirname "$0")/../../lib/released" "$3") || exit
level=$(awk -v commit="$3" '$2 == commit { print $1 }' "$(dirname "$0")/../../releases.txt")
. "$(dirname "$0")/../lib/daemons.sh"
today=$bin

bin=$old
found 3
for id in 1 2 3; do start_node "$id"; done
"$old/catena" admin init --chains 4 --replicas 3 >/dev/null || die "init"
healthy
"$old/catena" mb load >/dev/null || die "mb"

mkfifo "$work/go-on"
"$2" load <"$work/go-on" >"$work/load" 2>&1 &
load=$!
exec 5>"$work/go-on"
operations() { grep -c operations "$work/load"; } # hundreds
has_done() { [ "$(operations)" -ge "$1" ] || ! kill -0 "$load"; }
loaded() { # so far every operation has succeeded, and some more do
    until_true 60 "the load goes on" has_done $(($(operations) + 2))
    kill -0 "$load" 2>/dev/null && ! grep -q '^note' "$work/load" || die "$1: $(cat "$work/load")"
}
replace() { # DIRECTORY NAME...: by that release's, one after the other, each when all is well again
    local name
    bin=$1
    shift
    for name in "$@"; do
        stop "$name"
        "start_${name%-*}" "${name#*-}"
        healthy
        loaded "after $name was replaced"
    done
}
loaded "at first"
replace "$today" master-{1,2,3} node-{1,2,3}
status_is ".features == $level" >/dev/null || complain "the level has risen by itself"
say "upgraded"
replace "$old" node-{3,2,1} master-{3,2,1}
"$today/catena" version --json | jq -e ".processes | length == 6 and all(.error == null and .features == $level)" >/dev/null ||
    complain "version does not know the older release: $("$today/catena" version 2>&1)"
say "gone back"
replace "$today" master-{1,2,3} node-{1,2,3}
newest=$("$today/catena-master" --help | sed -n '/--features-max/,/(default/s/.*(default \([0-9]*\))/\1/p')
"$today/catena" admin set features "$newest" >/dev/null || die "set features"
loaded "after the switch"
say "upgraded again, and switched on"

if [ "$level" -lt "$newest" ]; then
    until_true 30 "the store of node 2 is upgraded" grep store_upgraded "$work/node-2.log"
    stop node-2
    old_node=("$old/catena-node" --cluster "$cluster_uuid" --masters "$CATENA_MASTERS")
    refusal='newer release' # by the store
    [ "$level" -lt 7 ] || refusal='older release' # by the masters: stores have the format of level 7
    refused 1 "$refusal" "${old_node[@]}" --id 2 --dir "$work/node-2"
    [ "$level" -lt 4 ] || refused 1 'older release' "${old_node[@]}" --id 4 --dir "$work/node-4" # by the masters
    start_node 2
    healthy
    loaded "after an older node was refused"
fi

"$today/catena" admin split-chains --wait >/dev/null || complain "split-chains"
# Splits came with level 3: who does not know them would show half of the objects.
[ "$level" -ge 3 ] || refused 6 'start one of the newer release' "$old/catena" ls load --timeout 2
loaded "after chains were split"
echo enough >&5
wait "$load" || complain "the load: $(cat "$work/load")"
say "$(grep history: "$work/load")"
all_alive
[ "$failures" -eq 0 ] && say "ok: upgraded and gone back under load"
