#!/usr/bin/env bash
# The protocol as gateways speak it over a real cluster: s3_checks.py and others. Usage: s3_protocol.sh BIN http|https
. "$(dirname "$0")/../lib/gateways.sh"

# Each kind of check runs over one of the two each time, and over the other with --long.
case "$2" in
http)
    start one --domain s3.test
    one=$url one_admin=$admin
    start two --domain s3.test
    two=$url
    start late --answer-after 0
    late=$url
    start features --lifecycle-interval 1s --lifecycle-day 1s --tls-cert "$work/tls.crt" --tls-key "$work/tls.key"
    features=$url features_admin=$admin
    section "answers"
    good "$here/s3_answers.py" "$one" "$late"
    tell
    section "policies"
    good "$here/s3_policy.py" "$one" "$two" "$url"
    tell
    (umask 077 && openssl rand -hex 32 >"$work/sealing" && openssl rand -base64 32 >>"$work/sealing")
    cp "$work/sealing" "$work/sealing-first" # the file gets others
    start sealing --encryption-keys "$work/sealing"
    sealing=$url
    start sealing-too --encryption-keys "$work/sealing"
    section "encryption"
    good "$here/s3_encryption.py" "$sealing" "$url" "$one" "$bin/catena" "$work/sealing" "$work" "$pid" \
        "$work/sealing-too.log"
    tell
    url=$features admin=$features_admin
    ;;
https)
    start one --domain s3.test --tls-cert "$work/tls.crt" --tls-key "$work/tls.key"
    one=$url one_admin=$admin two=$url
    start features --lifecycle-interval 1s --lifecycle-day 1s
    ;;
esac
section "objects, buckets, listings"
good "$here/s3_checks.py" "$one" "$two" "$one_admin"
tell
section "multipart uploads"
good "$here/s3_multipart.py" "$one" "$two"
tell
section "versions"
good "$here/s3_versions.py" "$one"
tell
section "conditions"
good "$here/s3_exact.py" "$one" "$two"
tell
section "CORS, lifecycle, tags, forms, framing"
good "$here/s3_bucket_features.py" "$url" "$admin"
tell
grep -q 'event=lifecycle_expired' "$work/features.log" || complain "what a rule deleted is not logged"
grep -rlE 'secret-of-the|X-Amz-Signature|Signature=|customer-key' "$work"/*.log && complain "a log holds a secret"
[ ! -e "$work/sealing" ] || ! grep -qFf "$work/sealing-first" "$work"/*.log || complain "a log holds a key"
verdict
