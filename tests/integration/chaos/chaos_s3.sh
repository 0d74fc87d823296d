#!/usr/bin/env bash
# chaos_s3.sh BIN FAULT=VERDICT...: catena-chaos s3 notices each fault of a server, and finds none where there is none. VERDICT
# is a part of what the report says; "held" where all promises have to hold. All at the same time.
set -u
bin=${1:?usage: chaos_s3.sh BIN FAULT=VERDICT...}
shift
. "$(dirname "$0")/../lib/paths.sh"
work=$(mktemp -d "${TMPDIR:-/tmp}/chaos-s3-XXXXXX")
trap 'kill $(jobs -pr) 2>/dev/null; rm -rf -- "$work"' EXIT
export AWS_ACCESS_KEY_ID=key AWS_SECRET_ACCESS_KEY=secret

for one in "$@"; do
    fault=${one%%=*}
    python3 "$here/s3_faulty.py" "$work/$fault.port" "$fault" 2>"$work/$fault.log" &
done
judges=()
for one in "$@"; do
    fault=${one%%=*}
    for _ in $(seq 1200); do [ -s "$work/$fault.port" ] && break || sleep 0.05; done
    # The number of requests ends a run, so a slow machine gives a fault as many opportunities as a fast one.
    "$bin/catena-chaos" s3 --endpoint "http://127.0.0.1:$(cat "$work/$fault.port")" --seconds 240 --requests 1500 --dir "$work/$fault" --seed 3 \
        >"$work/$fault.out" 2>&1 &
    judges+=("$!")
done
bad=0
at=0
for one in "$@"; do
    fault=${one%%=*} verdict=${one#*=}
    wait "${judges[$at]}"
    status=$?
    at=$((at + 1))
    wanted=$([ "$verdict" = held ] || [ "$fault" = no-conditions ] && echo 0 || echo 1)
    [ "$verdict" != held ] || verdict="All promises held"
    if [ "$status" -ne "$wanted" ] || ! grep -F -- "$verdict" "$work/$fault.out" >/dev/null; then
        echo "FAILED: $fault: exit status $status, and \"$verdict\" is wanted with $wanted"
        tail -n 30 "$work/$fault.out" "$work/$fault.log"
        bad=1
    else
        echo "$fault: $(grep -F -- "$verdict" "$work/$fault.out" | head -n 1)"
    fi
done
exit "$bad"
