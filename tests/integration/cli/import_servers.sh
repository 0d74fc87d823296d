#!/usr/bin/env bash
# `catena import` from the servers in the section [s3-servers] of tools/packages, which it installs into DIRECTORY.
#
#   import_servers.sh BIN DIRECTORY [SERVER...]
set -euo pipefail
. "$(dirname "$0")/../lib/paths.sh"
. "$(dirname "$0")/../lib/skip.sh"

wanted=$("$repository/tools/install-packages" --list s3-servers)
if [ "$(cat "$2/list" 2>/dev/null)" != "$wanted" ]; then
    xargs micromamba create --yes --quiet --prefix "$2" --override-channels --channel conda-forge <<<"$wanted" ||
        skip "micromamba could not install the S3 servers"
    echo "$wanted" >"$2/list"
fi
exec "$here/cli_import.sh" "$1" import_servers.py "$2/bin" "${@:3}"
