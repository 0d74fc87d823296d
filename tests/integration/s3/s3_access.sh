#!/usr/bin/env bash
# Signatures and policy decisions over a real cluster. Usage: s3_access.sh BIN
# shellcheck source=tests/integration/lib/gateways.sh
. "$(dirname "$0")/../lib/gateways.sh"

cat >>"$work/keys" <<'KEYS'
key WRITER secret-of-the-test *:write
key GUEST secret-of-the-test elsewhere:read
KEYS
start off --sigv2 off
off=$url
start all --sigv2 all
all=$url
start default
good "$here/s3_access.py" "$url" "$off" "$all"
tell 1
bad "$bin/catena-gateway" --keys "$work/keys" --listen 127.0.0.1:0 --admin-listen 127.0.0.1:0 --sigv2 sometimes
grep -q "off, presigned or all" "$work/out" || complain "a wrong --sigv2 is not explained"
verdict
