#!/usr/bin/env bash
# A node under a quota that statvfs does not show (a btrfs qgroup) behaves as on a full disk (D165). Needs root, a loop
# device and btrfs; otherwise it is skipped (status 77).
#
#   quota.sh BIN node|values|server|snapshot|late OBJECT_BYTES [persistent]
#
# "values": the quota is on --values-dir. "server": catena server, whose master shares it. "snapshot": a snapshot shows
# the objects that are deleted (R142). "late": the quota is set after a crash, so it is RocksDB's flush of the WAL that
# finds it. "persistent": the other program also takes what the node releases.
set -uo pipefail
# shellcheck source=tests/lib/namespaces.sh
. "$(dirname "$0")/../../lib/namespaces.sh"
[ "$2" != server ] || in_namespaces -n "$@" # for the default ports
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

kind=$2 size=$3 rival=${4:-once} quota_mib=64
# Copies need half a headroom to spare, which a WAL of 17 MiB does not always leave of 64.
[ "$kind" != snapshot ] || quota_mib=160
count=$((size > 4000 ? 3000000 / size : 750)) # of a batch
disk=$work/disk/limited
mkdir "$work/disk" "$work/batch"
truncate -s 4G "$work/image"
{ mkfs.btrfs -q "$work/image" && mount -o loop "$work/image" "$work/disk"; } >/dev/null 2>&1 || {
    echo "SKIPPED: mounting btrfs needs root, a loop device and btrfs-progs"
    exit 77
}
mounts+=("$work/disk")
set_quota() { btrfs qgroup limit "$1M" "$disk" || die "btrfs qgroup limit"; }
{ btrfs subvolume create "$disk" && btrfs quota enable "$work/disk" && btrfs quota rescan -w "$work/disk"; } >/dev/null ||
    die "no qgroups"
[ "$kind" = late ] || set_quota "$quota_mib"

begin() {
    case $kind in
    server)
        HOME=$work "$catena" server --chains 4 --s3-listen off "$disk/data" >>"$work/node-1.log" 2>&1 </dev/null &
        pid_of[node-1]=$!
        ;;
    values) start_node 1 --purge-grace 100ms --values-dir "$disk" ;;
    *) start_node 1 --purge-grace 100ms ;;
    esac
}
if [ "$kind" = server ]; then
    export CATENA_SERVER=$disk/data
    begin
    until_true 60 "that the server is ready" "$catena" health ready
else
    [ "$kind" = values ] || ln -s "$disk" "$work/node-1"
    found 1
    begin
    "$catena" admin init --chains 2 --replicas 1 >/dev/null || die "init"
    healthy
fi
"$catena" mb full >/dev/null || die "mb"
head -c $((size * count)) /dev/urandom | split -b "$size" -a 3 - "$work/batch/"

batches=0
put_batch() { "$catena" cp -q -r "$work/batch" "catena:full/$batches/" >/dev/null 2>"$work/err" && batches=$((batches + 1)); }
says_full() { "$catena" status | grep -E 'node (1|101) has reached the reserve' >/dev/null; }
# Puts are refused earlier, for a moment, while compactions are behind and until the quota is measured well.
is_filled() { ! put_batch && says_full && [ $((batches * count * size)) -ge $(($1 << 20)) ]; }
fill() { # LEAST_MIB
    until_true 120 "that $1 MiB are stored and status says that the node is full" is_filled "$1"
    grep -qE 'the disk of node (1|101) is full' "$work/err" || complain "a put was refused with: $(head -n 1 "$work/err")"
    say "full with $((batches * count * size >> 20)) MiB of objects"
}
check_batches() { # BUCKET: the first and the last
    local batch
    for batch in 0 $((batches - 1)); do
        rm -rf "$work/back"
        { "$catena" cp -q -r "catena:$1/$batch/" "$work/back" && diff -r "$work/batch" "$work/back"; } >/dev/null ||
            complain "batch $batch of $1 is not what was put"
    done
}
remove_all() { "$catena" rm -q -r full/ >/dev/null || die "rm at the quota"; }
# A quota below a segment's size is found by preallocating the first one. A larger quota is found by whichever write
# meets it, which may be RocksDB's and costs one restart (D165).
stayed_up() {
    local skipped_starts=0
    if [ "$kind" = snapshot ]; then
        skipped_starts=1
        [ "$(grep -c 'event=started' "$work/node-1.log")" -eq 2 ] || complain "the node did not restart exactly once"
    fi
    ! awk -v skipped="$skipped_starts" '/event=started/ { starts++ } !skipped || starts > skipped' "$work/node-1.log" |
        grep -E 'event=(halted|store_write_failed)|no space left for' || complain "a write failed"
}
take_last_byte() { dd if=/dev/zero of="$disk/foreign" bs=16k oflag=append conv=notrunc status=none 2>/dev/null; }
has_small_pieces() { # each against those before it
    find "$disk/store" -name 'ballast*' -printf '%f %s\n' | sort -V |
        awk '$2 > 262144 && $2 > before / 8 { is_large = 1 } { before += $2 } END { exit is_large || !NR }'
}
take_all_that_is_released() { # SECONDS: longer than the node needs to notice, and to shrink its ballast
    local end=$((SECONDS + $1))
    while [ $SECONDS -le $end ]; do take_last_byte; done
}

if [ "$kind" = late ]; then
    for _ in $(seq 6); do put_batch || die "a put without a quota"; done
    kill_9 node-1
    sync -f "$disk"
    set_quota $(($(du -sm "$disk" | cut -f 1) + 1))
    begin
    until_true 60 "that the node serves" "$catena" stat full/0/aaa
    until_true 30 "that the quota is saved" test -s "$disk/store/quota"
    check_batches full
    remove_all
    batches=0
    until_true 120 "that a put works after all was deleted" put_batch
    all_alive
    [ "$failures" -eq 0 ] && say "ok: a quota that was set late"
    exit
fi

fill $((quota_mib / 4))
stayed_up
check_batches full
# The first segment was sized for the whole disk. One that took much of the quota could never be collected.
has_small_segments() { [ -z "$(find "$disk" -name '*.seg' -size +8M)" ]; }
until_true 30 "that no segment is too large for the quota" has_small_segments

if [ "$kind" = snapshot ]; then
    "$catena" snapshot create full kept >/dev/null || die "snapshot create"
    kept=$batches
    fill 0
    batches=$kept
    remove_all
    stayed_up
    check_batches full@kept
    "$catena" snapshot rm full kept >/dev/null || die "snapshot rm"
    until_true 60 "that a put works after the snapshot is deleted" put_batch
    [ "$failures" -eq 0 ] && say "ok: objects of a snapshot are deleted on a full disk"
    exit
fi

say "the quota is raised"
set_quota $((quota_mib + 16))
until_true 30 "that a put works after the quota was raised" put_batch
fill $((quota_mib / 4 + 4))
stayed_up

say "a start remembers the quota, and notices that it was raised meanwhile"
stop node-1
found_before=$(grep -c 'event=quota_found' "$work/node-1.log")
set_quota $((quota_mib + 24))
begin
until_true 60 "that a put works after the start" put_batch
fill 0
[ "$(grep -c 'event=quota_found' "$work/node-1.log")" -eq "$found_before" ] || complain "the quota was forgotten"
stayed_up

say "stopped and started at the quota"
stop node-1
[ "$rival" != persistent ] || rm "$disk/store/quota" || die "no saved quota" # as after an upgrade from 0.6.0
[ "$kind" = server ] || take_last_byte # a master has no ballast file
begin
until_true 60 "that the node serves" "$catena" stat full/0/aaa
check_batches full
if [ "$kind" != server ]; then
    say "another program takes what the start has released"
    take_last_byte
    # Puts that were under way have gone beyond the reserve, so one batch would not make room for another.
    for batch in 1 2 3; do "$catena" rm -q -r "full/$batch/" >/dev/null || die "rm after the start"; done
fi

say "another program takes the last byte; deletions work, and free space"
rm -f "$disk/foreign"
# Until the node has noticed that space, it says that it is full, and nothing would be filled.
[ "$kind" = server ] || until_true 60 "that a put works once the other program's file is gone" put_batch
fill 0
[ "$rival" != persistent ] || has_small_pieces || complain "one release could give away much of the ballast"
if [ "$rival" = persistent ]; then take_all_that_is_released 2; else take_last_byte; fi
remove_all
batches=0
until_true 120 "that a put works after all was deleted" put_batch
check_batches full
all_alive
[ "$kind" != server ] || stop node-1
[ "$failures" -eq 0 ] && say "ok: $kind under a quota"
