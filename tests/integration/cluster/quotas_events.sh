#!/usr/bin/env bash
# A full bucket accepts nothing through splits, a failover and a restart of everything. A bucket is not removed while
# one of its locks is held, and tokens keep growing when it is created again.
#
#   quotas_events.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
# shellcheck source=tests/integration/lib/commands.sh
. "$(dirname "$0")/../lib/commands.sh"
small_cluster 3 1
cd "$work" && mkdir tree || exit 1
for i in $(seq 100); do echo "some bytes" >"tree/$i"; done

say "a lock keeps its bucket"
ok mb jobs
refused 4 'a lock in the bucket is held' "$catena" lock jobs/a -- "$catena" rb jobs
previous=0.0
for _ in 1 2 3 4; do
    ok lock jobs/a -- printenv CATENA_FENCE
    token=$(sed 's/.*@//' "$work/stdout")
    printf '%s\n' "$previous" "$token" | sort -CuV || complain "token $token follows $previous"
    previous=$token
    ok rb jobs
    ok mb jobs
    [ -e split ] || ok admin split-chains --wait
    touch split
done

say "a full bucket"
ok mb data
ok cp -r tree catena:data/old
ok admin bucket-quota data --objects 100
refused 7 'no more objects' "$catena" put tree/1 data/more
try_puts() { # tries new keys, and so all chains, until it is told to stop
    local i=0
    until [ -e enough ]; do "$catena" put --timeout 2 tree/1 "data/new-$((i++))" >/dev/null 2>&1; done
}
try_puts &
writer=$!
is_exact() { "$catena" admin bucket-quota data | grep -E '[^0-9]100 of 100 objects$'; }
still_full() {
    healthy
    until_true 60 "the quota sees 100 objects after $1" is_exact
    refused 7 'no more objects' "$catena" put tree/1 data/more
    ok ls -r data
    [ "$(wc -l <"$work/stdout")" -eq 100 ] || die "$(wc -l <"$work/stdout") objects after $1"
    say "still full after $1"
}
for _ in 1 2; do
    ok admin split-chains --wait
    still_full "a split"
done
kill_9 node-1
kill_9 master-1
start_master 1
refused 7 'no more objects' "$catena" put tree/1 data/more
start_node 1
still_full "the loss of a node and the master"
for id in 1 2 3; do kill_9 "node-$id"; done
stop master-1
start_master 1
for id in 1 2 3; do start_node "$id"; done
still_full "a restart of everything"
touch enough
wait "$writer"
ok rm data/old/1
ok put tree/1 data/more
all_alive
