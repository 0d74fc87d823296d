#!/usr/bin/env bash
# Very many versions of one key are listed and removed about as fast as the same number of keys.
#
#   versions_million.sh BIN [COUNT]
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
. "$(dirname "$0")/../lib/commands.sh"
count=${2:-1000000}
found 1
start_node 1
ok admin init --chains 1 --replicas 1
healthy
ok mb keys
ok mb deep
until_true 60 "versioning is on" "$catena" versioning deep on

load() { "$bin/catena-bench" --only put --size 16 --inflight 256 "$@" >"$work/load" 2>&1 || die "catena-bench: $(<"$work/load")"; }
load --bucket keys --keys "$count" --once --seconds 600
until [ "$("$catena" du --json deep | jq '[.. | .bytes? // empty][0]')" -ge $((count * 16)) ]; do
    load --bucket deep --keys 1 --seconds 2
done

# The node's processor time is judged: it depends least on what else the machine does.
worker=$(<"/proc/${pid_of[node-1]}/task/${pid_of[node-1]}/children")
node_ms() { awk -v hz="$(getconf CLK_TCK)" '{ print int(($14 + $15) * 1000 / hz) }' "/proc/${worker% }/stat"; }
declare -A cost
measure() { # NAME ARGUMENT...: sets cost[NAME], in nanoseconds for each item
    local node=$(node_ms) wall=$(date +%s%3N)
    ok "${@:2}"
    node=$(($(node_ms) - node)) wall=$(($(date +%s%3N) - wall))
    [ "$2" != ls ] || items=$(wc -l <"$work/stdout")
    cost[$1]=$((node * 1000000 / items))
    say "catena ${*:2}: $items in $wall ms, the node's processor $node ms"
}
measure ls-keys ls -rl keys
measure rm-keys rm -r keys
measure ls-deep ls -r --versions deep
[ "$items" -ge "$count" ] && cut -c -32 "$work/stdout" | LC_ALL=C sort -cru || complain "versions are not listed once and in order"
measure rm-deep rm -r --versions deep
gives '' ls -r --versions deep
for what in ls rm; do
    [ "${cost[$what-deep]}" -le $((4 * ${cost[$what-keys]})) ] || complain "$what of versions costs more than four times that of keys"
done
all_alive
[ "$failures" -eq 0 ] && say "ok"
