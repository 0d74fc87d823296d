#!/usr/bin/env bash
# tools/bench/transactions runs at tiny sizes and reports every figure. Usage: bench_transactions.sh BIN
set -euo pipefail
"$(dirname "$0")/../../../tools/bench/transactions" --bin "$1" --dir "${TMPDIR:-/tmp}" --json --seconds 1 --rounds 1 \
    --keys 200 --snapshots 3 --objects 200 --rename-size 3MiB |
    jq -se 'map(select(.of == "ratio") | debug) | length == 9 and all(.value > 0)'
