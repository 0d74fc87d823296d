#!/usr/bin/env bash
# Reads and appends do not move the whole list of an object's parts (R126, R127). The checks are in part_lists.py.
# Usage: part_lists.sh BIN HELPERS
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

found 1
for id in 1 2; do start_node "$id" --admin-listen 127.0.0.1:0; done
until_true 30 "init" "$catena" admin init --chains 1 --replicas 2
healthy
until_true 30 "a bucket" "$catena" mb data

(umask 077 && echo "key OWNER secret-of-the-test *:owner" >"$work/keys" && head -c 32 /dev/zero | base64 >"$work/master-key")
address=127.0.0.1:$(free_port)
"$bin/catena-gateway" --keys "$work/keys" --encryption-keys "$work/master-key" --state "$work" --listen "$address" \
    --admin-listen= --workers 4 --ready-fd 3 3>"$work/gateway.ready" 2>"$work/gateway.log" &
pid_of[gateway]=$!
until_true 60 "the gateway is ready" test -s "$work/gateway.ready"

PATH=$bin:$2:$PATH python3 "$here/part_lists.py" "$work" "$address" "${pid_of[gateway]}" "$(admin_of node-1)" \
    "$(admin_of node-2)" || complain "part_lists.py"

# The appended object is only in the nodes' WALs.
for id in 1 2; do kill_9 "node-$id"; done
for id in 1 2; do start_node "$id"; done
healthy
"$catena" get data/log - | cmp - "$work/log" || complain "the appended object differs after a crash"
all_alive
