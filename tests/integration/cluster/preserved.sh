#!/usr/bin/env bash
# A preserved copy (R62) of a node whose values are in another directory, after one command has restarted 64 chains.
# The node is killed while it makes the copy. Salvage reads the folder, and the scrub finds damage in it.
#
#   preserved.sh BIN NO_LINKS     NO_LINKS: the library of no_links.c
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
# shellcheck source=tests/integration/lib/restarts.sh
. "$(dirname "$0")/../lib/restarts.sh"

values=$work/values
mkdir "$values"
mount -t tmpfs -o size=256m catena-test "$values" 2>/dev/null && mounts+=("$values")
[ "${#mounts[@]}" = 1 ] || skip_part "values on another file system: mounting a tmpfs needs root"
start_first() { start_node 1 --values-dir "$values" --admin-listen 127.0.0.1:0; }
pins_large() { page node-1 /metrics | awk '$1 == "catena_node_preserved_bytes" && $2 > 2500000 { ok = 1 } END { exit !ok }'; }
salvages() { # NAME DIR...: the lost writes come out, whatever salvage says of the rest
    "$catena" salvage "${@:2}" --to "$work/$1" >"$work/$1.log" 2>&1
    [ -n "$(find "$work/$1" -type f -size 2500000c -exec cmp -s {} "$work/data/large" \; -print)" ] ||
        complain "salvage of $1: $(cat "$work/$1.log")"
}

found 1
start_first
start_node 2
must "$catena" admin init --chains 64 --replicas 2
healthy
lose_writes data 200

say "node 1 is killed while it makes the copy"
CATENA_TEST_LINK_KILLS=1 LD_PRELOAD=$2 timeout 60 "$bin/catena-node" --id 1 --dir "$work/node-1" \
    --masters "$CATENA_MASTERS" --values-dir "$values" >>"$work/node-1.log" 2>&1
same "its status" $? 137
[ -d "$(echo "$work"/node-1/preserved/*.part)" ] || complain "it was not killed halfway"
start_first
until_true 60 "that node 1 is back in its chains" all_have 2
until_true 60 "that the copies are counted" copies_are 'all(.state == "set-aside") and ([.[].objects] | add) == 201'
folder=$(folders)
same "folders" "$(wc -l <<<"$folder")" 1
same "directories of values" "$(find "$values/values/preserved" -mindepth 1 -maxdepth 1 | wc -l)" 1
until_true 60 "that the metric shows what the copy pins" pins_large

say "salvage reads the folder, alone and in the node's directory"
salvages alone "$folder"
stop node-1
refused 6 'node 1 cannot be asked' "$catena" admin recover --timeout 3s
salvages inside "$work/node-1"
cp -a "$folder" "$work/moved"
salvages elsewhere "$work/moved" "$values"

say "the scrub finds damage in it"
start_first
until_true 60 "that node 1 is back in its chains" all_have 2
must "$catena" admin scrub 1 --wait
flip_large data "$folder/store/values"
refused 8 'not repaired' "$catena" admin scrub 1 --wait
grep -q 'set-aside copy in preserved/.* 1 chunks cannot be read' "$work/stdout" || complain "scrub: $(cat "$work/stdout")"
flip_large data "$folder/store/values"
mv "$folder/store/CURRENT" "$folder/store/"MANIFEST-* "$work"
refused 8 'not repaired' "$catena" admin scrub 1 --wait
grep -q 'set-aside copy in preserved/.*MANIFEST is missing' "$work/stdout" || complain "scrub: $(cat "$work/stdout")"
mv "$work/CURRENT" "$work/"MANIFEST-* "$folder/store"

recover_and_discard data
same "what is left with the values" "$(ls -A "$values/values/preserved")" ""

say "of the values that two restarts lose, the later one becomes current"
lose_value() { # NODE OTHER VALUE: only NODE gets it, and the chains are restarted from OTHER
    stop "node-$2"
    until_true 60 "that node $1 serves alone" all_have 1
    echo "$3" | "$catena" put -q - data/twice || die "put"
    stop "node-$1"
    start_either "$2"
    until_true 60 "a restart from node $2" "$catena" admin chain-restart-from all "$2" --yes
    start_either "$1"
    until_true 60 "that node $1 is back in its chains" all_have 2
}
start_either() { if [ "$1" = 1 ]; then start_first; else start_node 2; fi; }
lose_value 1 2 earlier
lose_value 2 1 later
until_true 60 "that the copies are counted" copies_are '([.[].node] | unique) == [1, 2] and all(.state == "set-aside")'
must "$catena" admin recover
same "the current value" "$("$catena" cat data-recovered/twice)" later
all_alive
