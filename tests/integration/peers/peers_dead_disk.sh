#!/usr/bin/env bash
# The disk with a host's master dies, and with it the certificate that the host's commands use.
#
#   peers_dead_disk.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/peers/hosts.sh
. "$(dirname "$0")/hosts.sh"

unset CATENA_SERVER # commands have to find the server in their network namespace by themselves
hosts=(a b c d)
for i in "${!hosts[@]}"; do add_host "${hosts[i]}" $((i + 1)); done
for host in a b d; do
    mkdir -p "$work/$host/1"
    truncate -s 1G "$work/$host.image"
    if ! { mkfs.xfs -q "$work/$host.image" && mount -o loop "$work/$host.image" "$work/$host/1"; }; then
        echo "SKIPPED: XFS cannot be mounted here"
        exit 77
    fi
    mounts+=("$work/$host/1")
done
for disk in a/2 c/1 d/2; do
    mkdir -p "$work/$disk"
    mount -t tmpfs -o size=1G,mode=700 disk "$work/$disk" || no_namespaces
    mounts+=("$work/$disk")
done
kill_disk() { xfs_io -x -c shutdown "$work/$1/1" || die "cannot shut down the disk of $1"; }

say "a host with another disk"
boot a b c
ready a b c
settled c 4
kill_disk a
on a "$catena" status >/dev/null || complain "status fails while the server changes its certificate"
await c 'any(.masters[]; .id == 102 and .is_reachable) and any(.nodes[]; .id == 101 and .state == "down")'
at c status 2>&1 | grep -E "maintenance|stopped cleanly" && complain "the failed disk passes for maintenance"

say "a host without another disk"
kill_disk b
until_true 60 "a write, by which b notices" at c put data/key "$0"
is_unready() { ! at b health ready >/dev/null 2>&1 || ! sleep 0.2; }
until_true 60 "b is not ready" is_unready
refused 6 "on another host.*not ready" nsenter -t "${network_of[b]}" -n "$catena" status --timeout 3
power_off a b c

say "a cluster's only master"
unset CATENA_PEERS CATENA_CLUSTER_SECRET
boot d
ready d
kill_disk d
refused 6 "waiting for the .*master.*--restore" nsenter -t "${network_of[d]}" -n "$catena" status
