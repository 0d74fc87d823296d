#!/usr/bin/env bash
# With --json, every failure of a command prints what it printed in an earlier release.
#
#   released_failures.sh BIN COMMIT|DIRECTORY
set -uo pipefail
if [ -d "$2" ]; then old=$2; else old=$("$(dirname "$0")/../../lib/released" "$2" catena catena-salvage) || exit; fi
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
# shellcheck source=tests/integration/lib/local_cluster.sh
. "$here/../lib/local_cluster.sh"
local_cluster
until_true 60 "feature level 10" status_is '.features >= 10'
python3 -B "$here/released_failures.py" "$old/catena" "$catena" "$work" || die "failures print something else"
