#!/usr/bin/env bash
# Three hosts lose their masters, and one of them rebuilds them without a backup.
#
#   peers_rebuilt.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/peers/hosts.sh
. "$(dirname "$0")/hosts.sh"

add_host a 1 1G
add_host b 2 1G
add_host c 3 1G
boot a b c
ready a b c
settled a 3
write_batch a || die "a PUT failed"

say "a rebuild is refused while other hosts run masters"
shut_down b
CATENA_REBUILD_MASTERS=true boot b
wait "${pid_of[b]}" && complain "the host did not refuse"
logs b 'rebuild-masters: . still runs a master'

say "all masters are lost"
shut_down a c
rm -r "$work"/[abc]/1/{master,master.backup,backups}
CATENA_REBUILD_MASTERS=true boot b
logs b 'node 101 is not connected; node [0-9]+ is not connected'
boot a c
ready a b c
await c '(.masters | length) == 3 and (.alarms | test("S3 is closed"))'
write_batch a 2>/dev/null && complain "S3 is open to the declared key"
at c admin restore-confirm --yes >/dev/null || die "restore-confirm"
settled c 3
until_true 30 "S3 is open" write_batch a
has_all_objects a
only_one_cluster_was_created
