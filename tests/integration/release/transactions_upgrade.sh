#!/usr/bin/env bash
# Below feature level 9, transactions and snapshots are refused clearly and store nothing, so servers can still go back
# to the release of level 8. After the switch, both work on the objects that this release wrote.
#
#   transactions_upgrade.sh BIN COMMIT
set -uo pipefail
old=$("$(dirname "$0")/../../lib/released" "$2") || exit
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
today=$bin
reason='feature level|older software'

replace() { # DIRECTORY NAME...: restarts them one by one with the programs in that directory
    local name
    bin=$1
    for name in "${@:2}"; do
        stop "$name"
        "start_${name%-*}" "${name#*-}"
        healthy 60
    done
}
has_value() { # PROGRAMS OBJECT FILE
    "$1/catena" cat "$2" | cmp -s - "$work/$3" || complain "$2 does not have the value \"$3\" for $1/catena"
}
check_refusals() { # WHEN
    refused 1 "$reason" "$catena" txn set data/small new put "$work/large" data/added rm data/large
    refused 1 "$reason" "$catena" txn stat data/small stat data/large
    refused 1 "$reason" "$catena" snapshot create data early
    refused 3 'no such' "$catena" cat data@early/small
    refused 3 'added' "$catena" stat data/added
    # mv falls back to a copy and a delete.
    "$catena" mv catena:data/large catena:data/moved >/dev/null || complain "mv $1"
    "$catena" mv catena:data/moved catena:data/large >/dev/null || complain "mv back $1"
    has_value "$old" data/small small
    has_value "$old" data/large large
    say "refused $1"
}

bin=$old
found 1
for id in 1 2 3; do start_node "$id"; done
"$old/catena" admin init --chains 4 --replicas 3 >/dev/null || die "init"
healthy 60
"$old/catena" mb data >/dev/null || die "mb"
echo small >"$work/small"
head -c 3000000 /dev/urandom >"$work/large"
for name in small large; do "$old/catena" put "$work/$name" "data/$name" >/dev/null || die "put"; done

check_refusals "by old servers"
replace "$today" master-1 node-{1,2}
"$catena" admin set features 9 --timeout 2 >/dev/null 2>&1 && die "the level was raised although node 3 is old"
check_refusals "during the upgrade"
replace "$today" node-3
check_refusals "by new servers"
replace "$old" node-{3,2,1} master-1
"$old/catena" admin scrub --wait >/dev/null || complain "the old release finds fault with the stores"
check_refusals "after going back"

replace "$today" master-1 node-{1,2,3}
"$catena" admin set features 9 >/dev/null || die "set features"
"$catena" snapshot create data before >/dev/null || die "snapshot create"
"$catena" txn put "$work/large" data/small if exists put "$work/small" data/large >/dev/null || die "txn"
has_value "$old" data/small large
has_value "$old" data/large small

stop node-2
refused 1 '(newer|older) release' "$old/catena-node" --cluster "$cluster_uuid" --masters "$CATENA_MASTERS" \
    --id 2 --dir "$work/node-2"
start_node 2
healthy 60
"$catena" admin scrub --wait >/dev/null || complain "the refused node has changed its store"
has_value "$today" data@before/small small
has_value "$today" data@before/large large
all_alive
[ "$failures" -eq 0 ] && say "ok"
