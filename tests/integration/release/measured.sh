#!/usr/bin/env bash
# tools/bench/compare and ledger run through, say what was measured, and leave no process and no file. Usage: measured.sh BIN
set -euo pipefail
bin=$(cd "$1" && pwd)
cd "$(dirname "$0")/../../.."
work=$(mktemp -d "${TMPDIR:-/tmp}/catena-measured-XXXXXX")
trap 'rm -rf -- "$work"' EXIT

tools/bench/compare --bin "$bin" --dir "$work" --rounds 1 --seconds 1 --json >"$work/compare.json"
jq -e '.rounds | length == 1 and (.[0] |
       (.catena | length == 6 and all(.operations_per_second > 0 and .cpu_us >= 0)) and
       (.redis | length == 4 and all(.operations_per_second > 0)) and
       .catena.put.written > 3 * 1024 and .machine["disk-sync"].operations > 0)' "$work/compare.json" >/dev/null || {
    cat "$work/compare.json"
    exit 1
}

tools/bench/ledger --bin "$bin" --dir "$work" --only put --seconds 1 >"$work/ledger"
for part in '^client' '^nodes' 'store-writer .*fdatasync' 'who wakes whom'; do
    grep -E "$part" "$work/ledger" >/dev/null || {
        echo "the ledger lacks: $part"
        cat "$work/ledger"
        exit 1
    }
done

rm "$work/compare.json" "$work/ledger"
[ -z "$(ls -A "$work")" ] || { ls -A "$work" && exit 1; }
if pgrep -f -- "$work" >"$work/left"; then
    echo "processes are left: $(cat "$work/left")"
    exit 1
fi
