#!/usr/bin/env bash
# The first release kept no counts. After an upgrade, three nodes count its objects in the background while a client
# writes, and a quota sees all of them.
#
#   quotas_upgrade.sh BIN COMMIT
set -uo pipefail
old=$("$(dirname "$0")/../../lib/released" "$2") || exit
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
# shellcheck source=tests/integration/lib/commands.sh
. "$(dirname "$0")/../lib/commands.sh"
today=$bin
cd "$work" && mkdir tree || exit 1
for i in $(seq 1500); do printf 0123456789 >"tree/$i"; done

bin=$old
found 1
for id in 1 2 3; do start_node "$id"; done
"$old/catena" admin init --chains 2 --replicas 3 >/dev/null || die "init"
healthy
"$old/catena" mb data >/dev/null || die "mb"
ok cp -r tree catena:data/old

bin=$today
stop master-1
start_master 1
for id in 1 2 3; do
    stop "node-$id"
    start_node "$id"
    healthy
done
say "upgraded"

"$catena" cp -q -r tree catena:data/new &
writer=$!
ok admin set features 4
ok admin bucket-quota data --objects 3000
wait "$writer" || complain "writing failed while objects were counted"
is_exact() { "$catena" admin bucket-quota data | grep -E '29\.3 KiB.* 3,?000 of 3,?000 objects$'; }
until_true 60 "the quota sees all objects" is_exact
say "counted"
refused 7 'no more objects' "$catena" put tree/1 data/more
ok rm data/old/1
ok put tree/1 data/more
healthy
all_alive
