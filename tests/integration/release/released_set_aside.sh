#!/usr/bin/env bash
# The set-aside copies that a release has written are recovered and discarded, also one that it has moved only in part.
# It refuses a directory that has a preserved copy, changes nothing in it, and takes it back afterwards (R62).
# A release that makes preserved copies itself has to serve today's, and to recover from today's nodes.
#
#   released_set_aside.sh BIN COMMIT     COMMIT: the release, of tests/releases.txt
set -uo pipefail
old=$("$(dirname "$0")/../../lib/released" "$2") || exit
level=$(awk -v commit="$2" '$2 == commit { print $1 }' "$(dirname "$0")/../../releases.txt")
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
# shellcheck source=tests/integration/lib/restarts.sh
. "$(dirname "$0")/../lib/restarts.sh"

start_old() { bin=$old start_node 1; }
contents() { (cd "$work/node-1" && find . -type f ! -name catena.lock -exec cksum {} + | sort); }

found 1 --features-max "$level"
start_old
start_node 2
must "$catena" admin init --chains 1 --replicas 2
healthy

say "a copy that the release has set aside"
lose_writes whole 20
start_old
until_true 60 "that the copy is set aside" copies_are 'map(.state) == ["set-aside"]'
has_folders=$(folders)
stop node-1
start_node 1
recover_and_discard whole

if [ -n "$has_folders" ]; then
    say "a node of the release serves today's copy"
    lose_writes back 20
    start_node 1
    until_true 60 "that the copy is set aside" copies_are 'map(.state) == ["set-aside"]'
    stop node-1
    start_old
    until_true 60 "that node 1 is back in its chain" all_have 2
    echo newer | "$catena" put -q - back/1 || die "put"
    recover_and_discard back
    must "$catena" cp -r --recovered catena:back-recovered/ catena:back/
    same "a newer write, and a lost one" "$("$catena" cat back/1 back/2 | xargs)" "newer 2"

    say "what the release's command has recovered replaces nothing"
    lose_writes command 20
    start_node 1
    until_true 60 "that node 1 is back in its chain" all_have 2
    catena=$old/catena recover_and_discard command
    echo newer | "$catena" put -q - command/1 || die "put"
    must "$catena" cp -r --recovered catena:command-recovered/ catena:command/
    same "a newer write, and a lost one" "$("$catena" cat command/1 command/2 | xargs)" "newer 2"
    all_alive
    exit
fi

if [ "$level" -ge 10 ]; then # earlier ones go on
    say "a copy that it has begun to move, until a corrupt chunk stopped it"
    lose_writes half 300
    flip_large half "$work/node-1/store/values"
    start_old
    until_true 60 "that the release is stuck" copies_are 'any(.state == "moving" and .objects > 0 and .corrupt)'
    stop node-1
    flip_large half "$work/node-1/store/values"
    start_node 1
    recover_and_discard half
fi

say "the release refuses a directory with a preserved copy"
lose_writes new 20
start_node 1
until_true 60 "that node 1 is back in its chain" all_have 2
stop node-1
before=$(contents)
refused 1 'written by another version' "$old/catena-node" --id 1 --dir "$work/node-1" --masters "$CATENA_MASTERS"
same "the directory" "$(contents)" "$before"
start_node 1
recover_and_discard new
stop node-1
start_old
healthy
all_alive
