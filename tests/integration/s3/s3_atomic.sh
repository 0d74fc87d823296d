#!/usr/bin/env bash
# Transactions, multi-gets, renames and snapshots, through two gateways.
# Usage: s3_atomic.sh BIN TEST..., where TEST is a Python module in this folder, or one of its classes or methods.
# shellcheck source=tests/integration/lib/gateways.sh
. "$(dirname "$0")/../lib/gateways.sh"

if [[ $2 = s3_atomic_long* ]]; then # Debian's boto3 has no RenameObject
    [ -d "$repository/build/clients/pip/boto3" ] || skip "pip could not install boto3"
    PYTHONPATH=$repository/build/clients/pip:$PYTHONPATH
fi
cat >>"$work/keys" <<'KEYS'
key WRITER secret-of-the-test *:write
key READER secret-of-the-test *:read
key GUEST secret-of-the-test elsewhere:owner prefixed-*:owner
KEYS
(umask 077 && openssl rand -hex 32 >"$work/encryption-keys" && : >"$work/targets")
start other --encryption-keys "$work/encryption-keys" --tls-cert "$work/tls.crt" --tls-key "$work/tls.key"
other=$url
other_pid=$pid
start one --encryption-keys "$work/encryption-keys" --audit-log "$work/audit" --memory 32MiB \
    --lifecycle-interval 500ms --lifecycle-day 1s --notify-targets "$work/targets"

S3_URL=$url S3_OTHER_URL=$other S3_PID=$pid S3_WORK=$work S3_CATENA=$bin/catena PYTHONPATH=$here:$PYTHONPATH \
    python3 -m unittest "${@:2}" || complain "${*:2}"
for each in "$pid" "$other_pid"; do
    kill "$each"
    wait "$each" || complain "a gateway did not stop cleanly"
done
verdict
