#!/usr/bin/env bash
# Many concurrent uploads through a gateway: s3_many.py says what is expected. It compares latencies, so it runs alone.
# Usage: s3_many.sh BIN [short]. 2,000 uploads of 6 MiB with 1 GiB of memory; short: 150 of 2 MiB with 64 MiB.
memory=1GiB load=(2000 6 1100)
[ "${2:-}" != short ] || memory=64MiB load=(150 2 128)
free=$(df --output=avail -B1G "${TMPDIR:-/tmp}" | tail -n 1)
if [ "${2:-}" != short ] && [ "$free" -lt 50 ]; then
    echo "SKIPPED: 12 GB on three replicas need 50 GB, $free are free"
    exit 77
fi
. "$(dirname "$0")/../lib/gateways.sh"
start many --memory "$memory"
"$here/s3_many.py" "$url" "$pid" "${load[@]}" || complain "many uploads"
verdict
