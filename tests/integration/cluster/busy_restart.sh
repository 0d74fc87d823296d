#!/usr/bin/env bash
# Four nodes are restarted one after the other on a machine whose processors are kept busy by other programs, while clients
# write: nobody is taken for dead who lives, and no chain ever has fewer than two members.
#
#   busy_restart.sh BIN [MIB]       MIB: of data, before
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
mib=${2:-256}

found 3
for id in 1 2 3 4; do start_node "$id"; done
"$catena" admin init --chains 24 --replicas 3 >/dev/null || die "init"
healthy
"$catena" mb busy >/dev/null || die "mb"
mkdir "$work/in"
for i in $(seq "$mib"); do head -c 1048576 /dev/urandom >"$work/in/$i"; done
"$catena" cp -r --quiet "$work/in" catena:busy/in >/dev/null || die "cp"

for _ in $(seq $(($(nproc) * 2))); do (while :; do :; done) & done
load() { # small puts, as long as $work/load is there; says how many were made, and how many failed
    local done=0 failed=0
    while [ -e "$work/load" ]; do
        if echo "$done" | "$catena" put - "busy/small/$done" >/dev/null 2>&1; then done=$((done + 1)); else failed=$((failed + 1)); fi
    done
    echo "$done $failed" >"$work/loaded"
}
touch "$work/load"
load &
loading=$!

for id in 1 2 3 4; do
    stop "node-$id"
    start_node "$id"
    healthy 120
    say "node $id is back, and every chain has three members"
done
rm "$work/load"
wait "$loading"
read -r done failed <"$work/loaded"
[ "$failed" -eq 0 ] || complain "$failed of $((done + failed)) puts failed"

# What the leading masters decided. Each process that was stopped died once; any other death was none.
logs=("$work"/master-*.log)
cat "${logs[@]}" | grep -o 'node-down node=[0-9]* incarnation=[0-9]*' >"$work/deaths"
"$catena" status --json | jq -r '.nodes[] | "node-down node=\(.id) incarnation=\(.incarnation)"' >"$work/living"
false_deaths=$({ sort "$work/deaths" | uniq -d; grep -Fxf "$work/living" "$work/deaths"; } | wc -l)
say "$done puts; $(wc -l <"$work/deaths") deaths, $false_deaths false ones"
[ "$false_deaths" -eq 0 ] || complain "living nodes were taken for dead: $(cat "${logs[@]}" | grep 'node-down')"
[ "$(wc -l <"$work/deaths")" -ge 4 ] || complain "the masters' logs do not tell of four deaths: is it another word now?"
cat "${logs[@]}" | grep 'chain-active .* members=2\b' >/dev/null || complain "nor of chains with two members"
cat "${logs[@]}" | grep 'chain-active .* members=1\b' >/dev/null && complain "a chain had a single member"
rm -rf "$work/out"
"$catena" cp -r --quiet catena:busy/in "$work/out" >/dev/null && diff -r "$work/in" "$work/out" >/dev/null ||
    complain "the files are not what they were"
all_alive
[ "$failures" -eq 0 ] && say "ok: restarted on a busy machine"
