#!/usr/bin/env bash
# Tags of buckets, blocked encryption types and static websites over a real cluster.
# Usage: s3_buckets.sh BIN
# shellcheck disable=SC2154 # lib/gateways.sh sets the variables
# shellcheck source=/dev/null
. "$(dirname "$0")/../lib/gateways.sh"

bad "$bin/catena-gateway" --keys "$work/keys" --listen 127.0.0.1:0 --admin-listen '' --website-domain web.test
grep -q 'needs --website-listen' "$work/out" || complain "a domain without a listener is not explained"

(umask 077 && openssl rand -hex 32 >"$work/encryption-keys")
start one --website-listen 127.0.0.1:0 --website-domain web.test --admin-host admin.example.com \
    --encryption-keys "$work/encryption-keys"
website=http://$(sed -n 's/.*website=\([^ ]*\).*/\1/p' "$work/one.ready")
section "tags and encryption types"
good "$here/s3_bucket_settings.py" "$url"
tell
section "websites"
good "$here/s3_website.py" "$url" "$website" "$admin"
tell
kill "$pid"
wait "$pid" || complain "the gateway ended with status $?"
verdict
