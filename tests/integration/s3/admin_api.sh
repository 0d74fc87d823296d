#!/usr/bin/env bash
# admin_api.sh BIN contract|faults: a cluster for admin_api.py, which starts its own gateways.
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
/usr/bin/python3 -c 'import botocore, jsonschema' || skip "python3-boto3 or python3-jsonschema is not installed"
[ -d /usr/share/openapi-specification ] || skip "openapi-specification is not installed"

if [ "$2" = faults ]; then found 3; else found 1; fi
start_node 1 --host one
start_node 2 --host two
start_node 3 --host two
"$catena" admin init --chains 4 --replicas 2 >/dev/null || die "init"
healthy
until_true 30 "the feature level is on" status_is '.features >= 9'
/usr/bin/python3 "$here/admin_api.py" "$bin" "$work" "$2"
