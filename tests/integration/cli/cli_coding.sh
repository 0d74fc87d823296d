#!/usr/bin/env bash
# Erasure coding as an operator sees it: admin bucket-coding, status, admin damaged, drains and metrics.
#
#   cli_coding.sh BIN policies|events|level_8
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
. "$(dirname "$0")/../lib/commands.sh"

size=$((4 << 20))
coding=(admin bucket-coding)
hosts_per_rack=1

start_host() { start_node "$1" --host "host-$1" --zone "rack-$(($1 / hosts_per_rack))" --purge-grace 1s; }
# start_cluster HOSTS MASTER-OPTION...: with one node per host, and a large and a small object in the bucket photos.
start_cluster() {
    local id
    found 1 --admin-listen 127.0.0.1:0 "${@:2}"
    for id in $(seq "$1"); do start_host "$id"; done
    ok admin init --chains 2 --replicas 3
    healthy
    until_true 60 "the feature level is on" status_is '.features >= 8'
    head -c "$size" /dev/urandom >"$work/large"
    head -c 100000 /dev/urandom >"$work/small"
    ok mb photos
    ok put "$work/large" photos/large
    ok put "$work/small" photos/small
}
printed() { grep -qE -- "$1" "$work/stdout" || complain "line ${BASH_LINENO[0]}: no /$1/ in: $(<"$work/stdout")"; }
reads() { "$catena" cat "photos/$1" | cmp -s - "$work/$1" || complain "line ${BASH_LINENO[0]}: cannot read $1"; }
has_metric() { page master-1 /metrics | grep -xF "catena_cluster_$1"; }
exports() { until_true 60 "the leader exports $1" has_metric "$1"; }
margin_is() { until_true 60 "the margin is $1" status_is ".coding.margin == $1 and .degraded.chains_down == 0"; }
is_degraded() {
    "$catena" status --check >"$work/stdout"
    [ $? -eq 9 ] || complain "line ${BASH_LINENO[0]}: status --check does not exit with 9"
}

bad_input() {
    local value
    for value in '' 4 4+ +2 4+0 1+1 0+0 17+2 4+5 4+2+1 '4 + 2' 4294967300+2 on; do
        refused 2 'not a shape.*such as 4\+2' "$catena" "${coding[@]}" photos "$value"
    done
    for value in soon -1 500ms; do refused 2 '--after' "$catena" "${coding[@]}" photos 2+1 --after="$value"; done
    refused 2 '3650 days' "$catena" "${coding[@]}" photos 2+1 --after 99999d
    for value in large -1 18446744073709551615; do
        refused 2 '--min-size' "$catena" "${coding[@]}" photos 2+1 --min-size="$value"
    done
    refused 2 'need a bucket and a shape' "$catena" "${coding[@]}" photos --after 1h
    refused 2 'need a bucket and a shape' "$catena" "${coding[@]}" photos off --min-size 1M
    refused 2 'needs a bucket' "$catena" "${coding[@]}" --wait
    refused 2 'too many' "$catena" "${coding[@]}" photos 2 1
    refused 2 "bucket's name" "$catena" "${coding[@]}" photos/large 2+1
    refused 2 'name the bucket' "$catena" "${coding[@]}" photos@monday 2+1
    refused 3 'no such bucket' "$catena" "${coding[@]}" missing 2+1
    refused 3 'no such bucket' "$catena" "${coding[@]}" missing
    refused 4 '2\+1' "$catena" "${coding[@]}" photos 4+2
    refused 4 '2\+1' "$catena" "${coding[@]}" photos 4+2 --dry-run
    refused 2 'coding-rate.*50MiB' "$catena" admin set coding-rate fast
    refused 2 '1MiB to 1TiB' "$catena" admin set coding-rate 5
}

policies() {
    hosts_per_rack=3
    start_cluster 3
    bad_input
    holds '.result == "planned" and .after_s == 3600 and .min_bytes == 1048576 and
        .tolerance == {disks: 1, hosts: 1} and .tolerance_before == {disks: 2, hosts: 2}' "${coding[@]}" photos 2+1 -n
    holds '.shape == "off"' "${coding[@]}" photos
    holds '.buckets == []' "${coding[@]}"
    holds '.coding == null' status
    refused 0 'loss of a zone.*no spare node.*at least 4 nodes' "$catena" "${coding[@]}" photos 2+1 --dry-run

    ok admin set coding-rate 200MiB
    refused 0 'less than before' "$catena" "${coding[@]}" photos 2+1 --after 90d --min-size 2MiB
    printed '^survives +the loss of 1 disk'
    printed '^before +the loss of 2 disk'
    ok "${coding[@]}"
    printed '^photos +2\+1 +2.0 MiB +90d '
    holds ".min_bytes == 2097152 and .coded_bytes == $size and .backlog_bytes == 0" \
        "${coding[@]}" photos 2+1 --after 0 --wait
    reads large
    ok "${coding[@]}" photos
    printed '^coded +4.0 MiB in 6.0 MiB of fragments; backlog 0 B$'
    holds '.coding | .chunks_coded == 4 and all(.groups[]; .shape == "2+1" and (.nodes | sort) == [1, 2, 3])' \
        locate photos/large
    holds '.coding == null' locate photos/small
    holds '.coding == null' locate photos/missing
    ok status --check --groups
    printed '^coding +4.0 MiB coded in 6.0 MiB of fragments, 6.0 MiB saved; backlog 0 B; smallest margin 1$'
    printed '2\+1 +margin 1 .* nodes [1-3] [1-3] [1-3]$'

    holds '.shape == "off" and .coded_bytes == 0 and .tolerance.disks == 2' "${coding[@]}" photos off --wait
    reads large
    ok rb --force photos
    ok mb photos
    holds '.buckets == []' "${coding[@]}"
}

lose_holders() {
    ok admin maintenance 3 1h
    kill_9 node-3
    margin_is 0
    holds '.alarms == "" and .degraded.groups_degraded > 0' status
    is_degraded
    printed 'one more node can make objects unreadable'
    printed 'margin 0 .* 3 \(unavailable\)'
    refused 2 'coding group' "$catena" admin maintenance 2 1h
    ok admin damaged
    reads large

    kill_9 node-2
    margin_is -1
    exports 'coding_margin -1'
    is_degraded
    printed '^health .*UNREADABLE'
    printed 'catena admin damaged'
    refused 0 'UNREADABLE' "$catena" "${coding[@]}"
    refused 0 'UNREADABLE' "$catena" "${coding[@]}" photos
    refused 0 'UNREADABLE.*not even off' "$catena" "${coding[@]}" photos off --dry-run
    ok locate photos/large
    printed 'group .* 2\+1 .* 3 \(down\)'
    refused 8 'readable again' "$catena" admin damaged
    printed '^UNREADABLE .* fragments +photos/large +version .* waits for node [23]$'
    "$catena" admin damaged --json >"$work/stdout" 2>/dev/null
    jq -e '.complete and [.damaged[] | [.key, .lost, .coded, .state]] == [["large", true, true, "unreadable"]]' \
        "$work/stdout" >/dev/null ||
        complain "not exactly the coded object is listed: $(<"$work/stdout")"
    reads small

    start_host 2
    margin_is 0
    reads large
    until_true 60 "no object is listed" "$catena" admin damaged
    start_host 3
    ok admin maintenance 3 0
    healthy
}

# Overwrites a few bytes in every 256 KiB of a node's values, which hits each fragment.
corrupt_values() {
    local file block
    for file in "$work/node-$1"/store/values/[0-9a-f]*; do
        for block in $(seq 1 64 $(($(stat -c %s "$file") / 4096 - 1))); do
            printf corrupt | dd of="$file" bs=4096 seek="$block" conv=notrunc status=none
        done
    done
}

scrub_holder() {
    local node
    ok admin scrub --wait
    corrupt_values 4
    refused 9 'found and repaired' "$catena" admin scrub --wait
    printed 'corrupt fragment.* found'
    holds '.result == "whole"' admin scrub --wait
    reads large

    for node in $("$catena" status --json | jq '.nodes[].id'); do corrupt_values "$node"; done
    refused 8 'not (rebuilt|repaired)' "$catena" admin scrub --wait
    printed 'fragment.* NOT REBUILT'
    ok rb --force photos
    healthy
}

# With one replica per chain, only fragments stand in the way of a drain.
drain_holder() {
    ok admin set rebalance off
    ok admin set replicas 1
    until_true 60 "the chains have one replica" status_is '[.chains[] | .replicas, (.members | length)] | max == 1'
    local node
    node=$("$catena" status --json | jq '[1, 2, 3] - [.chains[].members[].node] | first')
    refused 2 'coding groups of 3' "$catena" admin node-drain "host-$node"
    refused 2 '2\+1' "$catena" admin node-drain "$node"
    start_host 4
    until_true 60 "node 4 has registered" status_is '.hosts == 4'
    holds '.chains == 0 and .slots > 0 and .bytes > 0' admin node-drain "$node" --dry-run
    ok admin node-drain "$node" --wait
    kill_9 "node-$node"
    ok admin node-remove "$node"
    holds "[.coding.groups[].slots[] | .node != $node and .is_available] | all" status
    reads large
}

events() {
    start_cluster 3
    ok "${coding[@]}" photos 2+1 --after 0 --wait
    exports "coded_bytes $size"
    exports "coding_saved_bytes $((size * 3 / 2))"
    exports 'coding_margin 1'
    lose_holders
    drain_holder
    scrub_holder
}

level_8() {
    start_cluster 3 --features-max 8
    refused 1 'feature level 9' "$catena" "${coding[@]}" photos 2+1
    holds '.coding == null and .is_healthy' status
}

"$2"
all_alive
