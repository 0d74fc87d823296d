#!/usr/bin/env bash
# tools/bench/compare --shape runs at a tiny size and reports every figure. Usage: bench_shapes.sh BIN [BAD_DISK]
set -euo pipefail
bin=$1
run() { # SHAPE FIGURES OPTION...
    python3 "$(dirname "$0")/../../../tools/bench/shapes.py" --shape "$1" --bin "$bin" --peers "$bin" --json \
        --dir "${TMPDIR:-/tmp}" --seconds 1 --rounds 1 --size 64MiB --small-objects 500 "${@:3}" |
        jq -se --argjson count "$2" 'map(select(.of == "Catena") | debug) | length == $count and
            all(.value > 0 or (.figure | test("^(GET|aws.*down|scrub).*: flushes")))'
}
run directory 15
run disks 15
if unshare --net --pid --fork true 2>/dev/null; then
    run hosts 20
else
    echo "SKIPPED: three hosts need root"
    exit 77
fi
if [ $# -lt 2 ]; then
    echo "SKIPPED: emulated disks need the test program bad_disk"
    exit 77
fi
disk=(--bad-disk "$2" --disk)
run directory 22 "${disk[@]}" hard-disk --loads put,cold-get,aws-up,aws-down,small-beside-large
run disks 42 "${disk[@]}" ssd --loads rebuild,scrub,garbage,coding --size 256MiB
