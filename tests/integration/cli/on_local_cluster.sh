#!/usr/bin/env bash
# Runs a test in Python in an empty directory, beside a cluster and a gateway of its own.
#
#   on_local_cluster.sh BIN SCRIPT ARGUMENT...     the script gets the path of catena, then the arguments
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
. "$(dirname "$0")/../lib/commands.sh"
. "$(dirname "$0")/../lib/local_cluster.sh"
local_cluster --replicas 1
mkdir "$work/files" && cd "$work/files" || exit 1
python3 "$here/$2" "$catena" "${@:3}"
