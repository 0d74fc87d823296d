#!/usr/bin/env bash
# A store that does not open is recovered by its node.
#   alone  the only replica: without an operator where nothing is lost, and after one command where writes may be
#   three  all three replicas are damaged, in different files, and heal without an operator
#
#   recovery.sh BIN alone|three
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
case $2 in alone) ids=(1) ;; *) ids=(1 2 3) ;; esac

start_all() { for id in "${ids[@]}"; do start_node "$id"; done; }
stop_all() { for id in "${ids[@]}"; do stop "node-$id"; done; }
put() { # NAME BYTES
    head -c "$2" /dev/urandom >"$work/in/$1"
    "$catena" put --quiet "$work/in/$1" "data/in/$1" >/dev/null || die "put $1"
}
is_same() {
    rm -rf "$work/out"
    "$catena" cp -r --quiet catena:data/in "$work/out" && diff -r "$work/in" "$work/out"
}
heals() { # WHAT
    start_all
    healthy
    is_same >/dev/null || die "$1: the objects are not what went in"
    put "after-$RANDOM" 100
    say "$1"
}
tables_of() { grep -laF "name$2" "$work/node-$1"/store/*.sst; } # NODE FAMILY: the oldest first
lose() { tables_of "$1" "$2" | "$3" -n 1 | xargs rm; }          # NODE FAMILY head|tail
flip() { printf '\377\377' | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }
offered() { "$catena" status | grep -o 'admin chain-restart-from all 1 --yes'; }
needs_command() { # WHAT
    start_all
    until_true 30 "status offers the command" offered
    ! "$catena" get --timeout 1 data/in/small-1 "$work/got" 2>/dev/null || complain "$1: served before the command"
    grep -q 'admin damaged.*lose nothing.*chain-restart-from' <<<"$("$catena" status)" ||
        complain "$1: status does not begin with what is at stake"
    "$catena" admin damaged >"$work/damaged" 2>&1
    [ $? = 8 ] || complain "$1: admin damaged does not exit with 8"
    [ "$(grep -cE '^WAITING +chain [01] +nodes 1 |2 of 2 chains wait.*At stake' "$work/damaged")" = 3 ] ||
        complain "$1: admin damaged says $(cat "$work/damaged")"
    { "$catena" admin damaged --json || true; } | jq -e '[.waiting[].chain] == [0, 1] and (.complete | not)' >/dev/null ||
        complain "$1: the JSON of admin damaged does not name the chains"
    "$catena" admin chain-restart-from all 1 --yes >/dev/null || die "chain-restart-from"
    healthy
    is_same >/dev/null || die "$1: the objects are not what went in"
    rm -rf "$work/kept"
    { "$catena" cp -r --quiet catena:data@before/in "$work/kept" && diff -r "$work/before" "$work/kept"; } ||
        complain "$1: the snapshot is not whole"
    say "$1"
}

found 1
start_all
"$catena" admin init --chains 2 --replicas "${#ids[@]}" >/dev/null || die "init"
healthy
"$catena" mb data >/dev/null || die "mb"
mkdir "$work/in"
for i in 1 2 3 4 5 6; do put "small-$i" $((i * 300)); done
put large 1500000
stop_all
start_all
healthy
put small-1 2000
"$catena" rm --quiet data/in/small-2 >/dev/null || die "rm"
rm "$work/in/small-2"
stop_all

if [ "$2" = alone ]; then
    flip "$work"/node-1/store/MANIFEST-* 200
    lose 1 default tail
    heals "a corrupt manifest, and the file of the settings missing"
    compgen -G "$work/node-1/store.damaged/MANIFEST-*" >/dev/null || complain "the manifest was not kept"
    stop_all
    lose 1 sessions tail
    lose 1 chunks head
    table=$(tables_of 1 objects | tail -n 1)
    flip "$table" $(($(stat -c %s "$table") - 4))
    heals "files of sessions and chunks missing, and a corrupt footer"
    timeout 60 "$catena" admin scrub --wait >/dev/null || complain "a scrub does not pass the recovered store"
    "$catena" snapshot create data before >/dev/null || die "snapshot create"
    cp -r "$work/in" "$work/before"
    put small-1 700
    stop_all
    flip "$work"/node-1/store/journal/*.journal 10
    needs_command "a corrupt WAL"
    stop_all
    tables_of 1 meta | xargs rm
    heals "the files with the states of all replicas missing"
    "$catena" admin damaged >/dev/null || complain "admin damaged fails although nothing is lost"
    stop_all
    tables_of 1 meta | xargs rm "$work/node-1/store/vital"
    needs_command "the states of all replicas missing, and their copy"
else
    flip "$work"/node-1/store/journal/*.journal 10
    lose 2 objects tail
    lose 3 objects head
    heals "a corrupt WAL, and two different files of objects missing"
    stop_all
    for id in "${ids[@]}"; do lose "$id" sessions tail; done
    flip "$work"/node-1/store/MANIFEST-* 200
    heals "sessions missing on all three"
fi
! grep -i "empty directory" "$work"/node-?.log | grep -v event=empty_directory || complain "a node advises an empty directory"
all_alive
