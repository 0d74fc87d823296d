#!/usr/bin/env bash
# manual.sh BIN FILE.py [SCENARIO...]: runs the scenarios of one page of the manual, in namespaces (README.md).
set -u
# shellcheck source=tests/integration/lib/skip.sh
. "$(dirname "$0")/../lib/skip.sh"
if [ "${INSIDE:-}" != yes ]; then
    namespaces=-nm
    unshare "$namespaces" ip link set lo up 2>/dev/null || namespaces=-rnm
    unshare "$namespaces" -pf --mount-proc ip link set lo up 2>/dev/null || no_namespaces
    INSIDE=yes exec unshare "$namespaces" "$0" "$@"
fi
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
MANUAL_BIN=$bin MANUAL_WORK=$work python3 "$here/$2" "${@:3}"
