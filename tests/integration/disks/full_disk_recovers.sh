#!/usr/bin/env bash
# One of two replicas fills its disk with objects of one kind. Puts are refused with the number of that node; deletions
# work and their space comes back, without a restart: after a scattered third is deleted, and the second time, when
# another program has also taken the last byte. Mounts a tmpfs, so it needs root; otherwise it is skipped (status 77).
#
#   full_disk_recovers.sh BIN tiny|inline|chunked|large|multipart|versions|history [values]
#
# With "values", the disk that fills up is that of --values-dir.
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

kind=$2
disk_mib=96
case $kind in # a batch has `count` objects of `size` bytes
tiny) size=600 count=900 disk_mib=32 ;;
inline | versions) size=65536 count=30 ;;
history) size=8000 count=240 ;;
chunked) size=70000 count=30 ;;
large | multipart) size=1100000 count=3 ;;
*) die "no such kind of objects: $kind" ;;
esac

disk=$work/node-2 stored=$work/node-2/store
layout=()
if [ "${3:-}" = values ]; then
    disk=$work/values-2 stored=$work/values-2/values
    layout=(--values-dir "$disk")
fi
mkdir "$disk" "$work/batch" "$work/gateway"
mount -t tmpfs -o "size=${disk_mib}m" catena-test "$disk" 2>/dev/null || {
    echo "SKIPPED: mounting a tmpfs needs root (CAP_SYS_ADMIN)"
    exit 77
}
mounts+=("$disk")
found 1
start_node 1 --purge-grace 100ms
start_node 2 --purge-grace 100ms "${layout[@]}"
"$catena" admin init --chains 4 --replicas 2 >/dev/null || die "init"
healthy
"$catena" mb full >/dev/null || die "mb"
"$catena" mb other >/dev/null || die "mb"
[ "$kind" != versions ] || until_true 30 "versioning is on" "$catena" versioning full on
[ "$kind" != history ] || until_true 30 "history is on" "$catena" watch --history on full
head -c $((size * count)) /dev/urandom | split -b "$size" -a 3 - "$work/batch/"
"$catena" put "$work/batch/aaa" other/kept >/dev/null || die "put"

"$catena" admin key create TEST-KEY --grant '*:owner' >/dev/null 2>&1 || die "key create"
secret=$("$catena" admin key rotate TEST-KEY --json | jq -r .secret)
gateway=127.0.0.1:$(free_port)
# shellcheck disable=SC2016 # the inner shell expands them
start gateway "$work/gateway" sh -c 'exec "$@" 3>"$0/ready"' "$work/gateway" "$bin/catena-gateway" \
    --listen "$gateway" --admin-listen 127.0.0.1:0 --ready-fd 3
s3() { # PATH CURL-OPTION...
    curl -sS --noproxy '*' --max-time 30 --aws-sigv4 aws:amz:us-east-1:s3 --user "TEST-KEY:$secret" \
        -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:2}" "http://$gateway/$1"
}

put_multipart() { # FILE KEY
    local upload etag
    upload=$(s3 "$2?uploads=" -X POST | sed -n 's|.*<UploadId>\(.*\)</UploadId>.*|\1|p')
    [ -n "$upload" ] || return 7
    etag=$(s3 "$2?partNumber=1&uploadId=$upload" -T "$1" -o /dev/null -w '%header{etag}')
    s3 "$2?uploadId=$upload" -H 'Content-Type: application/xml' --data-binary \
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>$etag</ETag></Part></CompleteMultipartUpload>" |
        grep -q CompleteMultipartUploadResult && return 0
    s3 "$2?uploadId=$upload" -X DELETE --fail || die "an upload cannot be aborted on a full disk"
    return 7
}
batches=0
put_batch() {
    local file
    if [ "$kind" = multipart ]; then
        for file in "$work"/batch/*; do put_multipart "$file" "full/$batches/${file##*/}" || return; done
    else
        "$catena" cp -q -r "$work/batch" "catena:full/$batches/" >/dev/null 2>"$work/err" || return
    fi
    batches=$((batches + 1))
}
fill() {
    local status=0
    while [ "$status" -eq 0 ] && [ "$batches" -lt 500 ]; do put_batch || status=$?; done
    [ "$status" -eq 7 ] || die "filling the disk ended with status $status, not 7: $(head -n 1 "$work/err")"
    batches=$((batches + 1))
    report "full"
}
keys() { "$catena" ls -r --json full | jq -r '"full/" + .items[].key'; }
stored_kib() { du -sk --exclude=ballast --exclude=journal "$stored" 2>/dev/null | cut -f 1; }
stores_at_most() { [ "$(stored_kib)" -le "$1" ]; }
report() { say "$1: $(stored_kib) KiB stored, $(df -k --output=avail "$disk" | tail -n 1 | tr -d ' ') KiB free"; }
remove() { # the keys on standard input
    cat >"$work/doomed"
    xargs -P 8 -n 64 "$catena" rm -q <"$work/doomed" || die "rm on a full disk"
    [ "$kind" != versions ] || xargs -P 8 -n 64 "$catena" rm -q --versions <"$work/doomed" ||
        die "rm --versions on a full disk"
}
take_last_byte() { dd if=/dev/zero of="$disk/foreign" bs=4k oflag=append conv=notrunc status=none 2>/dev/null; }
is_reported_full() { take_last_byte; "$catena" status | grep 'node 2 has reached the reserve' >/dev/null; }
is_named() { # COMMAND...
    take_last_byte
    "$@" >"$work/answer" 2>&1
    grep -qE 'the disk of node 2 is full|InsufficientStorage.*The disk of storage node 2 is full' "$work/answer"
}

# An almost empty node has little ballast. Each put that it accepts now releases some, which the other program takes.
until_true 30 "that a node whose disk is filled at once refuses puts" is_named "$catena" put "$work/batch/aaa" other/a
! grep 'event=halted' "$work/node-2.log" || die "node 2 has used up its ballast"
rm "$disk/foreign"

# Puts are refused earlier, for a moment, while compactions are behind.
is_filled() { put_batch; ! stores_at_most $((disk_mib * 1024 * 2 / 5)); }
until_true 120 "that two fifths of the disk hold objects" is_filled
fill
first_kib=$(stored_kib)

keys | awk 'NR % 3 == 0' | remove
wanted=$((batches + batches / 6))
puts_up_to() { put_batch && [ "$batches" -ge "$1" ]; }
until_true 60 "that half of the deleted third can be put again" puts_up_to "$wanted"
report "a third is deleted, and half of that is put again"
fill
objects=$(keys | wc -l)

take_last_byte
report "another program has taken the last byte"
keys | remove
report "$objects objects are deleted"
until_true 60 "that the space of deleted objects comes back" stores_at_most $((first_kib / 5))
until_true 60 "that a put works after all was deleted" put_batch
report "puts work"
all_alive

# The node may still be giving space back, so each attempt fills the disk again.
for key in a b c d e f g h; do # node 2 is the head of some chains and the tail of others
    until_true 30 "that catena names the full node" is_named "$catena" put "$work/batch/aaa" "other/$key"
    until_true 30 "that the gateway names the full node" is_named s3 "other/$key" -T "$work/batch/aaa"
done
until_true 30 "that status says which node is full" is_reported_full

say "stopped and started on a disk without a free byte"
take_last_byte
stop node-2
take_last_byte
start_node 2 --purge-grace 100ms "${layout[@]}"
rm "$disk/foreign"
healthy
stop node-1
{ "$catena" cp -q -r "catena:full/$((batches - 1))/" "$work/back" && diff -r "$work/batch" "$work/back"; } ||
    complain "the last batch is damaged"
"$catena" cat other/kept | cmp - "$work/batch/aaa" || complain "other/kept is damaged"
[ "$failures" -eq 0 ] && say "ok: $kind objects"
