#!/usr/bin/env bash
# The audit log of a gateway: who did what, and what happens when it cannot be written. Usage: s3_audit.sh BIN
. "$(dirname "$0")/../lib/gateways.sh"
log=$work/audit.json

s3() { # KEY:SECRET ARGUMENT...
    curl -s --aws-sigv4 aws:amz:us-east-1:s3 --user "$1" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
        -o "$work/answer" -w '%{http_code}' "${@:2}"
}
# answers STATUS ARGUMENT...
answers() {
    local status
    status=$(s3 AKIATEST:secret-of-the-test "${@:2}")
    [ "$status" = "$1" ] || complain "${*:2}: $status, not $1: $(head -c 300 "$work/answer")"
}
until_true() { # COMMAND...
    for _ in $(seq 200); do
        "$@" && return
        sleep 0.05
    done
    complain "never: $*"
}
# has FILTER: one line of the log is such a request. Lines are written when answers have ended.
is_logged() { jq -es "map(select($1)) | length == 1" "$log" >"$work/jq" 2>&1; }
has() { until_true is_logged "$1"; }

is_ready() { [ "$(curl -s -o /dev/null -w '%{http_code}' "$admin/health/ready")" = "$1" ]; }

section "who did what"
start audited --audit-log "$log"
answers 200 -X PUT "$url/audited"
answers 200 -T "$work/keys" "$url/audited/a%20%22b%22%0A"
answers 200 "$url/audited/a%20%22b%22%0A"
answers 200 -X PUT -H 'x-amz-copy-source: /audited/a%20%22b%22%0A' "$url/audited/copy"
answers 404 "$url/audited/none?X-Amz-Security-Token=token-of-somebody"
answers 200 -X POST --data-binary '<Delete><Object><Key>copy</Key></Object><Object><Key>none</Key></Object></Delete>' \
    -H "Content-MD5: $(printf %s '<Delete><Object><Key>copy</Key></Object><Object><Key>none</Key></Object></Delete>' |
        openssl md5 -binary | base64)" "$url/audited?delete="
curl -s -o /dev/null "$url/audited/a"
s3 AKIATEST:wrong-secret "$url/audited/b" >/dev/null
s3 secret-of-the-test:AKIATEST "$url/audited/c" >/dev/null
size=$(stat -c %s "$work/keys")
mine='.access_key == "AKIATEST" and (.address | startswith("127.0.0.1")) and .bucket == "audited"'
has "$mine and .operation == \"CreateBucket\" and .status == 200 and .key == null and .error == null"
has "$mine and .operation == \"PutObject\" and .key == \"a \\\"b\\\"\\n\" and .received == $size"
has "$mine and .operation == \"GetObject\" and .key == \"a \\\"b\\\"\\n\" and .sent == $size"
has "$mine and .operation == \"CopyObject\" and .key == \"copy\" and .source == \"audited/a \\\"b\\\"\\n\""
has "$mine and .key == \"none\" and .status == 404 and .error == \"NoSuchKey\""
has "$mine and .operation == \"DeleteObjects\" and .key == \"copy\" and .error == null"
has "$mine and .operation == \"DeleteObjects\" and .key == null and .status == 200"
has '.access_key == null and .key == "a" and .status == 403'
has '.access_key == "AKIATEST" and .key == "b" and .error == "SignatureDoesNotMatch"'
has '.access_key == null and .key == "c" and .error == "InvalidAccessKeyId"'
grep -qE 'secret|token-of|Signature=' "$log" && complain "the audit log holds a secret: $(cat "$log")"
[ "$(stat -c %a "$log")" = 640 ] || complain "the audit log is open to all"

section "moved away"
mv "$log" "$log.1"
answers 404 "$url/audited/before"
kill -HUP "$pid"
until_true test -e "$log"
answers 404 "$url/audited/after"
has '.key == "after"'
grep -q '"before"' "$log.1" || complain "a line is missing: $(cat "$log.1")"
kill "$pid"

section "a full disk"
ln -s /dev/full "$work/disk"
start relaxed --audit-log "$work/disk"
answers 200 -T "$work/keys" "$url/audited/relaxed"
answers 200 "$url/audited/relaxed"
until_true grep -q 'event=audit_log_waits No space' "$work/relaxed.log"
curl -s "$admin/metrics" | grep '^catena_gateway_audit_waiting_bytes [1-9]' >/dev/null || complain "no metric tells of it"
ln -sfn "$log" "$work/disk"
kill -HUP "$pid"
until_true grep -q 'event=audit_log_written' "$work/relaxed.log"
has '.operation == "PutObject" and .key == "relaxed"'
has '.operation == "GetObject" and .key == "relaxed"'
kill "$pid"

ln -sfn /dev/full "$work/disk"
start strict --audit-log "$work/disk" --audit-required
answers 200 -T "$work/keys" "$url/audited/strict" # nobody has seen yet that the disk is full
until_true is_ready 503
answers 503 -T "$work/keys" "$url/audited/refused"
grep -q 'audit log' "$work/answer" || complain "the refusal does not say why: $(cat "$work/answer")"
bad "$bin/catena" stat audited/refused
ln -sfn "$log" "$work/disk"
kill -HUP "$pid"
until_true is_ready 200
answers 200 -T "$work/keys" "$url/audited/served"
has '.operation == "PutObject" and .key == "strict"'
has '.operation == "PutObject" and .key == "served"'

section "options that are wrong"
bad "$bin/catena-gateway" --keys "$work/keys" --audit-required
bad "$bin/catena-gateway" --keys "$work/keys" --audit-required --audit-log syslog
bad "$bin/catena-gateway" --keys "$work/keys" --audit-log "$work/no/such/directory"
grep -q "no/such/directory: No such file" "$work/out" || complain "the file is not named: $(cat "$work/out")"
verdict
