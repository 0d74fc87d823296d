#!/usr/bin/env bash
# Bytes rot: of a large value on a middle member, then of a table file on a tail. A scrub finds them, the copy is taken
# out and replaced without an operator, and every object reads right. So it is when a node returns with a rotten table.
#
#   scrub.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
found 1
nodes() { for id in 1 2 3; do "$@" "$id"; done; }
start_small() { start_node "$1" --cache 1MiB; } # what is in the cache is not read from the disk
nodes start_small
"$catena" admin init --chains 2 --replicas 3 >/dev/null || die "init"
healthy
"$catena" mb rot >/dev/null || die "mb"
mkdir "$work/in"
for i in $(seq 1 300); do { echo "small-$i-" && head -c 12000 /dev/urandom; } >"$work/in/small-$i"; done
for i in $(seq 1 12); do { echo "large-$i-" && head -c 1500000 /dev/urandom; } >"$work/in/large-$i"; done
"$catena" cp -r --quiet "$work/in" catena:rot/in >/dev/null || die "cp"
for i in 1 2 3 4 5; do # an append brings the bytes of a small object into its record, and so into a table
    echo more | tee -a "$work/in/small-$i" | "$catena" append - "rot/in/small-$i" >/dev/null || die "append"
done
same() {
    rm -rf "$work/out"
    "$catena" cp -r --quiet catena:rot/in "$work/out" >/dev/null && diff -r "$work/in" "$work/out" >/dev/null ||
        complain "$1: the objects are not what went in"
}
node_of() { # OBJECT ROLE
    "$catena" locate "rot/in/$1" --json | jq ".members[] | select(.role == \"$2\").node"
}
rot() { # NODE OBJECT SUFFIX: wherever a file of that kind has the object's first bytes
    local file offset
    grep -robUaF --include="*.$3" -- "$2-" "$work/node-$1/store" >"$work/hits"
    [ -s "$work/hits" ] || die "no $3 file of node $1 has $2"
    while IFS=: read -r file offset _; do
        printf 'XX' | dd of="$file" bs=1 seek="$((offset + 100))" conv=notrunc status=none
    done <"$work/hits"
}
scrub() { # STATUS ARGUMENT...
    local wanted=$1 status=0
    shift
    timeout 60 "$catena" admin scrub "$@" --wait --json >"$work/scrub.json" 2>"$work/scrub.err" || status=$?
    [ "$status" -eq "$wanted" ] ||
        complain "scrub $*: status $status instead of $wanted: $(head -c 600 "$work/scrub.err" "$work/scrub.json")"
}
repaired() { # WHAT NODE: the scrub says so, and all members are there again
    scrub 9 "$2"
    jq -e ".scrubs[] | select(.node == $2) | .damaged == 0 and any(.damages[]; .repair == \"repaired\")" \
        "$work/scrub.json" >/dev/null || complain "$1: not told as repaired: $(cat "$work/scrub.json")"
    healthy
    same "$1"
    say "$1: found and repaired"
}

scrub 0
healthy
say "nothing is wrong at first"
node=$(node_of large-3 middle)
rot "$node" large-3 seg
repaired "a large value of the middle" "$node"

for id in 1 2 3; do stop "node-$id"; done # what they have goes to table files
nodes start_small
healthy
node=$(node_of small-9 middle)
rot "$node" small-9 seg
repaired "a small value of the middle" "$node"
node=$(node_of small-1 tail)
for i in 1 2 3 4 5; do rot "$node" "small-$i" sst; done
repaired "a table file of the tail" "$node"
# The running node rewrites the file if it has the blocks in its cache.
grep -qE 'store_written_anew|scrub_file_rewritten' "$work/node-$node.log" || complain "the table was not replaced"

node=$(node_of small-2 head)
stop "node-$node"
for i in 1 2 3 4 5; do rot "$node" "small-$i" sst; done
written_anew() { grep -c store_written_anew "$work/node-$1.log"; }
before=$(written_anew "$node")
start_small "$node"
healthy
"$catena" admin scrub "$node" >/dev/null # a catch-up reads only what the node missed
is_written_anew() { [ "$(written_anew "$node")" -gt "$before" ]; }
until_true 60 "the table of a node that returns is replaced" is_written_anew
healthy
same "a table file of a node that returns"
say "a table file of a node that returns: replaced"

scrub 0
all_alive
[ "$failures" -eq 0 ] && say "ok: scrub"
