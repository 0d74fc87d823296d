#!/usr/bin/env bash
# The command and the gateway of a release that knows neither transactions nor snapshots, on a cluster that uses both.
# Each of the two chains has one replica, so pausing a node stops one chain and nothing fails over.
#
#   transactions_old_clients.sh BIN COMMIT
set -uo pipefail
old=$("$(dirname "$0")/../../lib/released" "$2") || exit
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

found 1
for id in 1 2; do start_node "$id"; done
"$catena" admin init --chains 2 --replicas 1 >/dev/null || die "init"
healthy 60
"$catena" mb data >/dev/null || die "mb"

(umask 077 && echo 'key AKIATEST secret-of-the-test *:owner' >"$work/keys")
gateway=127.0.0.1:$(free_port)
"$old/catena-gateway" --keys "$work/keys" --listen "$gateway" --admin-listen 127.0.0.1:0 --ready-fd 3 \
    3>"$work/gateway.ready" 2>"$work/gateway.log" &
pid_of["gateway"]=$!
until_true 30 "the old gateway is ready" grep '^ready' "$work/gateway.ready"

python3 "$(dirname "$0")/transactions_old_clients.py" "$catena" "$old/catena" "http://$gateway" || complain "the checks"
all_alive
[ "$failures" -eq 0 ] && say "ok"
