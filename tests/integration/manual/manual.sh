#!/usr/bin/env bash
# manual.sh BIN FILE.py [SCENARIO...]: runs the scenarios of one page of the manual, in namespaces (README.md).
set -u
# shellcheck source=tests/lib/namespaces.sh
. "$(dirname "$0")/../../lib/namespaces.sh"
in_namespaces "-nm -rnm" "$@"
unshare -pf --mount-proc true 2>/dev/null || no_namespaces
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
MANUAL_BIN=$bin MANUAL_WORK=$work python3 "$here/$2" "${@:3}"
