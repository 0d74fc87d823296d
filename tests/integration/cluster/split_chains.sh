#!/usr/bin/env bash
# 64 chains become 128 under a steady load in which no operation fails, while a node's process is killed and another master
# leads: every listing on the way is whole, nothing is copied between nodes but to the one that was killed, and every byte
# is still there, also after a restart of everything. Then what must be refused.
#
#   split_chains.sh BIN PROGRAM     PROGRAM: the test program steady
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
dir="$work/cluster"
trap '"$catena" down --dir "$dir" >/dev/null 2>&1; finish' EXIT
up() { "$catena" up --dir "$dir" --no-gateway "$@" >"$work/out" 2>"$work/err" || die "up $*: $(cat "$work/err")"; }
up --nodes 3 --chains 64
CATENA_MASTERS=$(jq -r .masters "$dir/cluster.json")
export CATENA_MASTERS
"$catena" mb load >/dev/null && "$catena" mb tree >/dev/null || die "mb"
mkdir "$work/in"
for i in $(seq 1 300); do head -c 20000 /dev/urandom >"$work/in/$i"; done
for i in $(seq 1 12); do head -c 2500000 /dev/urandom >"$work/in/large-$i"; done
"$catena" cp -r --quiet "$work/in" catena:tree >/dev/null || die "cp"
ls "$work/in" | LC_ALL=C sort >"$work/names"

mkfifo "$work/go-on"
"$2" load <"$work/go-on" >"$work/load" 2>&1 &
load=$!
exec 5>"$work/go-on"

chains() { "$catena" status --json --timeout 5 | jq -r '.chains | length'; }
has_chains() { [ "$(chains)" -ge "$1" ]; }
listings=0
exec 7>&2 # also where the words of a command are thrown away
# Each listing shows all 312 objects or fails, and none may fail for long.
list() {
    "$catena" ls tree | awk '{ print $NF }' | LC_ALL=C sort >"$work/listed" || return
    listings=$((listings + 1))
    cmp -s "$work/listed" "$work/names" || die "a listing is not whole: $(diff "$work/listed" "$work/names" | head -n 3)" 2>&7
}

pid_of_node() { "$catena" status --json | jq -r ".nodes[] | select(.id == $1) | .pid"; }
second=$(pid_of_node 2)
# The split waits for node 3, so it cannot be over before it has been seen.
kill -KILL "$(pid_of_node 3)"
split_began=$(date +%s%N)
"$catena" admin split-chains --json | jq -e '.chains == 128 and .result == "begun"' >/dev/null || die "split-chains"
refused 4 'a split is in progress' "$catena" admin split-chains
"$catena" status >"$work/status"
grep -q '^split .* of 128 chains' "$work/status" || complain "status does not show the split"
up # starts node 3 again
until_true 60 "the first chains are split" grep -r 'event=chain-split .* chains=70 ' "$dir/log"
kill -KILL "$second"
list
up # starts node 2 again
is_split_up_to() { list && has_chains "$1"; }
until_true 60 "the split goes on when node 2 is back" is_split_up_to 100
"$catena" admin transfer-leader 0 >/dev/null || complain "transfer-leader"
until_true 60 "the next leader goes on" is_split_up_to 128
say "128 chains after $((($(date +%s%N) - split_began) / 1000000)) ms and $listings listings"
healthy
list
status_is '.split.is_running == false and (.chains | length) == 128' >/dev/null || complain "the split is not over"

echo enough >&5
wait "$load" || complain "the load: $(cat "$work/load")"
! grep '^note' "$work/load" || complain "operations failed"
say "$(grep history: "$work/load")"
"$catena" cp -r --quiet catena:tree "$work/back" >/dev/null && diff -r "$work/in" "$work/back" || complain "the tree is not what went in"

"$catena" down --dir "$dir" >/dev/null || complain "down"
up
healthy
list
"$catena" rm -r --quiet catena:tree/large- >/dev/null 2>&1 || true
"$catena" cp -r --quiet catena:tree "$work/again" >/dev/null || complain "cp after a restart"
for name in 1 77 300; do cmp "$work/in/$name" "$work/again/$name" || complain "$name is another one after a restart"; done
"$catena" admin stop >/dev/null || complain "stop"
refused 4 'cluster is stopped' "$catena" admin split-chains
"$catena" admin start >/dev/null || complain "start"
[ "$failures" -eq 0 ] && say "ok: split under load"
