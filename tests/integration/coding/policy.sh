#!/usr/bin/env bash
# Coding policies that cannot be carried out or change half-way, and the disk space that coding frees.
#
#   policy.sh BIN CASE
set -uo pipefail
# shellcheck source=tests/integration/coding/lib.sh
. "$(dirname "$0")/lib.sh"

case_refusals() {
    local shape
    nodes_per_host=2
    new_cluster 6
    for shape in 4 4+ +2 4+0 1+2 17+2 4+5 4-2 4+2x 4294967300+2 ''; do
        refused 2 'not a shape' "$catena" admin bucket-coding data "$shape"
    done
    refused 2 'after' "$catena" admin bucket-coding data 4+2 --after soon
    refused 2 'min-size' "$catena" admin bucket-coding data 4+2 --min-size large
    refused 3 'bucket' "$catena" admin bucket-coding nowhere 4+2
    say "too few nodes, and enough nodes on too few hosts"
    refused 4 '4\+2' "$catena" admin bucket-coding data 12+4
    refused 4 'host.*2\+1' "$catena" admin bucket-coding data 5+1
    set_shape 4+2 --dry-run
    said 'survives +the loss of 2 disk.s. or 1 host'
    said 'before +the loss of 2 disk.s. or 2 host'
    said 'less than before'
    must admin bucket-coding data
    said 'coding +off'
    expect "nothing was switched on" '.coding == null'
}

case_thresholds() {
    new_cluster 6
    write first 1999999 2000000
    must admin bucket-coding data 4+2 --after 1h --min-size 2000000 --wait
    expect "young objects stay replicated" '.coding.coded_bytes == 0'
    must admin bucket-coding data 4+2 --after 3s
    write second 1999999 3000000
    expect "large objects are coded when they are old enough" '.coding | .coded_bytes == 5000000 and .backlog_bytes == 0'
    code 4+2
    say "a coded object is appended to, renamed and replaced"
    head -c 50000 /dev/urandom | tee -a "$work/in/first-1" | "$catena" append - data/first-1 >/dev/null || die "append"
    must mv catena:data/first-2 catena:data/moved
    mv "$work/in/first-2" "$work/in/moved"
    write second 70000
    read_without 1 2
    say "a re-created bucket has no policy"
    remove "$work"/in/*
    must rb data
    must mb data
    write third
    must admin bucket-coding data
    said 'coding +off'
    no_fragments
}

case_reshape() {
    new_cluster 6 2
    write_many first 12 2500000
    half_coded 4+2
    half_coded 3+2
    read_without 1 2
    must admin bucket-coding data off
    read_back "while coding is switched off half-way"
    half_coded 2+2
    full_speed
    code 4+2
    settled 2
    read_without 3 4
    switch_off
    read_back "from replicas"
}

case_full_holder() {
    small_disk 6 256m
    new_cluster 5 2
    must admin set rebalance off
    nodes_up 6
    write_many first 12 2500000
    eventually "node 6 counts" "$catena" admin bucket-coding data 4+2 --dry-run
    half_coded 4+2
    leave_free 6 4000000
    full_speed
    write second
    expect "coding waits" '.coding | .backlog_bytes > 0 and all(.groups[]; .is_open | not)'
    "$catena" status >"$work/stdout"
    said 'node 6'
    read_without 1 2
    remove "$work"/in/first{1..4}-1
    rm "$work/node-6/other"
    all_coded 4+2
    settled 2
    read_without 3 4
}

case_no_room() {
    local id
    for id in {1..6}; do small_disk "$id" 256m; done
    new_cluster 6 2
    must admin set rebalance off
    write_many first 10 6000000
    code 4+2
    eventually "the replicas' space returns" values_below 110000000 "$work"/node-?
    for id in {1..6}; do leave_free "$id" 16000000; done
    expect "the masters know the free space" 'all(.nodes[]; .space_free < 25000000)'
    refused 4 'room for only' "$catena" admin bucket-coding data off
    all_coded 4+2

    say "the space runs out after the command was accepted"
    rm "$work"/node-?/other
    must admin set coding-rate 1MiB
    eventually "coding is switched off" "$catena" admin bucket-coding data off
    for id in {1..6}; do leave_free "$id" 16000000; done
    full_speed
    expect "the return to replicas waits" '.coding.coded_bytes > 0 and (.alarms + .notices | test("space|full"))'
    read_back "on full disks"
    remove "$work/in/first1-1"
    rm "$work"/node-?/other
    no_fragments
    read_back "from replicas"
}

case_space() {
    new_cluster 6
    write_many first 24 8388608
    code 4+2
    remove "$work"/in/first{3..24..3}-1
    all_coded 4+2
    eventually "at most 1.7 bytes per byte" values_below $(($(chunked_bytes) * 17 / 10)) "$work"/node-?
    say "$(cat "$work/polled") for $(chunked_bytes) bytes"
    read_back "after a third was deleted"
    say "a holder misses the deletion of the rest"
    nodes_down 1
    remove "$work"/in/*
    nodes_up 1
    no_fragments
    eventually "all space returns" values_below 6000000 "$work"/node-?
}

# Only the first round changes the policy. In the others, the nodes' last reports say that there is no backlog.
case_wait() {
    local round
    new_cluster 3
    for round in 1 2 3 4 5; do
        write "round$round" 2000000 300000
        if ((round % 2)); then set_shape 2+1 --wait --json; else must admin bucket-coding data --wait --json; fi
        said "\"coded_bytes\": ?$(chunked_bytes),"
    done
}

# Small appends make small chunks, more of them than locate examines.
case_locate() {
    new_cluster 3 1
    write record 60000 1500000
    must append "$work/in/record-2" data/log
    for _ in {1..75}; do must append "$work/in/record-1" data/log; done
    set_shape 2+1 --wait
    must locate data/log
    said '^erasure-coded: [0-9]+ of 138 chunk.s., sampled from 276$'
    must locate data/record-2
    said '^erasure-coded: 2 of 2 chunk.s.$'
    nodes_down 1 2 3
    must locate data/log
    said 'cannot tell whether'
    said '^chain 0'
}

run_case "$2"
