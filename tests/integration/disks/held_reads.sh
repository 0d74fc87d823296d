#!/usr/bin/env bash
# A node's store is on a simulated hard disk (tools/chaos/layer/layer_hard_disk.h) that holds every read. Cached GETs and
# puts are answered meanwhile (R124), the hang is reported (R43), and GETs beyond the readers are refused (R125). Nor
# does a GET wait while a write needs the value that it replaces for a snapshot (D270).
#
#   held_reads.sh BIN      (needs lib/catena/chaos-layer.so beside BIN)
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
layer=$bin/../lib/catena/chaos-layer.so
[ -e "$layer" ] || die "no $layer"

hold() { printf '%b' "\\00$1" | dd of="$work/disk" bs=1 seek=100 conv=notrunc status=none; }
bypass_page_cache() { printf '%b' "\\00$1" | dd of="$work/disk" bs=1 seek=96 conv=notrunc status=none; }
are_held() { [ "$(od -An -tu4 -j104 -N4 "$work/disk")" -eq "$1" ]; }
reads_back() { "$catena" get --timeout "$2" "$1" - | cmp - "$work/value"; }
is_refused() { ! "$catena" get --timeout 2 "$1" - 2>"$work/stderr" && grep -i 'too many' "$work/stderr"; }
waiting=()
in_background() {
    "$@" >/dev/null &
    waiting+=("$!")
}

found 1
start_node 1
"$catena" admin init --chains 1 --replicas 1 >/dev/null || die "init"
until_true 30 "the feature level is on" "$catena" admin set repair-rate 0
healthy
head -c 20000 /dev/urandom >"$work/value"
for bucket in near far wide kept versioned; do "$catena" mb "$bucket" >/dev/null || die "mb"; done
# Reads that share a block take turns (D233), so another value lies between any two.
for key in near/cached near/cold-{1..8}{-before,}; do "$catena" put "$work/value" "$key" >/dev/null || die "put"; done
"$catena" versioning versioned on >/dev/null || die "versioning"
for key in kept/{before,a,between,b} versioned/{before,a,after}; do "$catena" put "$work/value" "$key" >/dev/null || die "put"; done
for bucket in kept versioned; do "$catena" snapshot create "$bucket" old >/dev/null || die "snapshot"; done
# The middle one of these records is in a block that nothing else reads.
"$bin/catena-bench" --bucket far --only put --once --size 100 --keys 1000 &>/dev/null || die "small puts"
"$bin/catena-bench" --bucket wide --only put --once --size 100 --keys 1000 &>/dev/null || die "small puts"

stop node-1
head -c 128 /dev/zero >"$work/disk"
CATENA_CHAOS_DISK=$work/disk CATENA_CHAOS_HARD_DISK=$(realpath "$work")/node-1/store LD_PRELOAD=$layer start_node 1
healthy
reads_back near/cached 30 || die "the first get"
"$catena" put "$work/value" near/new-1 >/dev/null || die "the first put"

# A listing that waits for the disk holds up nothing (R122).
bypass_page_cache 1
hold 1
"$catena" ls --timeout 60 wide >"$work/listed" &
lister=$!
until_true 10 "the read of a listing is held" are_held 1
"$catena" stat --timeout 10 near/cached >/dev/null || die "a cached stat waits for a listing"
"$catena" put --timeout 10 "$work/value" near/new-3 >/dev/null || die "a put waits for a listing"
hold 0
bypass_page_cache 0
wait "$lister" || complain "the listing has failed"
[ "$(grep -c bench-100- "$work/listed")" -eq 1000 ] || complain "the listing is incomplete"

hold 1
in_background reads_back near/cold-1 60
until_true 10 "the read of a value is held" are_held 1
bypass_page_cache 1 # the start has read the records' files
in_background "$catena" stat --timeout 60 far/bench-100-00000500
until_true 10 "the read of a record is held too" are_held 2
bypass_page_cache 0
reads_back near/cached 10 || die "a cached get waits for the disk"
"$catena" put --timeout 10 "$work/value" near/new-2 >/dev/null || die "a put waits for the reads"
reads_back near/new-2 10 || die "the get of a new object waits for the disk"

for i in {2..7}; do in_background reads_back "near/cold-$i" 60; done
until_true 10 "all readers are held" are_held 8
until_true 20 "a further get is refused" is_refused near/cold-8
until_true 10 "the master hears of the disk" grep 'event=disk-state node=1 state=hung' "$work/master-1.log"
reads_back near/cached 10 || die "a cached get waits behind the others"

hold 0
for pid in "${waiting[@]}"; do wait "$pid" || complain "a get that waited has failed"; done
healthy

keeps_value() { # BUCKET KEY COMMAND...
    local bucket=$1 key=$2 writer
    shift 2
    hold 1
    "$catena" "$@" --timeout 60 "$bucket/$key" >/dev/null &
    writer=$!
    until_true 10 "the read of the old value of $bucket/$key is held" are_held 1
    reads_back near/cached 10 || die "a cached get waits for $* $bucket/$key"
    hold 0
    wait "$writer" || complain "$* $bucket/$key has failed"
    reads_back "$bucket@old/$key" 10 || complain "the snapshot lacks $bucket/$key"
}
keeps_value kept a put /dev/null
keeps_value kept b rm
keeps_value versioned a rm --versions
stop node-1
