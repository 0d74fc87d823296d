#!/usr/bin/env bash
# tools/bench/scale and compare --aged run at tiny sizes, report plausible counts, and leave no process and no file.
# A scrub accepts what bulk_load has written. Other S3 servers take part if they are in PATH. Usage: bench_scale.sh BIN
set -euo pipefail
bin=$(cd "$1" && pwd)
cd "$(dirname "$0")/../../.."
work=$(mktemp -d "${TMPDIR:-/tmp}/catena-bench-scale-XXXXXX")
mkdir "$work/data"
common=(--bin "$bin" --dir "$work/data" --json --seconds 1 --small-objects 200 --medium-size 2MB --large-size 9MB)

fail() {
    echo "FAILED: $1; kept for a look: $work" >&2
    exit 1
}
expect() { # FIGURE CONDITION
    jq -se --arg name "$1" "map(select(.figure == \$name).value) | length > 0 and all($2)" "$work/figures" >/dev/null ||
        fail "\"$1\" is missing, or not $2"
}

tools/bench/scale "${common[@]}" --old "$bin" --old-rows upgrade --node-size 10MB --rate 40 --rest 0 \
    --tiny-objects 5000 --tiny-scrub >"$work/figures" || fail scale
expect '8 MiB puts: bytes written per byte and replica' '. >= 1'
expect '4 KiB range: KiB read by the nodes' '. >= 4'
expect 'garbage: at rest, % of live bytes' '. >= -100'
expect 'restart after one missed put: MB read by all nodes' '. > 0'
expect 'repair: objects/s' '. > 0'
expect 'upgrade: objects read back and verified' '. > 201'
expect 'tiny: objects' '. == 5000'
expect 'tiny: scrub without findings, seconds' '. > 0'

tools/bench/compare --aged "${common[@]}" >"$work/figures" || fail "compare --aged"
expect 'disk space per live byte, right after the deletions' '. >= 2'
expect 'keys listed: per second' '. > 0'
expect 'PUT 8 MiB: MB/s' '. > 0'

[ -z "$(ls -A "$work/data")" ] || fail "files are left"
if pgrep -f -- "$work"; then fail "processes are left"; fi
rm -rf -- "$work"
