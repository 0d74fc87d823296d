#!/usr/bin/env bash
# The node that holds the only replicas starts on an empty directory, as if its disk were not mounted. Its log and
# status say so, and starting it on its disk again brings all data back. Then background jobs report their progress.
#
#   disk_not_mounted.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
choose_addresses 1 1
export CATENA_MASTERS=${address_of[master-1]}
start_master 1 --bootstrap --masters "1=$CATENA_MASTERS" --admin-listen 127.0.0.1:0
start_node 1
"$catena" admin init --chains 2 --replicas 1 >/dev/null || die "init"
until_true 30 "the newest feature level is on" status_is '.features >= 6'
"$catena" mb disks >/dev/null || die "mb"
head -c 3000000 /dev/urandom >"$work/value"
"$catena" put "$work/value" disks/key >/dev/null || die "put"
status_is '.notices == ""' >/dev/null || complain "a new cluster has a notice"
says() { "$catena" status | grep -E "$1"; }

for round in 1 2; do
    say "round $round: the disk is not mounted"
    stop node-1
    mv "$work/node-1" "$work/disk"
    : >"$work/node-1.log"
    start_node 1
    grep -q 'event=empty_directory' "$work/node-1.log" || complain "the log does not mention the empty directory"
    until_true 30 "status has a notice" says '^NOTICE +node 1 started on an empty directory'
    says 'to do: node 1 runs on another disk' >/dev/null || complain "status does not say what to do"
    [ "$(says 'to do:' | wc -l)" -eq 1 ] || complain "status repeats its advice"
    stop node-1
    rm -rf "$work/node-1"
    mv "$work/disk" "$work/node-1"
    start_node 1
    healthy
    status_is '.notices == ""' >/dev/null || complain "the notice stays after the disk is back"
    "$catena" cat disks/key | cmp -s - "$work/value" || complain "the object is not what was put"
done

say "a slow scrub shows in the metrics"
metric_is() { page master-1 /metrics | grep -E "^catena_cluster_jobs_$1\{kind=\"scrub\"\} $2\$"; }
"$catena" admin scrub --rate 500KiB >/dev/null || complain "scrub"
until_true 30 "the scrub makes progress" metric_is progress_total '([2-9]|[1-9][0-9]+)'
"$catena" status --check >/dev/null || complain "a slow scrub fails status --check"
all_alive
[ "$failures" -eq 0 ] && say "ok: disk not mounted"
