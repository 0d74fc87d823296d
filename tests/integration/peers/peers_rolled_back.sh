#!/usr/bin/env bash
# Two of three hosts start with older copies of their masters. The third host's master keeps its state, and a rebuild there
# has the current access keys.
#
#   peers_rolled_back.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/peers/hosts.sh
. "$(dirname "$0")/hosts.sh"

add_host a 1 1G
add_host b 2 1G
add_host c 3 1G
boot a b c
ready a b c
settled a 3
at a admin key create LEAKED --grant '*:owner' >/dev/null || die "key create"
shut_down c b a
for host in a b; do cp -a "$work/$host/1/master" "$work/copy-$host"; done

boot a b c
ready a b c
settled a 3
at a admin key revoke LEAKED >/dev/null || die "key revoke"
write_batch a || die "a PUT failed"
shut_down a b c

say "two masters are rolled back"
for host in a b; do
    rm -r "$work/$host/1/master"
    mv "$work/copy-$host" "$work/$host/1/master"
done
boot a b
await a '.alarms | test("ROLLED BACK")'
boot c
await c '.alarms | test("ROLLED BACK.* at c:[0-9]+ has kept a newer state")'
at c status >"$work/out" 2>&1
grep -q '^health *NOT SERVING: the masters were rolled back' "$work/out" || complain "the verdict is wrong: $(cat "$work/out")"
grep 'admin start' "$work/out" && complain "status advises to end the stop of the copy"
grep -q 'event=master_set_aside' "$work/c.log" && complain "the current master was replaced"

say "rebuilt on the third host"
shut_down a b c
rm -r "$work"/[ab]/1/master
CATENA_REBUILD_MASTERS=true boot c
boot a b
await c '(.masters | length) == 3 and (.alarms | test("S3 is closed"))'
at c admin key list >"$work/out" || die "key list"
grep -q LEAKED "$work/out" && complain "the revoked key is back"
at c admin restore-confirm --yes >/dev/null || die "restore-confirm"
settled c 3
until_true 30 "S3 is open" write_batch a
has_all_objects a
