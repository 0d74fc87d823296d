#!/usr/bin/env bash
# A node with a disk of 64 MiB joins three large ones (R72). Puts go on, also when its weight is far too high, and
# replicas leave it when it fills up. Mounts tmpfs, so it needs root.
#
#   full_disk_avoided.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

mkdir "$work/node-4" "$work/files"
mount -t tmpfs -o size=64m catena-test "$work/node-4" 2>/dev/null || skip "mounting a tmpfs needs root (CAP_SYS_ADMIN)"
mounts+=("$work/node-4")

held='([.chains[].members[] | select(.node == 4)] | length)'
settled='.moves.chains_left + .moves.chains_under_way == 0'
puts_succeed() {
    for i in $(seq 20); do
        "$catena" put "$work/files/$i" "data/$1-$i" >/dev/null || die "a put is refused: $("$catena" status)"
    done
}

found 1 --settle 500ms
for id in 1 2 3; do start_node "$id"; done
"$catena" admin init --chains 32 --replicas 3 >/dev/null || die "init"
healthy 60
for i in $(seq 400); do head -c 200000 /dev/urandom >"$work/files/$i"; done
"$catena" mb data >/dev/null || die "mb"
"$catena" cp -r "$work/files" catena:data >/dev/null || die "cp"
until_true 60 "the nodes report their data" status_is '.used_bytes >= 80000000'

say "the weight follows the capacity"
start_node 4
until_true 60 "node 4 has a low weight" status_is ".nodes[3].weight < 25 and $settled"
puts_succeed first

say "a weight that is too high"
"$catena" admin node-weight 4 1000 >/dev/null || die "node-weight"
until_true 60 "node 4 has what fits" status_is "$held >= 4 and $settled"
puts_succeed second
"$catena" status
! grep 'is_full=true' "$work/node-4.log" || complain "node 4 has reached its reserve"

say "other files fill the disk"
"$catena" admin set rebalance off >/dev/null || die "set"
head -c 64M /dev/zero >"$work/node-4/other" 2>/dev/null
until_true 60 "status warns" status_is '.notices | test("running out of space; node 4")'
before=$(status_is "$held")
"$catena" admin set delete-after 1 >/dev/null || die "set"
"$catena" admin set rebalance on >/dev/null || die "set"
until_true 200 "replicas leave, and node 4 has space" status_is "$held < $before and .is_healthy and .nodes[3].used_percent < 90"
puts_succeed third
"$catena" status
all_alive
