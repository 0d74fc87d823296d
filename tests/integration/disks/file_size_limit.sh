#!/usr/bin/env bash
# Under a limit on file size (ulimit -f) no daemon dies of SIGXFSZ, and a node keeps its files below the limit.
#
#   file_size_limit.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

limit=$((16 << 20))
refused 1 'files are limited to 1048576 bytes.*ulimit -f' prlimit --fsize=$((1 << 20)) \
    "$bin/catena-node" --id 1 --dir "$work/refused" --cluster "$cluster_uuid" --masters "127.0.0.1:$(free_port)"

say "the logs are at the limit already, so each line fails"
for name in master-1 node-1 gateway host; do truncate -s "$limit" "$work/$name.log"; done
mkdir "$work/small"
head -c 24M /dev/urandom | tee "$work/large" | split -b 60000 - "$work/small/"
ulimit -S -f $((limit >> 10))
found 1
start_node 1
port=$(free_port)
"$bin/catena-gateway" --masters "$CATENA_MASTERS" --listen "127.0.0.1:$port" >>"$work/gateway.log" 2>&1 </dev/null &
pid_of[gateway]=$!
"$catena" admin init --chains 2 --replicas 1 >/dev/null || die "init"
healthy
"$catena" mb data >/dev/null || die "mb"
"$catena" put "$work/large" data/large >/dev/null || die "put"
"$catena" cp -q -r "$work/small" catena:data/small/ || die "cp"
stop node-1
start_node 1
healthy
"$catena" cat data/large | cmp - "$work/large" || complain "the large object differs"
{ "$catena" cp -q -r catena:data/small/ "$work/back" && diff -r "$work/small" "$work/back"; } || complain "small objects differ"
has_ballast() { [ "$(cat "$work"/node-1/store/ballast* | wc -c)" -gt "$limit" ]; }
until_true 30 "that the ballast is larger than one file may be" has_ballast
until_true 30 "that the gateway answers" curl -s --noproxy '*' --max-time 10 "http://127.0.0.1:$port/"
all_alive

unset CATENA_MASTERS
HOME=$work "$catena" server --s3-listen off --admin-listen off --health-listen off --cluster-port "$(free_ports 3)" --chains 1 \
    "$work/host" >/dev/null 2>>"$work/host.log" </dev/null &
pid_of[host]=$!
CATENA_SERVER=$work/host until_true 60 "that the server is ready" "$catena" health ready
stop host
[ "$failures" -eq 0 ] && say "ok"
