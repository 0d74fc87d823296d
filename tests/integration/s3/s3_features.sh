#!/usr/bin/env bash
# Object lock, appends and notifications over a real cluster. With `kills`: notifications while processes are killed.
# Usage: s3_features.sh BIN [kills]
. "$(dirname "$0")/../lib/gateways.sh"

if [ $# -eq 1 ]; then
    cat >>"$work/keys" <<'KEYS'
key WRITER secret-of-the-test *:write
key READER secret-of-the-test *:read
key STRANGER secret-of-the-test elsewhere:owner
KEYS
    start one --lifecycle-interval 500ms --lifecycle-day 1s --audit-log "$work/audit"
    section "object lock"
    good "$here/s3_object_lock.py" "$url" "$work/audit" "$bin/catena"
    tell
    section "attempts on locked versions"
    good "$here/s3_lock_attempts.py" "$url" "$admin"
    cat "$work/out"
    grep -q 'lifecycle_removed.*"key":"unprotected","version":"0' "$work/audit" || complain "the audit log lacks what a rule removed"
    section "appends"
    good "$here/s3_append.py" "$url" "$bin/catena"
    tell
    kill "$pid"
fi
section "notifications"
timeout 240 "$here/s3_notifications.py" "$bin" "$work" "${@:2}" || complain "notifications"
grep -rl secret-of-the "$work"/*.log && complain "a log holds a secret"
verdict
