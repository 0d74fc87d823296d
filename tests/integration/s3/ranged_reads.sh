#!/usr/bin/env bash
# A small range of a large object costs little on disk and network (R67). The checks are in ranged_reads.py.
# Usage: ranged_reads.sh BIN
set -uo pipefail
# shellcheck source=tests/lib/namespaces.sh
. "$(dirname "$0")/../../lib/namespaces.sh"
# In a network namespace, the counters of the loopback device are the test's own.
in_namespaces "-n -rn" "$@"
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

found 1 --features-max 6
for id in 1 2; do start_node "$id" --admin-listen 127.0.0.1:0; done
until_true 30 "init" "$catena" admin init --chains 1 --replicas 2
healthy
until_true 30 "a bucket" "$catena" mb data
head -c 7000000 /dev/urandom >"$work/content"
"$catena" put "$work/content" data/old >/dev/null || die "put"
kill_9 master-1
start_master 1 --features-settle 1s

(umask 077 && echo "key OWNER secret-of-the-test *:owner" >"$work/keys" && head -c 32 /dev/urandom | base64 >"$work/master-key")
address=127.0.0.1:$(free_port)
"$bin/catena-gateway" --keys "$work/keys" --encryption-keys "$work/master-key" --state "$work" --listen "$address" \
    --admin-listen= --workers 4 --ready-fd 3 3>"$work/gateway.ready" 2>"$work/gateway.log" &
pid_of[gateway]=$!
until_true 60 "the gateway is ready" test -s "$work/gateway.ready"
healthy

tail_node=node-$("$catena" status --json | jq '.chains[0].members[-1].node')
PATH=$bin:$PATH python3 "$here/ranged_reads.py" "$work" "$tail_node" "$address" "$(admin_of node-1)" "$(admin_of node-2)" ||
    complain "ranged_reads.py"
healthy
all_alive
