#!/usr/bin/env bash
# A host boots with one of its two disks in each state, and the disk is then repaired (README.md).
#
#   disk_states.sh BIN [--list] [--only PATTERN] [--sample N] [--seed N] [--jobs N]
set -uo pipefail

list_cells() {
    printf '%s\n' {,unit:}{absent,unmounted,read-only,full,replaced,old-copy,moved,shut-down}/{master,other}
    printf '%s\n' unit-{old-drop-in,elsewhere,state-directory}:shut-down/other
}

# shellcheck source=tests/integration/peers/sweep/rig.sh
. "$(dirname "$0")/rig.sh"
IFS=/ read -r state which <<<"${cell#*:}"
disks_of_a=$work/a # as that host sees them
unit=''
if [[ $cell == unit* ]]; then
    unit=${cell%:*}
    # shellcheck source=tests/integration/peers/sweep/unit.sh
    . "$repository/tests/integration/peers/sweep/unit.sh"
fi
case $unit in
unit) run_under_systemd /mnt/disks ;;
unit-old-drop-in) run_under_systemd /mnt/disks 'ReadWritePaths=-/mnt/disks/1 -/mnt/disks/2' ;;
unit-elsewhere) run_under_systemd /srv/catena/disks ReadWritePaths=/srv/catena ;;
unit-state-directory) run_under_systemd /var/lib/catena/disks ;;
esac

# A host's mount namespace is a copy of this one, so a disk that returns while it runs is mounted there. Under
# systemd it has to arrive by itself.
within() {
    local server
    [ "$1" != a ] || [ -z "$unit" ] || return 0
    read -r server <"/proc/${pid_of[$1]}/task/${pid_of[$1]}/children"
    nsenter -t "$server" -m -p "${@:2}" || die "${*:2}"
}

unplug() { # DISK SHELF
    mkdir -p "$2"
    mounts+=("$2")
    { mount --bind "$1" "$2" && umount "$1"; } || die "cannot unplug $1"
}

plug() { mount --bind "$1" "$2" || die "cannot plug $2"; } # SHELF DISK
node_in() { jq .node "$1/volume"; }

# The contents move to an XFS, which then shuts down as it does after an I/O error.
fail_as_xfs() { # DISK
    command -v mkfs.xfs >/dev/null || skip "xfsprogs is not installed"
    truncate -s 1G "$work/xfs" && mkfs.xfs -q "$work/xfs" && unplug "$1" "$work/shelf" || return
    mount -o loop "$work/xfs" "$1" || { plug "$work/shelf" "$1" && skip "XFS cannot be mounted here"; }
    cp -a "$work/shelf/." "$1" && sync -f "$1" && xfs_io -x -c shutdown "$1"
}

has_node() { await c "any(.nodes[]; .id == $1)"; }

form_cluster a b c
disk=$work/a/1
[ -e "$disk/master" ] || die "the master is not on the first disk"
[ "$which" = master ] || disk=$work/a/2
shown=$disks_of_a/${disk##*/}
node=$(node_in "$disk")
shut_down a
if [ "$state" = old-copy ]; then
    cp -a "$disk" "$work/copy"
    boot a
    settled c 6
    write_batch c || die "a PUT failed"
    shut_down a
fi
serves c

case $state in
absent) unplug "$disk" "$work/shelf" && rmdir "$disk" && absent_disk_of[a]=$disk ;;
unmounted) unplug "$disk" "$work/shelf" ;;
read-only) mount -o remount,ro "$disk" && { [ -z "$unit" ] || inside mount -o remount,bind,ro "$shown"; } ;;
shut-down) fail_as_xfs "$disk" ;;
full) fallocate -l "$(df --output=avail -k "$disk" | tail -n 1 | xargs)K" "$disk/.filler" ;;
replaced) umount "$disk" && mount -t tmpfs -o size=1G,mode=700 disk "$disk" ;;
old-copy) erase "$disk" && cp -a "$work/copy/." "$disk" ;;
moved) # in place of the second disk of b
    shut_down b
    unplug "$disk" "$work/shelf" && unplug "$work/b/2" "$work/shelf-b" && plug "$work/shelf" "$work/b/2"
    before=$(find "$work/shelf" -type f -exec md5sum {} + | sort)
    boot b
    ;;
esac || die "cannot prepare the disk"
boot a
serves a b c

case $state in
absent | unmounted) names_cause c "Host a .*$shown is not mounted" ;;
read-only) names_cause c "Host a .*$shown: Read-only" ;;
shut-down) names_cause c "Host a .*$shown.*: Input/output error" ;;
full) names_cause c "node $node .*(full|reserve)|$shown.*space" ;;
replaced) names_cause c "host a .*found $shown empty.*node $node" ;;
old-copy) names_cause c "host a .*older copy in $shown" ;;
moved) names_cause c "Host a .*$shown is not mounted" "Host b .*b/2 holds node $node of another host" ;;
esac
wrote_only_to_disks
[ -z "$unit" ] || other_units_serve

say "the disk is repaired while the host runs"
case $state in
absent | unmounted | moved)
    await c "any(.nodes[]; .id == $node) and any(.masters[]; .id == 101)"
    if [ "$state" = moved ]; then
        [ "$before" = "$(find "$work/shelf" -type f -exec md5sum {} + | sort)" ] || complain "b wrote to the disk of a"
        within b mount --bind "$work/shelf-b" "$work/b/2"
    fi
    mkdir -p "$disk"
    plug "$work/shelf" "$disk"
    within a mount --bind "$work/shelf" "$disk"
    ;;
read-only)
    mount -o remount,rw "$disk" && within a mount -o remount,bind,rw "$disk"
    [ -z "$unit" ] || { unplug "$disk" "$work/shelf" && plug "$work/shelf" "$disk"; } # a remount does not propagate
    ;;
shut-down)
    within a umount "$disk"
    { umount "$disk" && mount -o loop "$work/xfs" "$disk"; } || die "cannot mount $disk again"
    within a mount "$(findmnt -n -o SOURCE "$disk")" "$disk"
    ;;
full) rm "$disk/.filler" ;;
esac
settled c 6
[ "$state" = replaced ] || has_node "$node"

say "the repaired host carries the cluster with one other"
power_off b
serves a c
[ -z "$unit" ] || save_log
only_one_cluster_was_created
outcome "serves, names the cause, recovers"
