#!/usr/bin/env bash
# A holder whose store is damaged as a whole. It holds no replica, so only its fragments can show the damage.
#
#   stores.sh BIN CASE
set -uo pipefail
# shellcheck source=tests/integration/coding/lib.sh
. "$(dirname "$0")/lib.sh"

begin() {
    coded_cluster 6 1
    read -r victim second third <<<"$(chain_nodes not)"
}

# Without two other holders, a read needs every fragment of the victim.
expect_repair() { # LOG_EVENT
    eventually "node $victim logs $1" grep "$1" "$work/node-$victim.log"
    nodes_down "$second"
    # Until the master has noticed that, the victim's damage alone gives the same margin.
    expect "node $victim lacks nothing" "any(.nodes[]; .id == $second and .state == \"down\") and .coding.margin == 1"
    read_without "$third"
    nodes_up "$second"
}

case_lost_file() {
    begin
    nodes_down "$victim"
    rm "$work/node-$victim"/store/values/*.seg
    nodes_up "$victim"
    expect_repair event=fragment_corrupt
}

case_rolled_back() {
    begin
    nodes_down "$victim"
    cp -a --sparse=always "$work/node-$victim/store" "$work/older"
    nodes_up "$victim"
    write second
    all_coded 4+2
    nodes_down "$victim"
    rm -r "$work/node-$victim/store"
    mv "$work/older" "$work/node-$victim/store"
    nodes_up "$victim"
    expect_repair state=comparing
}

run_case "$2"
