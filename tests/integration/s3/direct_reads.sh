#!/usr/bin/env bash
# A gateway reads large values from the files of a node beside it (D53), and has them sent where that does not work.
#
#   direct_reads.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
size=8000000

found 1
for id in 1 2; do # the harder case: store/values is a link, and gateways follow none
    mkdir "$work/values-$id"
    start_node "$id" --values-dir "$work/values-$id"
done
until_true 20 "two nodes are there" status_is '[.nodes[] | select(.state == "alive")] | length == 2'
"$catena" admin init --chains 1 --replicas 2 >/dev/null || die "init"
healthy
"$catena" mb photos >/dev/null && "$catena" admin bucket-public photos on >/dev/null || die "mb"
head -c $size /dev/urandom >"$work/photo"
"$catena" put "$work/photo" photos/photo >/dev/null || die "put"
tail_node=node-$("$catena" status --json | jq '.chains[0].members[-1].node')
segments=("$work/$tail_node"/store/values/*.seg)

is_whole() { curl -fsS --noproxy '*' "http://${address_of[$1]}/photos/photo" | cmp - "$work/photo"; }
start_gateway() { # NAME OPTION...
    address_of[$1]=127.0.0.1:$(free_port)
    "$bin/catena-gateway" --listen "${address_of[$1]}" --admin-listen 127.0.0.1:0 "${@:2}" >"$work/$1.log" 2>&1 &
    pid_of[$1]=$!
    until_true 20 "$1 serves" is_whole "$1"
}
read_by_tail() { sed -n 's/^rchar: //p' "/proc/$(tr -d ' ' <"/proc/${pid_of[$tail_node]}/task/${pid_of[$tail_node]}/children")/io"; }
# tail_sends GATEWAY: whether the tail had to read for it, as it does what it sends.
tail_sends() {
    local before
    before=$(read_by_tail)
    is_whole "$1" || die "$1 gives something else than was put"
    [ $(($(read_by_tail) - before)) -ge $((size / 10)) ]
}
reads_directly() { ! tail_sends direct; }
can_read_without_waiting() {
    python3 -c 'import os, sys; os.preadv(os.open(sys.argv[1], os.O_RDONLY), [bytearray(1)], 0, os.RWF_NOWAIT)' "$work/photo"
}

start_gateway direct
start_gateway sent --direct-reads=false
tail_sends sent || complain "--direct-reads=false is not obeyed"
if can_read_without_waiting 2>/dev/null; then
    until_true 10 "the gateway reads directly" reads_directly
else
    skip_part "TMPDIR does not support direct reads"
fi

for segment in "${segments[@]}"; do dd if="$segment" iflag=nocache count=0 status=none; done
is_whole direct || complain "a value that is not in memory"
! grep chunk_corrupt "$work"/node-*.log || complain "a whole value is called damaged"

printf 'rotten bytes' | dd of="${segments[0]}" bs=1 seek=500000 conv=notrunc status=none
is_whole direct || complain "a value that is damaged at the tail"
grep -q chunk_corrupt "$work/$tail_node.log" || complain "the node does not learn of its damage"
healthy
all_alive
