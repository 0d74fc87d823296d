#!/usr/bin/env bash
# One of three hosts with three disks each leaves a 4+2 bucket without a margin, and returns (R156, R157).
#
#   reboot.sh BIN CASE
set -uo pipefail
# shellcheck source=tests/integration/coding/lib.sh
. "$(dirname "$0")/lib.sh"

nodes_per_host=3
slots='[.coding.groups[] | select(.bytes > 0) | [.id, .slots[].node]] | sort'
slots_away='[.coding.groups[] | select(.bytes > 0) | .slots[] | select(.node >= 7)] | length'

# Without the wait, the rebuild would begin after 5 s (--last-copies).
expect_wait() { # WHY SLOTS
    expect "status names the wait" ".coding.margin == 0 and
        (.notices | capture(\"7, 8, 9, which $1[^:]*: [a-z ]*(?<s>[0-9]+) s\").s | tonumber < 590)"
    [ "$(status_is "$slots")" = "$2" ] || complain "slots have moved although the nodes $1"
}

case_reboot() {
    local before id
    coded_cluster 9
    must admin set rebalance off
    settled 2
    before=$(status_is "$slots")

    say "a clean stop, and a master that starts later"
    for id in 7 8 9; do stop "node-$id"; done
    expect "the nodes are in maintenance" '[.nodes[] | select(.maintenance_ms > 0) | .id] == [7, 8, 9]'
    kill_9 master-1
    start_master 1 --settle 500ms
    expect_wait stopped "$before"
    nodes_up 7 8 9
    settled 2
    status_is 'all(.nodes[]; .maintenance_ms == 0)' || complain "the maintenance outlasts the return"

    say "a power cut"
    nodes_down 7 8 9
    expect_wait left "$before"
    read_back "without the host"
    for id in 7 8 9; do must admin node-remove "$id"; done
    expect "the slots of removed nodes are rebuilt" '.coding.margin == 2'
}

case_reboot_late() {
    local before id
    reserve=20000000
    for id in {1..9}; do small_disk "$id" 192m; done
    new_cluster 9
    set_shape 4+2
    write_many first 40 6000000
    all_coded 4+2
    settled 2
    must admin set rebalance off
    before=$(status_is "$slots_away")
    eventually "the replicas' space returns" values_below 400000000 "$work"/node-?

    say "there is space for only a part of the rebuild"
    for id in {1..6}; do leave_free "$id" $((reserve + 16000000)); done # the rebuild needs 20 MB on each
    expect "the masters know the free space" 'all(.nodes[:6][]; .used_percent >= 50)'
    must admin set replace-after 0
    nodes_down 7 8 9
    expect "the rebuild stops for lack of space" ".coding.slots_rebuilding == 0 and ($slots_away) < $before and
        (.alarms | test(\"kept for puts\"))"
    write second 200000
    ! grep 'is_full=true' "$work"/node-?.log || complain "a rebuild has filled a disk"

    say "the rebuild completes, and then the host returns"
    rm "$work"/node-?/other
    expect "all slots are rebuilt" ".coding.margin == 2 and ($slots_away) == 0"
    must admin set rebalance on
    nodes_up 7 8 9
    expect "the host has its slots again" "($slots_away) >= $before and .is_healthy"
    settled 2
    read_without 1 2 3
}

run_case "$2"
