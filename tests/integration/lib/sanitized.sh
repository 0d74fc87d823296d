#!/usr/bin/env bash
# sanitized.sh COMMAND...: runs a test in a sanitizer's tree, and fails it if any of its processes reports a finding.
# The reports go to files, because no test reads what a daemon prints as it ends, or why a command that had to fail did.
set -u
reports=$(mktemp -d "${TMPDIR:-/tmp}/catena-sanitizer-XXXXXX")
trap 'rm -rf -- "$reports"' EXIT
chmod 1777 "$reports" # some processes run as other users
suppressions=$reports/tsan.supp
install -m 644 "$(dirname "$0")/../../style/tsan.supp" "$suppressions"

# gcc's runtime for undefined behaviour writes no file. So it aborts, and the address sanitizer reports the abort.
export ASAN_OPTIONS=${ASAN_OPTIONS:-}:log_path=$reports/report:handle_abort=1
export UBSAN_OPTIONS=${UBSAN_OPTIONS:-}:log_path=$reports/report:abort_on_error=1
# By default, each command would sleep for a second as it ends.
export TSAN_OPTIONS=${TSAN_OPTIONS:-}:log_path=$reports/report:suppressions=$suppressions:atexit_sleep_ms=0
"$@"
status=$?
if cat "$reports"/report.* 2>/dev/null; then
    echo "FAILED: a sanitizer has reported"
    status=1
fi
exit "$status"
