#!/usr/bin/env bash
# tools/bench/coding runs at a tiny size and reports every figure. Usage: bench_coding.sh BIN
set -euo pipefail
"$(dirname "$0")/../../../tools/bench/coding" --bin "$1" --peers "$1" --dir "${TMPDIR:-/tmp}" --json --seconds 1 \
    --rounds 1 --size 48MiB --space-size 96MiB --rest 1 --chains 6 |
    jq -se 'map(select(.of == "4+2" or .of == "ratio") | debug) | length == 14 and all(.value > 0)'
