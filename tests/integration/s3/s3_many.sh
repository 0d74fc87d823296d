#!/usr/bin/env bash
# 2,000 uploads of 6 MiB at once through a gateway with 1 GiB: s3_many.py says what is expected. A short one is in s3_gateway.sh.
# Usage: s3_many.sh BIN
free=$(df --output=avail -B1G "${TMPDIR:-/tmp}" | tail -n 1)
if [ "$free" -lt 50 ]; then
    echo "skipped: 12 GB on three replicas need 50 GB, $free are free"
    exit 77
fi
. "$(dirname "$0")/../lib/gateways.sh"
start many --memory 1GiB
"$here/s3_many.py" "$url" "$pid" 2000 6 1100 || complain "many uploads"
verdict
