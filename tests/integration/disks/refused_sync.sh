#!/usr/bin/env bash
# A sync fails for lack of space, as on a thin volume or over NFS. The node cannot go on with that WAL, so it restarts
# itself, waits until there is space (D165), and has all that it acknowledged.
#
#   refused_sync.sh BIN      (needs lib/catena/chaos-layer.so beside BIN)
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
layer=$bin/../lib/catena/chaos-layer.so
[ -e "$layer" ] || die "no $layer"

set_byte() { printf '%b' "\\0$2" | dd of="$work/disk" bs=1 seek="$1" conv=notrunc status=none; } # of struct disk_control
head -c 128 /dev/zero >"$work/disk"
set_byte 108 1 # is_out_of_space
found 1
CATENA_CHAOS_DISK=$work/disk LD_PRELOAD=$layer start_node 1
"$catena" admin init --chains 1 --replicas 1 >/dev/null || die "init"
healthy
"$catena" mb kept >/dev/null || die "mb"
echo before | "$catena" put - kept/before >/dev/null || die "put"

set_byte 9 1 # syncs_to_fail is 256
echo during | "$catena" put --timeout 1 - kept/during >/dev/null 2>&1 && complain "a put was acknowledged without a sync"
until_true 60 "that the node waits for space" grep 'event=waiting_for_space' "$work/node-1.log"
set_byte 8 0
healthy 30
all_alive
[ "$("$catena" cat kept/before)" = before ] || complain "kept/before is lost"
echo after | "$catena" put - kept/after >/dev/null || complain "a put after the restart failed"
[ "$failures" -eq 0 ] && say "ok: the node restarted itself"
