#!/usr/bin/env bash
# Erasure coding with the clients and the servers of earlier releases.
#
#   releases.sh BIN CASE COMMIT
set -uo pipefail
# shellcheck source=tests/integration/coding/lib.sh
. "$(dirname "$0")/lib.sh"

old=$("$repository/tests/lib/released" "$3") || exit
today=$bin

old_client_reads() { "$old/catena" cat "$1" | cmp - "$work/in/${1#*/}" || complain "the old client cannot read $1"; }

case_old_clients() {
    coded_cluster 6
    must mb plain
    must put "$work/in/first-7" plain/first-7
    old_client_reads plain/first-7
    old_client_reads data/first-1
    # `refused` allows a minute, so a client that retried until its deadline would fail here.
    refused 1 'erasure.cod.*(upgrade|newer)' "$old/catena" cat data/first-7 --timeout 100
    say "$(cat "$work/stderr")"
    [ ! -s "$work/stdout" ] || complain "the old client has printed bytes of a coded object"

    say "everything but reading the bytes works"
    catena=$old/catena must stat data/first-7
    catena=$old/catena must ls data
    catena=$old/catena must status --check
    catena=$old/catena write second 2000000
    catena=$old/catena remove "$work/in/first-6"
    all_coded 4+2
    read_back "with today's client"

    start_gateway "$old"
    python3 - "$url" <<'END' || complain "the old gateway"
import sys
from s3_signer import Client
client = Client(sys.argv[1], "AKIATEST", "secret-of-the-test")
assert client.request("GET", "plain", "first-7").status == 200
answer = client.request("GET", "data", "first-7")
assert answer.status >= 400 and answer.status not in (404, 503), (answer.status, answer.body)
END
    switch_off
    old_client_reads data/first-7
}

replace() { # PROGRAMS NAME...: restarts them one by one with the programs in that directory
    local name
    bin=$1
    for name in "${@:2}"; do
        stop "$name"
        if [ "$name" = master-1 ]; then start_master 1; else nodes_up "${name#*-}"; fi
        eventually "$name is back" "$catena" status --check
    done
}
is_refused() {
    refused 1 'feature level|older software' "$catena" admin bucket-coding data 2+1
    read_back "$1"
}

case_upgrade() {
    bin=$old
    new_cluster 3
    catena=$old/catena write first
    is_refused "from old servers"
    replace "$today" master-1 node-{1,2}
    is_refused "during the upgrade"
    replace "$today" node-3
    is_refused "from new servers at the old level"
    write second
    replace "$old" node-{3,2,1} master-1
    catena=$old/catena must admin scrub --wait
    replace "$today" master-1 node-{1..3}
    must admin set features 9
    code 2+1
    read_without 1
    settled 1
    replace "$today" master-1 node-{1..3}
    read_back "after a rolling restart"
}

rebuild() { # NODE
    nodes_down "$1"
    wipe "$1"
    nodes_up "$1"
    settled 1
}

# Each release reads, scrubs and rebuilds what the other has coded.
case_released_store() {
    bin=$old
    new_cluster 4
    catena=$old/catena write first
    catena=$old/catena code 3+1
    must admin bucket-coding data --wait
    must locate data/first-7
    said 'erasure-coded: 4 of 4'
    replace "$today" master-1 node-{1,2}
    write mixed
    must admin bucket-coding data --wait
    all_coded 3+1
    refused 1 'node 3 may hide damage' "$catena" admin scrub --wait
    replace "$today" node-{3,4}
    must admin scrub --wait
    rebuild 1
    read_without 2
    remove "$work/in/first-6"
    write second
    all_coded 3+1
    settled 1

    replace "$old" master-1 node-{1..4}
    catena=$old/catena must admin scrub --wait
    rebuild 3
    catena=$old/catena read_without 4
    settled 1
    replace "$today" master-1 node-{1..4}
    switch_off
    read_back "from replicas"
}

run_case "$2"
