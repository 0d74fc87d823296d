#!/usr/bin/env bash
# Node 1 sets an object aside whose value the restarted chain still has. A second restart loses that value too, so
# `recover` must not take it for deleted (R62).
#
#   rescue_twice.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

must() { "$@" >"$work/stdout" || die "$*"; }
put() { echo "$2" | "$catena" put -q - "$1" || die "put $1"; }
restart_from() { until_true 60 "a restart from node $1" "$catena" admin chain-restart-from 0 "$1" --yes; }
is_set_aside() { "$catena" admin set-aside --json | jq -e '[.copies[] | [.node, .state]] == [[1, "set-aside"]]'; }

found 1
for id in 1 2 3; do start_node "$id"; done
until_true 20 "three nodes are there" status_is '[.nodes[] | select(.state == "alive")] | length == 3'
must "$catena" admin init --chains 1
healthy
must "$catena" mb --object-lock vault
put vault/first kept

say "node 3 misses the object, and node 2 a change of its record"
stop node-3
put vault/ledger precious
stop node-2
must "$catena" hold vault/ledger on
must "$catena" hold vault/ledger off
kill_9 node-1
start_node 2
restart_from 2

say "node 1 sets the object aside, and does not rejoin"
must "$catena" admin set replace-after 0
for id in 4 5; do start_node "$id"; done
until_true 60 "the chain has three replicas" status_is '[.chains[0].members[] | select(.role != "joiner")] | length == 3'
must "$catena" admin node-drain 1
start_node 1
until_true 60 "the object is set aside" is_set_aside

say "the replicas are lost for good"
for id in 2 4 5; do kill_9 "node-$id"; done
start_node 3
restart_from 3
refused 3 . "$catena" cat vault/ledger
must "$catena" admin recover
[ "$("$catena" cat vault-recovered/ledger)" = precious ] || complain "not recovered: $(cat "$work/stdout")"
all_alive
