#!/usr/bin/env bash
# A value rots on the device while the page cache still has it. The scrub calls the disk damaged, also on file systems
# that answer direct reads from that cache (R133). Prints a table of the verdicts. Needs root and a loop device.
#
#   scrub_file_systems.sh BIN ext4|ext4-journal|xfs|btrfs|btrfs-compressed...
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
mark=a-value-that-rots-7Qz1Xk
{ echo "$mark" && yes | head -c 300000; } >"$work/value"

scrub() { # sets $status, and $verdict for the table
    status=0
    timeout 120 "$catena" admin scrub "$node" --wait --json >"$work/scrub.json" || status=$?
    verdict=$(jq -r '.verdicts[0].verdict // .result' "$work/scrub.json")
}

# btrfs does not compress what is written into preallocated space. LZO leaves the mark readable in the image.
compress_values() {
    btrfs filesystem defragment -f -clzo "$disk"/node/store/values/*.seg >/dev/null || die "defragment"
    filefrag -sv "$disk"/node/store/values/*.seg | grep encoded >/dev/null || die "the value is not compressed"
}

rot_beneath_cache() {
    local offset
    sync -f "$disk"
    cat "$disk"/node/store/values/*.seg >/dev/null
    tr '\0' '\n' <"$image" | grep -obaF "$mark" >"$work/hits" || die "$kind: the image lacks the value"
    while IFS=: read -r offset _; do
        printf X | dd of="$image" bs=1 seek="$offset" conv=notrunc status=none
    done <"$work/hits"
    grep -qaF "$mark" "$disk"/node/store/values/*.seg || die "$kind: the page cache lacks the value"
}

try() { # TYPE MOUNT_OPTIONS STATUSES: of a scrub after the damage, as a regular expression
    local node=1 disk=$work/$kind image=$work/$kind.image intact
    mkdir "$disk"
    truncate -s 320M "$image"
    if ! { "mkfs.$1" -q "$image" && mount -o "loop,$2" "$image" "$disk"; } >/dev/null 2>&1; then
        skip_part "$kind cannot be mounted here"
        return
    fi
    mounts+=("$disk")
    found 1
    # Large buffers are always new pages, into which btrfs does not read directly unless they were written to.
    start node-1 "$disk/node" env MALLOC_MMAP_THRESHOLD_=65536 MALLOC_TOP_PAD_=0 \
        "$bin/catena-node" --id "$node" --dir "$disk/node" --cluster "$cluster_uuid" --masters "$CATENA_MASTERS"
    "$catena" admin init --chains 1 --replicas 1 >/dev/null || die "init"
    healthy
    { "$catena" mb --quiet data && "$catena" put --quiet "$work/value" data/value; } || die "put"
    [ "$kind" != btrfs-compressed ] || compress_values

    scrub
    intact="$verdict ($status)"
    [ "$intact" = "intact (0)" ] || complain "$kind: an intact disk is called $intact"
    rot_beneath_cache
    scrub
    [[ "$verdict $status" =~ ^damaged\ ($3)$ ]] || complain "$kind: a damaged disk is called $verdict ($status)"
    printf '| %s | %s | %s |\n' "$kind" "$intact" "$verdict ($status)"
    stop node-1
    stop master-1
    rm -r "$work/master-1"
}

echo '| file system | intact disk | damage beneath the page cache |'
echo '|---|---|---|'
# Where direct reads work, the scrub keeps the cached value and repairs the only replica from it (status 9).
for kind in "${@:2}"; do
    case $kind in
    ext4) try ext4 data=ordered 9 ;;
    ext4-journal) try ext4 data=journal '8|9' ;;
    xfs) try xfs defaults 9 ;;
    btrfs) try btrfs compress=no 9 ;;
    btrfs-compressed) try btrfs compress-force=lzo '8|9' ;;
    *) die "unknown file system: $kind" ;;
    esac
done
