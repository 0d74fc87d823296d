#!/usr/bin/env bash
# The only replica of an object moves to --values-dir and back, and survives every wrong start on the way (D81).
# Mounts a tmpfs, so it needs root; otherwise it is skipped (status 77).
#
#   values_dir.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

dir=$work/node-1 disk=$work/disk
mkdir "$disk" "$work/beside"
mount -t tmpfs -o size=256m catena-test "$disk" 2>/dev/null || {
    echo "SKIPPED: mounting a tmpfs needs root (CAP_SYS_ADMIN)"
    exit 77
}
mounts+=("$disk")
found 1
start_node 1
"$catena" admin init --chains 1 --replicas 1 >/dev/null || die "init"
healthy
"$catena" mb photos >/dev/null || die "mb"
until_true 30 "the store is upgraded" grep store_upgraded "$work/node-1.log"
head -c 3000000 /dev/urandom >"$work/photo"
"$catena" put "$work/photo" photos/photo >/dev/null || die "put"
stop node-1

does_not_start() { # TEXT ID DIR OPTION...
    refused 1 "$1" "$bin/catena-node" --id "$2" --dir "$3" --cluster "$cluster_uuid" --masters "$CATENA_MASTERS" "${@:4}"
}
serves() { # OPTION...
    start_node 1 --admin-listen 127.0.0.1:0 "$@"
    healthy
    "$catena" cat photos/photo | cmp - "$work/photo" || die "the photo is not whole"
}
shows() { page node-1 /metrics | grep -xE "$1"; }

say "to another file system, by hand"
does_not_start 'cannot use .*mounted' 1 "$dir" --values-dir "$work/absent"
does_not_start 'must be outside' 1 "$dir" --values-dir "$dir/store"
does_not_start 'is a file' 1 "$dir" --values-dir "$work/photo"
does_not_start 'is another store' 2 "$work/node-2" --values-dir "$dir/store"
does_not_start 'move the directory' 1 "$dir" --values-dir "$disk"
cp -a "$dir/store/values" "$disk/"
does_not_start 'finish the move' 1 "$dir" --values-dir "$disk"
rm -r "$dir/store/values"
does_not_start "start with --values-dir .*disk" 1 "$dir"
cp -a "$dir" "$work/older"
serves --values-dir "$disk"
stop node-1
rm "$dir/values-dir" # each label has a copy
does_not_start "start with --values-dir .*disk" 1 "$dir"
sed -i 's/starts=/starts=9/' "$disk/values/owner"
serves --values-dir "$disk"
until_true 10 "the disk has metrics" shows "catena_node_values_disk_size_bytes $((256 << 20))"
until_true 10 "the start has scanned nothing" shows 'catena_node_start_scanned_records 0'
until_true 20 "the masters know the disk" status_is ".nodes[0].space_total == $((256 << 20))"
"$catena" put "$work/photo" photos/photo >/dev/null || die "put"
[ -z "$(find "$dir" -name '*.seg')" ] || complain "the data directory has segments"
does_not_start 'process' 1 "$work/older" --values-dir "$disk"
kill_9 node-1

say "wrong starts"
before=$(cksum "$disk"/values/*.seg)
does_not_start "start with --values-dir .*disk" 1 "$dir"
does_not_start 'belongs to another' 2 "$work/node-2" --values-dir "$disk"
does_not_start 'belongs to another' 1 "$work/unmounted" --values-dir "$disk"
for _ in 1 2; do does_not_start 'older or incomplete' 1 "$work/older" --values-dir "$disk"; done
truncate -s 0 "$disk"/values/owner{,.copy}
does_not_start 'copy the other over it' 1 "$dir" --values-dir "$disk"
cp "$dir/values-dir" "$disk/values/owner"
mv "$dir/store" "$work/store"
does_not_start 'older or incomplete' 1 "$dir" --values-dir "$disk"
mv "$work/store" "$dir/store"
[ "$(cksum "$disk"/values/*.seg)" = "$before" ] || complain "a refused start has changed the values"

say "a rebuild ends while the disk is not mounted, and the disk returns under another path"
mkdir "$disk/elsewhere"
mv "$disk/values" "$disk/elsewhere/"
cp -a "$dir/store" "$dir/store.new"
rm "$dir/store.new/values"
echo whole >"$dir/store.whole"
does_not_start 'mount their disk' 1 "$dir" --values-dir "$disk"
[ ! -e "$dir/store.old" ] || complain "the rebuild has left the old store behind"
serves --values-dir "$disk/elsewhere"
stop node-1

say "back, and out again within one file system"
rm "$dir/store/values"
cp -a "$disk/elsewhere/values" "$dir/store/"
does_not_start 'finish the move' 1 "$dir"
rm -r "$disk/elsewhere"
serves
stop node-1
cp "$work/older/values-dir.copy" "$dir/" # as an older release leaves it
serves
stop node-1
serves --values-dir "$work/beside"
[ -z "$(find "$dir" -name '*.seg')" ] || complain "the values have not moved"
all_alive
