#!/usr/bin/env bash
# Damaged masters repair themselves, and one that cannot is replaced by its host (R139).
#
#   peers_damaged.sh BIN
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

say "a scrub reaches every master"
rm "$work"/[abc]/1/master/store/CURRENT
at a admin scrub >/dev/null || complain "the scrub failed"
[ "$(cat "$work"/[abc].log | grep -c event=store_rewritten)" = 3 ] || complain "not every master has repaired its store"
await a '[.notices | scan("repaired")] | length == 3'

say "all three are damaged in different places when the power returns"
power_off a b c
truncate -s 10 "$work"/a/1/master/store/*.log "$work"/b/1/master/store/MANIFEST-*
rm -r "$work/c/1/master/store.copy"
boot a b c
ready a b c
settled a 3

say "a master without an intact store is replaced, and --restore is ignored while others have one"
shut_down b
rm "$work"/b/1/master/store{,.copy}/CURRENT
touch "$work"/b/1/master/{corrupt,restore-offered} # as after a start while the others were away
CATENA_RESTORE=$work/b/1/master.backup boot b
await a '.notices | test("replaced a corrupt master")'
settled a 3
[ -e "$work/b/1/master.damaged/identity" ] || complain "the old directory is gone"
has_all_objects b

say "without a quorum nothing is replaced, and the hosts offer a restore"
shut_down a b c
rm "$work"/[abc]/1/master/store{,.copy}/CURRENT
boot a b c
for host in a b c; do logs "$host" "server_waiting.*catena server --restore $work/$host/1/master.backup"; done
[ ! -e "$work/a/1/master.damaged" ] || complain "a master was set aside"
shut_down a
say "a backup that cannot be restored ends the server, although it has peers"
head -c 100 "$work/a/1/master.backup" >"$work/truncated"
refused 1 'cannot start.*truncated is corrupt or incomplete' \
    nsenter -t "${network_of[a]}" -n timeout 30 "$catena" server --restore "$work/truncated" "$work/a/1"
CATENA_RESTORE=$work/a/1/master.backup boot a
ready a b c
settled a 3
has_all_objects c
shut_down a b c
