#!/usr/bin/env bash
# A cluster grows onto disks that are too small or refuse a write, and is restored without some of them.
#
#   peers_disks.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/peers/hosts.sh
. "$(dirname "$0")/hosts.sh"

add_host a 1 1G
add_host b 2 64M 64M
add_host c 3 1G
CATENA_PEERS=a boot a
ready a
head -c 1M /dev/urandom >"$work/object"
s3 -T "$work/object" "http://a:8333/data/large-[1-140]" || die "a PUT failed"
shut_down a
boot a
ready a

say "a host that is too small adds no replica"
boot b
ready b
logs a "replicas_not_raised.*keeps 1 replica.*because 3"
write_batch b || die "a PUT failed"

say "it takes over a master although its second disk refuses the volume file"
mkdir "$work/b/2/volume.new"
boot c
logs b event=directory_not_updated
await a '.is_healthy and (.masters | length) == 3 and all(.chains[]; .replicas == 2)'
ready a b c
rmdir "$work/b/2/volume.new"
until_true 30 "the file is written" grep '"home_node": 201' "$work/b/2/volume"
write_batch b || die "a PUT failed"

say "larger disks bring the third replica"
mount -o remount,size=1G "$work/b/1"
mount -o remount,size=1G "$work/b/2"
settled a 4

say "a restore waits neither for the host's own lost disk nor for the named one"
at a admin backup "$work/backup" >/dev/null || die "backup"
power_off a b c
erase "$work/b/1"
rm -r "$work/a/1/master"
CATENA_RESTORE=$work/backup CATENA_MASTER_OPTIONS+=" without=301" boot b
boot a
ready a b

say "the restored master is restarted"
read -r server <"/proc/${pid_of[b]}/task/${pid_of[b]}/children"
: >"$work/b.log"
kill -KILL "$(pgrep -P "$server" -x catena-master)" || die "b runs no master"
logs b "event=process_started.*master"
until_true 60 "the master answers" at b admin backup "$work/second-backup"
has_all_objects b
only_one_cluster_was_created
