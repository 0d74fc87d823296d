#!/usr/bin/env bash
# A bucket keeps versions: clients put and delete one key while nodes die; every version that was acknowledged is there once,
# in one order, and none after its removal. Then by hand what a user does with versions.
#
#   versions.sh BIN [many]     many: 32 writers, and each node dies
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
found 1
for id in 1 2 3; do start_node "$id"; done
"$catena" admin init --chains 2 --replicas 3 >/dev/null || die "init"
healthy
"$catena" mb keep >/dev/null || die "mb"

say "an object of before, and what users do"
echo old | "$catena" put - keep/a >/dev/null || die "put"
[ "$("$catena" versioning keep)" = "keep: versioning is off" ] || complain "a bucket begins with versions"
refused 2 'not turned off again' "$catena" versioning keep off
"$catena" versioning keep on >/dev/null || die "versioning on"
ids() { "$catena" ls -r --versions --json "keep/$1" | jq -r "[.items[] | select(${2:-true})] | .[].id"; }
echo new | "$catena" put - keep/a >/dev/null || complain "put"
"$catena" rm keep/a >/dev/null || complain "rm"
refused 3 'no such key' "$catena" get keep/a -
[ "$("$catena" get --version null keep/a -)" = old ] || complain "the object of before is not the null version"
second=$(ids a '.is_marker | not' | head -n 1)
[ "$("$catena" get --version "$second" keep/a -)" = new ] || complain "the second version is not what was put"
refused 3 'no such key' "$catena" get --version 00000000000000010000000000000fff keep/a -
refused 2 'not a version id' "$catena" get --version 17 keep/a -
"$catena" restore keep/a null >/dev/null || complain "restore"
[ "$("$catena" get keep/a -)" = old ] || complain "the restored object is not the old one"
refused 4 'not empty' "$catena" rb keep
before=$(ids '')
refused 4 'nothing of bucket keep was removed' "$catena" rb --force keep
"$catena" rm -r keep/typo >/dev/null || complain "rm -r of nothing"
[ "$(ids '')" = "$before" ] || complain "rb --force, or rm -r of nothing, has written delete markers"
"$catena" rm --version "$(ids a .is_newest)" keep/a >/dev/null || complain "rm --version"
refused 3 'no such key' "$catena" get keep/a -
"$catena" rm --version "$(ids a .is_newest)" keep/a >/dev/null || complain "rm --version of the marker"
[ "$("$catena" get keep/a -)" = new ] || complain "without its marker the object is not back"

writers_count=6 nodes=1 some=20
[ "${2:-}" != many ] || { writers_count=32 nodes="1 2 3" some=200; }
say "$writers_count writers and deleters on one key, while nodes die"
write() { # WRITER: notes each id that was acknowledged
    local i=0 reply
    until [ -e "$work/enough" ]; do
        i=$((i + 1))
        if [ $((i % 7)) -eq 0 ]; then
            "$catena" rm --quiet keep/hot >/dev/null 2>&1 # outcome unknown: it may be there
        else
            # Starting jq for each put would cost more than the put.
            reply=$("$catena" put --json - keep/hot <<<"$1.$i" 2>/dev/null)
            [[ ! $reply =~ \"id\":\ *\"([^\"]+)\" ]] || echo "${BASH_REMATCH[1]} $1.$i"
        fi
    done >"$work/acknowledged.$1"
}
for writer in $(seq $writers_count); do write "$writer" & done
writers=$(jobs -p | tail -n "$writers_count")
for node in $nodes; do
    sum() { cat "$work"/acknowledged.* | wc -l; }
    before=$(sum)
    more() { [ "$(sum)" -ge $((before + some)) ]; }
    until_true 60 "versions are written before node $node dies" more
    kill_9 "node-$node"
    before=$(sum)
    until_true 60 "versions are written without node $node" more
    start_node "$node"
done
touch "$work/enough"
# shellcheck disable=SC2086 # a list
wait $writers
healthy 90
sort -r "$work"/acknowledged.* >"$work/wanted"
"$catena" ls -r --versions --json keep/hot >"$work/listed.json" || die "ls --versions"
jq -r '.items[].id' "$work/listed.json" >"$work/listed"
[ "$(sort -ru "$work/listed" | cmp - "$work/listed" 2>&1)" = "" ] || complain "versions are not listed once and in their order"
sort "$work/listed" >"$work/listed.sorted"
missing=$(cut -d ' ' -f 1 "$work/wanted" | sort | comm -23 - "$work/listed.sorted" | wc -l)
[ "$missing" -eq 0 ] || complain "$missing acknowledged versions are missing"
shuf -n 20 "$work/wanted" >"$work/some"
while read -r id value; do
    [ "$("$catena" get --version "$id" keep/hot -)" = "$value" ] || complain "version $id is not $value"
done <"$work/some"
say "$(wc -l <"$work/wanted") versions were acknowledged, $(wc -l <"$work/listed") are there"

"$catena" rm --versions keep/hot >/dev/null || complain "rm --versions"
[ "$(ids hot | wc -l)" -eq 0 ] || complain "removed versions are there"
"$catena" rm -r --versions keep >/dev/null || complain "rm -r --versions"
"$catena" rb keep >/dev/null || complain "rb"
all_alive
[ "$failures" -eq 0 ] && say "ok"
