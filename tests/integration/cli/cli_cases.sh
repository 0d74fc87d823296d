#!/usr/bin/env bash
# Runs test cases in Python (cli_harness.py) against one node and a gateway that has an encryption key.
#
#   cli_cases.sh BIN HELPERS FEATURE-LEVEL CASE...
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
PATH=$bin:$(realpath "$2"):$PATH
export HOME=$work ENCRYPTION_KEYS=$work/encryption-keys
unset CATENA_CERTIFICATE CATENA_FENCE

found 1 --features-max "$3"
start_node 1
"$catena" admin init --chains 4 --replicas 1 >/dev/null || die "init"
healthy
until_true 60 "the feature level is on" status_is ".features == $3"
(umask 077 && echo 'key AKIATEST secret-of-the-test *:owner' >"$work/keys" && head -c 32 /dev/urandom | base64 >"$ENCRYPTION_KEYS")
catena-gateway --keys "$work/keys" --encryption-keys "$ENCRYPTION_KEYS" --listen 127.0.0.1:0 \
    --admin-listen= --ready-fd 3 3>"$work/gateway.ready" 2>"$work/gateway.log" &
pid_of["gateway"]=$!
until_true 60 "the gateway is ready" test -s "$work/gateway.ready"
address=$(grep -oE '127\.0\.0\.1:[0-9]+' "$work/gateway.ready" | head -1)

cd "$work" || exit 1
AWS_ENDPOINT_URL=http://$address PYTHONPATH=$here:$PYTHONPATH python3 -m unittest -v "${@:4}" || complain "${*:4}"
all_alive
for name in "${!pid_of[@]}"; do kill_9 "$name"; done
