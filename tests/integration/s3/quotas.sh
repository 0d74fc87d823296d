#!/usr/bin/env bash
# Quotas of buckets and access keys: the command, what S3 clients and the command line are answered, how soon a deletion
# makes room, a new leader, a backup. Usage: quotas.sh BIN
. "$(dirname "$0")/../lib/gateways.sh"
catena=$bin/catena

# is STATUS TEXT COMMAND...: ends with that status and says TEXT.
is() {
    timeout 60 "${@:3}" >"$work/out" 2>&1 </dev/null
    local status=$?
    [ "$status" -eq "$1" ] || complain "$status instead of $1: ${*:3}: $(head -c 300 "$work/out")"
    grep -qE -- "$2" "$work/out" || complain "does not say /$2/: ${*:3}: $(head -c 300 "$work/out")"
}
head -c 100000 /dev/urandom >"$work/file"
# known USED QUOTA...: the masters have heard that the bucket has that much, and the nodes of it. Before that more than the quota
# may come in (docs/reference/limits.md).
known() {
    for _ in $(seq 100); do
        "$catena" admin bucket-quota small 2>&1 | grep -F -- "$1" >/dev/null && break
        sleep 0.05
    done
    "$catena" admin bucket-quota small 2>&1 | grep -F -- "$1" >/dev/null || complain "not heard of: $1"
    good "$catena" admin bucket-quota small "${@:2}" # returns when every node obeys it
}

section "bad input is refused with the reason"
is 3 'no such bucket' "$catena" admin bucket-quota nothing 10M
is 2 'is not a size' "$catena" admin bucket-quota nothing 10Q
is 2 'a number is required' "$catena" admin bucket-quota nothing --objects many
is 2 'bucket is missing' "$catena" admin bucket-quota --objects 3
is 2 'too many' "$catena" admin bucket-quota a 1 2
is 3 'no such access key' "$catena" admin key quota NOBODY 10M
is 3 'no access key NOBODY' "$catena" admin bucket-owner nothing NOBODY

section "objects and bytes"
good "$catena" mb small
good "$catena" admin bucket-quota small 250KB --objects 3
for key in a b; do good "$catena" put "$work/file" small/$key; done
known '2 of 3 objects' 250KB --objects 3
is 7 'leaves room for 50000 more bytes, and this needs 100000' "$catena" put "$work/file" small/c
good "$catena" put "$work/keys" small/c
known '3 of 3 objects' 250KB --objects 3
is 7 'no more objects' "$catena" put "$work/keys" small/d
good "$catena" put "$work/keys" small/a # smaller than what was there
good "$catena" get small/b "$work/back"
cmp -s "$work/back" "$work/file" || complain "another object came back"
is 0 'REACHED of bucket small' "$catena" status
is 0 '"quotas_reached": ?1' "$catena" status --json
is 0 'quota: 244.1 KiB, 3 objects' "$catena" du small
"$catena" du --json small | jq -e '.items[0].quota.objects_max == 3' >/dev/null || complain "du --json has no quota"
for i in 1 2 3 4 5 6; do # whatever chains these are in
    good "$catena" rm small/c
    good "$catena" put "$work/keys" small/c
    good "$catena" rm small/c
    good "$catena" put "$work/keys" small/c$i
    good "$catena" rm small/c$i
    good "$catena" put "$work/keys" small/c
done
good "$catena" admin bucket-quota small --objects none
good "$catena" put "$work/keys" small/d
is 0 'KiB of 244.1 KiB, 4 objects' "$catena" admin bucket-quota small
good "$catena" admin bucket-quota small none
good "$catena" put "$work/file" small/e
is 0 'no quota' "$catena" admin bucket-quota small

section "S3"
good "$catena" admin key create OWNER-KEY --grant 'mine*:owner'
secret=$("$catena" admin key rotate OWNER-KEY --json | jq -r .secret)
"$bin/catena-gateway" --listen 127.0.0.1:0 --admin-listen 127.0.0.1:0 --ready-fd 3 3>"$work/ready" \
    2>"$work/gateway.log" &
until_ready() { for _ in $(seq 200); do grep -q '^ready' "$work/ready" && return; sleep 0.05; done; complain "no gateway"; }
until_ready
url=$(sed -n 's/.*address=\([^ ]*\) scheme=\([^ ]*\).*/\2:\/\/\1/p' "$work/ready")
timeout 100 /usr/bin/python3 "$here/quotas_s3.py" "$url" OWNER-KEY "$secret" "$catena" || complain "S3"

section "another master leads"
good "$catena" admin bucket-quota small --objects 5
leader=$("$catena" status --json | jq '.masters[] | select(.is_leader).id')
good "$catena" admin transfer-leader $((leader % 3 + 1))
is 7 'no more objects' "$catena" put "$work/keys" small/f
good "$catena" rm small/e
for _ in $(seq 40); do # nodes go by what the former one said for up to 2 s (docs/reference/limits.md)
    "$catena" put "$work/keys" small/f >"$work/out" 2>&1 && break
    sleep 0.1
done
good "$catena" get small/f "$work/back"

section "a backup has them"
good "$catena" admin backup "$work/backup"
"$catena" admin backup-show --json "$work/backup" >"$work/out" 2>&1
jq -e '.buckets[] | select(.name == "small").quota.objects == 5' "$work/out" >/dev/null || complain "not in the backup"
verdict
