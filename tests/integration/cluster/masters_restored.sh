#!/usr/bin/env bash
# All masters lose their disks while chains are split. New ones begin with an older backup and with what the nodes know:
# every object is there, also what came after the backup, and writes go on.
#
#   masters_restored.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
found 3
for id in 1 2 3; do start_node "$id"; done
"$catena" admin init --chains 16 --replicas 2 >/dev/null || die "init"
healthy

put() { echo "value of $1" | "$catena" put --timeout 20 - "$1" >/dev/null 2>"$work/err" || complain "put $1: $(cat "$work/err")"; }
has() {
    local value
    value=$("$catena" get --timeout 20 "$1" - 2>"$work/err") || complain "get $1: $(cat "$work/err")"
    [ "$value" = "value of $1" ] || complain "$1 is \"$value\""
}
for bucket in old gone; do "$catena" mb "$bucket" >/dev/null || die "mb $bucket"; done
for i in $(seq 20); do put "old/$i"; done
"$catena" admin key create KEY1 --grant 'old:write' >"$work/secret" || die "key"
"$catena" admin set write-floor 1 >/dev/null || die "set"
"$catena" admin bucket-public old on >/dev/null || die "bucket-public"
"$catena" admin bucket-quota old --objects 40 >/dev/null && "$catena" admin key quota KEY1 1TiB >/dev/null 2>&1 || die "quotas"
"$catena" admin backup "$work/backup" >/dev/null || die "backup"

say "after the backup: objects, buckets, and other members of chains"
"$catena" mb new >/dev/null || die "mb new"
"$catena" rb gone >/dev/null || die "rb gone"
"$catena" admin bucket-public old off >/dev/null || die "bucket-public"
kill_9 node-3
for i in $(seq 20); do put "new/$i"; done
start_node 3
healthy
for i in $(seq 21 30); do put "old/$i"; done
has_chains() { status_is "(.chains | length) >= $1"; }
"$catena" admin split-chains >/dev/null || complain "split-chains"
until_true 30 "some chains are split" has_chains 20

say "all masters are lost"
restore=("$bin/catena-master" --id 1 --dir "$work/master-1" --listen "${address_of[master-1]}" --restore)
for id in 1 2 3; do kill_9 "master-$id"; done
rm -rf "$work/master-1"
mkdir "$work/old"
mv "$work"/master-[23] "$work/old" # two of them come back
kill_9 node-2 # its process is none that a row names

head -c 3000 "$work/backup" >"$work/short"
refused 1 'corrupt or incomplete' "${restore[@]}" "$work/short"
refused 1 'not a backup' "${restore[@]}" "$work/secret"
refused 1 'is to serve cluster' "${restore[@]}" "$work/backup" --cluster "$(cat /proc/sys/kernel/random/uuid)"

start_restored() {
    "${restore[@]}" "$work/backup" >>"$work/master-1.log" 2>&1 </dev/null &
    pid_of[master-1]=$!
}
start_restored
until_true 20 "it waits for node 2" grep -q 'node 2 is not connected' "$work/master-1.log"
refused 6 'being restored' "$catena" status --timeout 2
start "node-2" "$work/node-2" "$bin/catena-node" --id 2 --dir "$work/node-2" --masters "$CATENA_MASTERS"
export CATENA_MASTERS=${address_of[master-1]}
say "restored"
until_true 60 "the new masters go on with the split" has_chains 32
status_is '.alarms | contains("1 bucket") and (contains("access keys") | not)' >/dev/null || complain "only the public bucket should be paused"
"$catena" admin restore-discard public old --yes >/dev/null || complain "restore-discard"
healthy
for i in $(seq 30); do has "old/$i"; done
for i in $(seq 20); do has "new/$i"; done
[ "$("$catena" ls | wc -l)" -eq 2 ] || complain "buckets: $("$catena" ls | tr '\n' ' ')"
"$catena" admin key list | grep KEY1 >/dev/null || complain "the access key is missing"
grep -q 'key_restored id=.*KEY1' "$work/master-1.log" || complain "nobody is told which keys come from the backup"
[ "$(grep -c 'bucket_config_restored bucket=old ' "$work/master-1.log")" -eq 1 ] || complain "nobody is told that a bucket has the backup's configuration"
grep -q 'bucket_config_restored bucket=new' "$work/master-1.log" && complain "a bucket without configuration is named"
has_quota() { "$catena" admin bucket-quota old | grep '30 of 40 objects' && "$catena" admin key quota | grep 'KEY1.*1.0 TiB'; }
until_true 60 "quotas hold again" has_quota
"$catena" mb later >/dev/null || complain "mb later"
for i in $(seq 20); do put "later/$i" && put "old/$i"; done
say "written"

# Two of the old masters are a majority: they elect a leader, which takes itself for the one of this cluster.
for id in 2 3; do
    start "old-$id" "$work/old/master-$id" "$bin/catena-master" --id "$id" --dir "$work/old/master-$id" \
        --listen "${address_of[master-$id]}"
done
until_true 20 "the old masters have a leader" grep -q 'event=became_leader' "$work/old-2.log" "$work/old-3.log"
kill -STOP "${pid_of[master-1]}"
for id in 1 2 3; do until_true 20 "node $id asks old masters" grep -q former_master "$work/node-$id.log"; done
kill -CONT "${pid_of[master-1]}"
healthy
has later/1
put later/1
refused 0 'follows other masters, which were restored' bash -c "'$catena' status --masters '${address_of[master-2]},${address_of[master-3]}' >&2"
for id in 2 3; do stop "old-$id"; done
say "old masters came and went"

for id in 2 3; do
    start_master "$id" --join
    "$catena" admin master-add "$id" "${address_of[master-$id]}" >/dev/null || complain "master-add $id"
done
stop master-1
export CATENA_MASTERS=${address_of[master-2]},${address_of[master-3]}
until_true 20 "another master leads" status_is .degraded.has_leader
for i in $(seq 20); do has "later/$i"; done
start_restored # with the same options: they mean the first start only
until_true 20 "the first one is back" status_is '[.masters[] | select(.is_reachable)] | length == 3'
all_alive
say "done"
