#!/usr/bin/env bash
# What policies learn of real requests, public access, and a certificate that is renewed without a signal.
# Usage: s3_policy_context.sh BIN
# shellcheck source=tests/integration/lib/gateways.sh
. "$(dirname "$0")/../lib/gateways.sh"

# publish DIRECTORY: as Kubernetes does it, by one link to the directory with both files.
publish() {
    mkdir "$work/$1"
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj "/CN=$1" \
        -keyout "$work/$1/key" -out "$work/$1/crt" 2>/dev/null
    ln -sfn "$1" "$work/current"
}
serves() { openssl s_client -connect "${secure#https://}" </dev/null 2>/dev/null | grep "^subject=.*$1" >/dev/null; }
await_log() {
    for _ in $(seq 300); do
        grep -q "event=$1" "$work/secure.log" && return
        sleep 0.1
    done
    complain "the log has no $1"
}

bad "$bin/catena-gateway" --listen 127.0.0.1:0 --admin-listen= --trusted-proxy proxy.example
grep -q 'not an IP address' "$work/out" || complain "a bad --trusted-proxy is not explained"
publish first
start secure --workers 4 --trusted-proxy 192.0.2.0/24 --tls-cert "$work/current/crt" --tls-key "$work/current/key"
secure=$url
start proxied --workers 4 --trusted-proxy 127.0.0.1
serves first || complain "the first certificate is not served"

section "policies"
cp "$work/tls.key" "$work/first/key" # not this certificate's; the gateway notices it meanwhile
good "$here/s3_policy_context.py" "$url" "$secure" "$bin/catena"
tell 1
grep -q 'event=request .*peer=198\.51\.100\.7 ' "$work/proxied.log" || complain "the access log lacks the client's address"
grep -q 'event=policy_key_unknown .*bucket=context .* NOBODY ' "$work/proxied.log" || complain "the log lacks the unknown key"

section "renewal"
await_log reload_failed
grep -q 'event=reload_failed.*current/crt.*current/key' "$work/secure.log" || complain "the failed renewal names no files"
serves first || complain "a wrong key ended the first certificate"
publish second
await_log certificate_reloaded
serves second || complain "the renewed certificate is not served"
verdict
