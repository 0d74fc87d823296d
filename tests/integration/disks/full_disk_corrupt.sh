#!/usr/bin/env bash
# The disk of one of two replicas is full to the last byte, and a deletion meets a corrupt table there. No space is
# freed from outside: the node replaces the table, gets the space of deleted objects back, and serves again.
# Mounts a tmpfs, so it needs root; otherwise it is skipped (status 77).
#
#   full_disk_corrupt.sh BIN LEVEL     at feature level 6 tables fill the disk, at 7 the value log does
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

disk=$work/node-2
mkdir "$disk" "$work/batch"
mount -t tmpfs -o size=96m catena-test "$disk" 2>/dev/null || {
    echo "SKIPPED: mounting a tmpfs needs root (CAP_SYS_ADMIN)"
    exit 77
}
mounts+=("$disk")
found 1 --features-max "$2"
for id in 1 2; do start_node "$id" --cache 1MiB; done
"$catena" admin init --chains 4 --replicas 2 >/dev/null || die "init"
healthy
"$catena" mb full >/dev/null || die "mb"
head -c $((60000 * 10)) /dev/urandom | split -b 60000 - "$work/batch/"
if [ "$2" -lt 7 ]; then
    { echo "the-victim" && head -c 60000 /dev/urandom; } | "$catena" put -q - full/victim || die "put"
else # an appended object stays in its record
    { echo "the-victim" && head -c 16000 /dev/urandom; } >"$work/victim"
    until_true 30 "that appends work" "$catena" append "$work/victim" full/victim
fi

batches=0
put_batch() { "$catena" cp -q -r "$work/batch" "catena:full/$((++batches))/" >/dev/null 2>&1; }
stored_kib() { du -sk --exclude=ballast --exclude=journal "$disk/store" 2>/dev/null | cut -f 1; }
take_last_byte() { dd if=/dev/zero of="$disk/foreign" bs=4k oflag=append conv=notrunc status=none 2>/dev/null; }
# Puts are refused earlier, for a moment, while compactions are behind.
is_filled() {
    while put_batch; do :; done
    [ "$(stored_kib)" -gt 55000 ]
}
until_true 120 "that the disk is full" is_filled
say "full: $(stored_kib) KiB stored"

# In a stopped node the record is in a table, no cache has it, and no compaction copies it.
"$catena" admin stop >/dev/null || die "admin stop"
for id in 1 2; do stop "node-$id"; done
is_corrupted() {
    local file offset
    grep -robUaF --include='*.sst' the-victim "$disk/store" >"$work/hits" || return
    while IFS=: read -r file offset _; do
        printf 'X' | dd of="$file" bs=1 seek="$offset" conv=notrunc,nocreat status=none || return
    done <"$work/hits"
    ! grep -rqUaF --include='*.sst' the-victim "$disk/store"
}
until_true 30 "that a table is corrupt" is_corrupted
take_last_byte
for id in 1 2; do start_node "$id" --cache 1MiB; done
until_true 60 "that the chains take deletions" "$catena" rm -q full/2/aa
"$catena" rm -q full/victim || die "the corrupt object cannot be deleted"
until_true 60 "that the corrupt table is replaced" grep -q store_written_anew "$work/node-2.log"
! grep 'store_not_written_anew.*space' "$work/node-2.log" || complain "a rewrite ran out of space"
until_true 30 "that node 2 runs again" grep -qzP '(?s)store_written_anew.*event=started' "$work/node-2.log"
# A start on a full disk gives the ballast up, and the node is protected again only when it has grown back.
has_ballast() { [ "$(stat -c %s "$disk/store/ballast")" -ge $((3 << 20)) ]; }
until_true 30 "that the ballast is back" has_ballast
take_last_byte
say "the table is replaced: $(stored_kib) KiB stored"

"$catena" ls -r --json full | jq -r '"full/" + .items[].key' | grep -v '^full/1/' >"$work/doomed"
xargs -P 4 -n 64 "$catena" rm -q <"$work/doomed" || die "rm on a full disk"
stores_at_most() { [ "$(stored_kib)" -le "$1" ]; }
until_true 90 "that the space of deleted objects comes back" stores_at_most 15000
healthy 90
say "both replicas serve: $(stored_kib) KiB stored"
until_true 30 "that puts work" put_batch

stop node-1
for batch in 1 "$batches"; do
    if ! "$catena" cp -q -r "catena:full/$batch/" "$work/$batch" || ! diff -r "$work/batch" "$work/$batch"; then
        complain "batch $batch is damaged on node 2"
    fi
done
[ "$("$catena" ls -r --json full | jq '.items | length')" -eq 20 ] || complain "deleted objects have come back"
all_alive
[ "$failures" -eq 0 ] && say "ok: a full disk with a corrupt table"
