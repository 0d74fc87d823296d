#!/usr/bin/env bash
# What a gateway reads from the masters follows the change, not the number of buckets and access keys (R129).
#
#   gateway_tables.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

choose_addresses 1 1
export CATENA_MASTERS=${address_of[master-1]}
start_master 1 --bootstrap --masters "1=$CATENA_MASTERS"
start_node 1
until_true 30 "init" "$catena" admin init --chains 1 --replicas 1
until_true 30 "the keys" "$catena" admin key create ROOT --secret-stdin --grant '*:owner' --admin on <<<secret-of-root
python3 "$here/gateway_tables.py" "$bin" "$work" || die "gateway_tables.py"
