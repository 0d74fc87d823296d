#!/usr/bin/env bash
# pyiceberg works on its table with credentials that are limited to it, and is refused beside it.
# The section [iceberg] of tools/packages is installed into DIRECTORY. The test itself runs in a network namespace, so
# that no library can reach AWS.
# Usage: sts_iceberg.sh BIN DIRECTORY
. "$(dirname "$0")/../../lib/namespaces.sh"
wanted=$("$(dirname "$0")/../../../tools/install-packages" --list iceberg)
if [ "$(cat "$2/list" 2>/dev/null)" != "$wanted" ]; then
    xargs /usr/bin/python3 -m pip install --quiet --disable-pip-version-check --root-user-action=ignore --no-compile \
        --no-warn-conflicts --upgrade --target "$2" <<<"$wanted" || skip "pip could not install pyiceberg"
    echo "$wanted" >"$2/list"
fi
in_namespaces -rn "$@"
# shellcheck source=tests/integration/lib/gateways.sh
. "$(dirname "$0")/../lib/gateways.sh"

start one --workers 4 --audit-log "$work/one.audit"
HOME=$work STS_ISSUER=$url STS_OTHER=$url AWS_DEFAULT_REGION=us-east-1 PYTHONPATH=$2:$PYTHONPATH \
    good /usr/bin/python3 "$here/sts_iceberg.py"
tell 1
verdict
