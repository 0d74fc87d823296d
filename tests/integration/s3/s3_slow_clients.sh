#!/usr/bin/env bash
# Slow clients are served, and those that stop are cut. Usage: s3_slow_clients.sh BIN
# shellcheck source=tests/integration/lib/gateways.sh
. "$(dirname "$0")/../lib/gateways.sh"

start plain --idle 3s
plain=$url
start secure --idle 3s --tls-cert "$work/tls.crt" --tls-key "$work/tls.key"
secure=$url
start crowded --requests 1
crowded=$url
(umask 077 && openssl rand -hex 32 >"$work/encryption-keys")
start little --memory 16MiB --encryption-keys "$work/encryption-keys"
good python3 "$here/s3_slow_clients.py" "$plain" "$secure" "$crowded" "$url"
tell
verdict
