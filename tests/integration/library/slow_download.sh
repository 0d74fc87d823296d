#!/usr/bin/env bash
# Downloads outlast the nodes' grace period although their objects are replaced or deleted, and the tail dies (R188).
# One of the objects is erasure-coded.
#
#   slow_download.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

found 1
for id in 1 2 3; do start_node "$id" --purge-grace 25s --admin-listen 127.0.0.1:0; done
"$catena" admin init --chains 1 --replicas 3 >/dev/null || die "init"
healthy
"$catena" mb data >/dev/null || die "mb"
head -c 40M /dev/urandom >"$work/old"
for key in replaced deleted unread; do "$catena" put -q "$work/old" "data/$key" || die "put"; done
until_true 30 "that the cluster can code" status_is '.features >= 8'
"$catena" mb coded >/dev/null || die "mb"
"$catena" admin bucket-coding coded 2+1 --after 0 >/dev/null || die "bucket-coding"
for key in read unread; do "$catena" put -q "$work/old" "coded/$key" || die "put"; done
coded_mib() { status_is ".coding | .is_known and .backlog_bytes == 0 and (([.groups[].bytes] | add) / 1048576 | floor) == $1"; }
until_true 60 "that both objects are coded" coded_mib 120

# The reader takes one byte, and the rest when the test says so.
download() {
    "$catena" get -q "$1" - | { dd bs=1 count=1 status=none && until_true 200 "the signal" test -e "$work/go" && cat; } >"$work/${1#*/}"
}
readers=()
for name in data/replaced data/deleted coded/read; do
    download "$name" &
    readers+=($!)
    until_true 30 "that the download of $name has begun" test -s "$work/${name#*/}"
done
echo new | "$catena" put -q - data/replaced || die "put"
"$catena" rm -q data/deleted coded/read data/unread coded/unread || die "rm"

stored_mib() { page "node-$1" /metrics | awk '$1 == "catena_node_values_live_bytes" { print int($2 / 1048576) }'; }
all_store() { for id in "${@:2}"; do [ "$(stored_mib "$id")" = "$1" ] || return; done; }
until_true 60 "that only the fragments without a reader are dropped" coded_mib 60
until_true 60 "that only the objects without a reader are purged" all_store 100 1 2 3
tail=$("$catena" status --json | jq '.chains[0].members[-1].node')
kill_9 "node-$tail"
touch "$work/go"
for reader in "${readers[@]}"; do wait "$reader" || complain "a download failed"; done
for key in replaced deleted read; do cmp "$work/old" "$work/$key" || complain "the download of $key is wrong"; done
all_alive
