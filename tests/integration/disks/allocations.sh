#!/usr/bin/env bash
# A node allocates no space only to free it again, which an SSD may have to discard (D165). Prints what a start and an
# upload allocate and free, by the counters of XFS. Needs root, a loop device and xfsprogs; otherwise it is skipped.
#
#   allocations.sh BIN UPLOAD_MIB
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

disk=$work/disk
mkdir "$disk"
truncate -s 64G "$work/image"
{ mkfs.xfs -q "$work/image" && mount -o loop "$work/image" "$disk"; } >/dev/null 2>&1 || {
    echo "SKIPPED: mounting XFS needs root, a loop device and xfsprogs"
    exit 77
}
mounts+=("$disk")
counters=/sys/fs/xfs/$(basename "$(findmnt -no SOURCE "$disk")")/stats/stats
mkdir "$disk/node"
ln -s "$disk/node" "$work/node-1"

count_blocks() { sync -f "$disk" && awk '$1 == "extent_alloc" { print $3, $5 }' "$counters"; } # allocated, freed; of 4 KiB
measure() { # WHAT FREED_MIB_MAX COMMAND...
    local before after freed
    read -ra before <<<"$(count_blocks)"
    "${@:3}" >/dev/null || die "$1"
    read -ra after <<<"$(count_blocks)"
    [ "${#after[@]}" -eq 2 ] || die "no counters in $counters"
    freed=$(((after[1] - before[1]) / 256))
    say "$1 allocates $(((after[0] - before[0]) / 256)) MiB and frees $freed MiB"
    [ "$freed" -lt "$2" ] || complain "$1 frees too much"
}
first_start() { start_node 1 && "$catena" admin init --chains 2 --replicas 1 && healthy && "$catena" mb data; }
upload() { head -c "$1M" /dev/urandom | "$catena" put - data/large; }
next_start() { start_node 1 && healthy; }

found 1
# A start or a stop frees the unused, preallocated ends of a WAL file and of a value log segment.
measure "the first start" 128 first_start
measure "an upload of $2 MiB" 64 upload "$2"
measure "a stop" 128 stop node-1
measure "the next start" 128 next_start
[ "$failures" -eq 0 ] && say "ok"
