#!/usr/bin/env bash
# A bucket is emptied by mistake, and its node's disk is full. A restore of its snapshot brings everything back, and the
# node writes less than 1 % of the objects' size for that (R177).
#
#   full_disk_restore.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"

objects=8
object_bytes=$((4 << 20))
written() { sed -n 's/^wchar: //p' "/proc/$(pgrep -P "${pid_of[node-1]}")/io"; } # by the supervisor's child
is_full() { "$catena" status | grep 'has reached the reserve of its disk' >/dev/null; }

found 1
start_node 1
"$catena" admin init --chains 2 --replicas 1 >/dev/null || die "init"
healthy
until_true 60 "the feature level is on" status_is ".features >= 10"
mkdir "$work/in"
for i in $(seq "$objects"); do head -c "$object_bytes" /dev/urandom >"$work/in/$i"; done
"$catena" mb -q data || die "mb"
"$catena" cp -q -r "$work/in" catena:data/in || die "cp"
[ "$(written)" -ge $((objects * object_bytes)) ] || die "the node's writes are not counted"
"$catena" snapshot create data good >/dev/null || die "snapshot"
"$catena" rm -q -r data/in || die "rm"

say "the node gets a reserve that is larger than its disk"
stop node-1
start_node 1 --reserve 1000000GiB
until_true 60 "the disk is full" is_full
until_true 60 "the chains serve" "$catena" snapshot diff data@good
refused 7 "no space" "$catena" put "$work/in/1" data/more

before=$(written)
"$catena" snapshot restore data@good || complain "the restore failed"
bytes=$(($(written) - before))
say "the node wrote $bytes bytes"
[ "$bytes" -lt $((objects * object_bytes / 100)) ] || complain "that is more than 1 % of the objects"
"$catena" snapshot rm data good >/dev/null || complain "snapshot rm"
"$catena" sync -q catena:data/in "$work/out" || complain "the objects cannot be read"
diff -r "$work/in" "$work/out" || complain "the objects differ"
all_alive
