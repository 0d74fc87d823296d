#!/usr/bin/env bash
# Programs that use the libraries as they are shipped, over TLS: after fork(), and beside an S3 client.
#
#   library_programs.sh BIN TESTS BUSY_FORKS     BUSY_FORKS 0: no test of fork()
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
. "$(dirname "$0")/../lib/commands.sh"
. "$(dirname "$0")/../lib/local_cluster.sh"
local_cluster --tls-only

python3 "$here/library_attributes.py" "$catena" "$2/library_attributes" || complain "attributes"
if [ "$3" -gt 0 ]; then
    ok mb forks
    "$2/library_forks" shared "$3" || complain "fork() with the shared library"
    "$2/library_forks_static" static || complain "fork() with the static library"
fi
[ "$failures" -eq 0 ] && say "ok"
