#!/usr/bin/env bash
# The disk of a node answers nothing for a while: its chains go on without it, status names it, and it comes back with its
# disk. Then the disks of all nodes hang at once: nobody loses a place, and everything goes on where it was.
#
#   disk_hangs.sh BIN      (needs lib/catena/chaos-layer.so beside BIN)
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
layer=$bin/../lib/catena/chaos-layer.so
[ -e "$layer" ] || die "no $layer"

# disk NODE 1|0: hangs or not. Without another process: disks that are to answer again at once may not be 250 ms apart, or
# the first ones show that the last one hangs alone, and its node has to leave.
disk() { printf '%b' "\\00$2\\00\\00\\00" 1<>"$work/disk-$1"; }
found 1
for id in 1 2 3; do
    head -c 64 /dev/zero >"$work/disk-$id"
    CATENA_CHAOS_DISK=$work/disk-$id LD_PRELOAD=$layer start_node "$id" --admin-listen 127.0.0.1:0
done
"$catena" admin init --chains 16 --replicas 3 >/dev/null || die "init"
healthy
"$catena" mb kept >/dev/null || die "mb"

longest=0
count=0
put_one() { # and remember the longest
    local before after
    before=$(date +%s%3N)
    count=$((count + 1))
    echo "$count" | "$catena" put - "kept/$count" >/dev/null || complain "put $count failed"
    after=$(date +%s%3N)
    [ $((after - before)) -le "$longest" ] || longest=$((after - before))
}
puts_until() { # SECONDS WHAT COMMAND...: puts go on until the command succeeds
    local deadline=$((SECONDS + $1)) what=$2
    shift 2
    until "$@" >/dev/null 2>&1; do
        [ "$SECONDS" -lt "$deadline" ] || die "not in time: $what"
        put_one
    done
}
serves() { # NODE CHAINS: it is a member of so many
    status_is "[.chains[] | select(any(.members[]; .node == $1 and .role != \"joiner\"))] | length == $2"
}
epochs() { "$catena" status --json --timeout 5 | jq -c '[.chains[].epoch]'; }

for i in $(seq 20); do put_one; done
balanced() { grep -c 'event=roles-balanced' "$work/master-1.log"; }
balanced_before=$(balanced)
say "the disk of node 2 hangs; the longest put was $longest ms"
longest=0
disk 2 1
puts_until 20 "its chains go on without node 2" serves 2 0
for i in $(seq 20); do put_one; done
say "its chains go on; the longest put took $longest ms"
[ "$longest" -lt 3000 ] || complain "a put took $longest ms"
"$catena" status | grep 'disk of node 2' >/dev/null || complain "status does not name the disk"
"$catena" status --check >/dev/null && complain "status --check says that all is well"
disk 2 0
puts_until 60 "node 2 serves all chains again" serves 2 16
healthy
is_balanced() { [ "$(balanced)" -gt "$balanced_before" ]; }
until_true 30 "node 2 gets its share of the roles back" is_balanced # which changes chains too

say "all disks hang"
before=$(epochs)
for id in 1 2 3; do disk "$id" 1; done
put_one &
waiting=$!
until_true 20 "status names all disks" eval '[ "$("$catena" status | grep -o "disk of node" | wc -l)" -eq 3 ]'
disk_is_missed() { page node-1 /health/ready | grep -E 'its disk has not answered for [0-9]+ s|stalled'; }
until_true 20 "a node says that its disk hangs" disk_is_missed
page node-1 /metrics | grep -x 'catena_node_ready 0' >/dev/null || complain "its figures do not come, or say that it is ready"
for id in 1 2 3; do disk "$id" 0; done
wait "$waiting" || complain "the put that waited failed"
count=$((count + 1))
healthy
[ "$(epochs)" = "$before" ] || complain "a chain was changed although no disk worked: $before $(epochs)"
for i in $(seq "$count"); do
    [ "$("$catena" get "kept/$i" -)" = "$i" ] || complain "kept/$i is not what was put"
done
all_alive
