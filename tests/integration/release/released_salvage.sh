#!/usr/bin/env bash
# Today's salvage reads what a release has written, after a clean stop and after a crash.
#
#   released_salvage.sh BIN COMMIT     COMMIT: the release, of tests/releases.txt
set -uo pipefail
old=$("$(dirname "$0")/../../lib/released" "$2") || exit
level=$(awk -v commit="$2" '$2 == commit { print $1 }' "$(dirname "$0")/../../releases.txt")
# shellcheck source=tests/integration/salvage/lib.sh
. "$(dirname "$0")/../salvage/lib.sh"
today=$catena
bin=$old catena=$old/catena

write_tree() { # NAME
    local i
    mkdir -p "$work/in/data/$1"
    for i in 0 1 5 30 100 200 300 1500; do head -c $((i * i)) /dev/urandom >"$work/in/data/$1/$i"; done
    must cp -r "$work/in/data/$1" "catena:data/$1"
    must rm "data/$1/30"
    rm "$work/in/data/$1/30"
}

found 1
start_node 1
must admin init --chains 4 --replicas 1
healthy
must mb data
[ "$level" -eq 0 ] || expect "the feature level is $level" ".features == $level"
write_tree flushed
stop node-1
start_node 1
healthy
write_tree logged
kill_all

catena=$today
if [ "$level" -ge 3 ]; then
    salvage 0 "$work/node-1"
else # their nodes store no cluster map
    salvage 8 "$work/node-1"
    reported '[.findings[] | [.kind, .chain]] == [["gap", null]]'
    mv "$work/in/data" "$work/in/_bucket-1"
fi
came_out "from what release $2 was given"
[ "$failures" -eq 0 ] && say "ok"
