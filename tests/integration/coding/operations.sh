#!/usr/bin/env bash
# An operator's procedures on a cluster with coded objects.
#
#   operations.sh BIN CASE
set -uo pipefail
# shellcheck source=tests/integration/coding/lib.sh
. "$(dirname "$0")/lib.sh"

# with_full_margin FILTER: a condition for `eventually` that also records any loss of margin on the way.
with_full_margin() {
    "$catena" status --json >"$work/status" || return
    jq -c '.coding | select(.margin < 2)' "$work/status" >>"$work/degraded"
    jq -e "$1" "$work/status"
}

case_grow_drain() {
    local holders='[.coding.groups[] | select(.bytes > 0).slots[] | .node, .outgoing]'
    coded_cluster 6
    must admin set delete-after 0
    refused 2 '4\+2|coding' "$catena" admin node-drain 1
    nodes_up 7
    eventually "the new node gets fragments" with_full_margin "($holders | any(. == 7)) and .coding.slots_rebuilding == 0"
    must admin node-drain 1
    write second
    eventually "node 1 holds nothing" with_full_margin "$holders | all(. != 1)"
    [ ! -s "$work/degraded" ] || complain "a move has cost margin: $(head -n 1 "$work/degraded")"
    must admin node-drain 1 --wait
    eventually "its space returns" values_below 1000000 "$work/node-1"
    stop node-1
    must admin node-remove 1
    all_coded 4+2
    settled 2
    read_without 2 3
}

case_maintenance() {
    local slots='[.coding.groups[] | select(.bytes > 0) | [.id, .slots[].node]] | sort' before
    coded_cluster 6
    must admin set rebalance off
    must admin set replace-after 1
    must admin maintenance 1 1h
    must admin maintenance 2 1h
    refused 2 'would be unreadable' "$catena" admin maintenance 3 1h
    must admin maintenance 2 0
    before=$(status_is "$slots")
    stop node-1
    nodes_up 7
    expect "the replace delay has passed" '.coding.margin == 1 and .nodes[0].maintenance_ms < 3592000'
    read_back "during the maintenance"
    [ "$(status_is "$slots")" = "$before" ] || complain "the slots of a node in maintenance have moved"
    write second
    remove "$work/in/first-7"
    nodes_up 1
    must admin maintenance 1 0
    all_coded 4+2
    settled 2
    read_without 2 3
}

# The masters answer BUSY until the holders have reported, and the commands wait for that.
case_after_restart() {
    new_cluster 5 1
    write first 2000000
    code 2+2
    settled 2
    kill_9 master-1
    start_master 1
    must admin maintenance 1 1h
    must admin maintenance 1 0
    nodes_down 2
    nodes_up 2
    must admin maintenance 3 1h
    must admin maintenance 3 0
    settled 2
    kill_9 master-1
    start_master 1
    must admin node-drain 5
}

api_put_answers() { # PATTERN PATH [BODY]: the pattern is for the body, followed by the status
    curl -sS --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 -u "OPS:$admin_secret" -w ' %{http_code}' \
        -X PUT "http://$admin_address/v1/$2" ${3:+--json "$3"} | tr -d '\n' | tee /dev/stderr | grep -E -- "$1" >/dev/null
}

# 2+1 needs all three hosts, but only one node of each, so the masters refuse only a host's last node.
case_whole_host() {
    nodes_per_host=3
    new_cluster 7 1
    write first 2000000
    code 2+1
    must admin key create OPS --admin on --json
    admin_secret=$(jq -r .secret "$work/stdout")
    start_gateway "$bin" --admin-api
    admin_address=$(sed -n 's/.* admin=\([^ ]*\).*/\1/p' "$work/gateway.ready")
    eventually "the gateway knows the key" api_put_answers 'too few hosts.* 400$' nodes/7/drain
    refused 2 'drain a node: without node 7, too few hosts' "$catena" admin node-drain 7
    must admin node-drain 2 --wait
    refused 2 'without node 3, too few hosts.*as they were' "$catena" admin node-drain host1
    api_put_answers 'without node 3.*as they were.* 400$' hosts/host1/drain || complain "the API's drain"
    must status
    [ "$(awk '/ drain(ed|ing):/ { print $1 }' "$work/stdout")" = 2 ] || complain "not just node 2: $(<"$work/stdout")"

    say "with 4+3, the fourth node in maintenance is refused"
    switch_off
    must admin node-undrain 2
    code 4+3
    expect "the old groups take no data" 'all(.coding.groups[]; .shape == "4+3" or (.is_open | not))'
    settled 3
    must admin maintenance 7 1h
    must admin maintenance 1 1h
    refused 2 'without node 3.*unreadable.*as they were' "$catena" admin maintenance host1 5h
    api_put_answers 'without node 3.*as they were.* 400$' hosts/host1/maintenance '{"seconds": 18000}' ||
        complain "the API's maintenance"
    status_is '[.nodes[] | select(.maintenance_ms > 0) | [.id, .maintenance_ms <= 3600000]] == [[1, true], [7, true]]' ||
        complain "a refused maintenance has changed nodes"
    must admin maintenance 7 0
    must admin maintenance host1 5h
    expect "the host is in maintenance" '[.nodes[] | select(.maintenance_ms > 3600000).id] == [1, 2, 3]'
}

case_split() {
    new_cluster 6 1
    write_many first 16 700000
    half_coded 4+2
    must admin split-chains --wait
    read_back "after a split during coding"
    full_speed
    all_coded 4+2
    must admin split-chains --wait
    all_coded 4+2
    must admin scrub --wait
    remove "$work"/in/first{1..8}-1
    all_coded 4+2
    settled 2
    read_without 1 2
    switch_off
    read_back "from replicas"
}

case_planned_stop() {
    local name
    new_cluster 6 2
    write_many first 12 1500000
    half_coded 4+2
    must admin stop
    read_back "from a stopped cluster"
    for name in node-{1..3} master-1 node-{4..6}; do stop "$name"; done
    start_master 1 --restart-grace 30s
    nodes_up {6..1}
    full_speed
    all_coded 4+2
    settled 2
    read_without 1 2
}

restore_from() { # BACKUP OPTION...
    kill_9 master-1
    rm -r "$work/master-1"
    start master-1 "$work/master-1" "$bin/catena-master" --id 1 --dir "$work/master-1" --listen "$CATENA_MASTERS" \
        --settle 500ms --restore "$work/$1" "${@:2}"
    eventually "the restored master leads" "$catena" admin restore-confirm --yes
}

case_restore() {
    new_cluster 6
    must admin backup "$work/before-coding"
    write first
    code 2+2
    must admin backup "$work/other-shape"
    code 4+2
    restore_from before-coding
    read_back "after a restore from a backup without groups"
    write second
    all_coded 4+2
    settled 2
    nodes_down 6
    restore_from other-shape --without 6
    read_back "after a restore with outdated groups and a lost holder"
    nodes_up 7
    "$catena" admin node-remove 6 >/dev/null 2>&1
    remove "$work/in/first-7"
    write third 2000000
    all_coded 4+2
    settled 2
    read_without 1 2
}

# Sets $stale to a replica of the only chain, which then leaves the chain but keeps its data.
leave_stale_replica() {
    coded_cluster 7 1
    must admin set rebalance off
    read -r stale _ <<<"$(chain_nodes .)"
    stop "node-$stale"
    must admin set replace-after 1
    expect "node $stale is replaced" "([.chains[0].members[] | select(.role != \"joiner\")] | length == 3) and
        all(.chains[0].members[], .coding.groups[].slots[]; .node != $stale) and .coding.margin == 2"
    must admin set replace-after 300
}

# All replicas are lost, the chain is restarted from the stale one, and they return.
restart_from_stale() {
    local replicas
    read -ra replicas <<<"$(chain_nodes .)"
    kill_9 master-1 # so that it has no time to add replicas
    nodes_down "${replicas[@]}"
    start_master 1 --settle 500ms
    nodes_up "$stale"
    eventually "the chain is restarted" "$catena" admin chain-restart-from 0 "$stale" --yes
    nodes_up "${replicas[@]}"
    expect "the chain has three replicas" '[.chains[0].members[] | select(.role != "joiner")] | length == 3'
}

case_rescue() {
    leave_stale_replica
    write missed
    all_coded 4+2
    restart_from_stale
    mkdir "$work/missed"
    mv "$work"/in/missed-* "$work/missed"
    read_back "that the stale replica had"
    expect "status names the set-aside copies" '.alarms | test("admin recover")'
    say "a scrub must not take their fragments for garbage"
    must admin scrub --wait
    must admin recover
    must cp -r catena:data-recovered "$work/recovered"
    diff -r "$work/missed" "$work/recovered" || complain "the recovered objects differ"
    must admin discard all --yes
    say "the fragments of the lost objects go only on an order of their own"
    eventually "their space is shown" lost_fragments_are '.[0].bytes > 0'
    "$catena" admin discard 0 --fragments && complain "fragments were discarded without --yes"
    lost_fragments_are '.[0].discarded == false' || complain "the order was given without --yes"
    must admin discard 0 --fragments --yes
    eventually "they are gone" lost_fragments_are 'length == 0'
    settled 2
    read_without 1 2
}

lost_fragments_are() { # CONDITION
    "$catena" admin set-aside --json | jq -e ".lost_fragments | $1"
}

is_somewhere() { # FILE
    "$catena" admin recover
    "$catena" cat --timeout 2 "data-recovered/${1##*/}" | cmp - "$1" || "$catena" cat --timeout 2 "data/${1##*/}" | cmp - "$1"
}

# The stale replica's stubs name fragments that are gone, so the returning replicas have the only way to the bytes.
case_rescue_reshaped() {
    local file
    leave_stale_replica
    code 3+2
    restart_from_stale
    for file in "$work"/in/*; do eventually "${file##*/} is readable or recovered" is_somewhere "$file"; done
}

# Sets $stale to a replica, which is replaced and stays down.
replace_replica() {
    read -r stale _ <<<"$(chain_nodes .)"
    stop "node-$stale"
    expect "node $stale is replaced" "([.chains[0].members[] | select(.role != \"joiner\")] | length == 3) and
        all(.chains[0].members[], .coding.groups[]?.slots[]; .node != $stale)"
}

# The fragments were deleted with the objects, so only a replica from before coding has their bytes.
case_rescue_older() {
    local older name
    mkdir "$work/lost"
    new_cluster 5 1
    must admin set rebalance off
    must admin set replace-after 1
    for name in deleted grown intact replaced; do write "$name" 300001; done
    replace_replica
    older=$stale
    must append "$work/in/intact-1" data/grown-1
    cp "$work"/in/{deleted,grown}-1 "$work/lost"
    cat "$work/in/intact-1" >>"$work/in/grown-1"
    write replaced 300002
    code 2+1
    replace_replica
    must admin set replace-after 300
    remove "$work"/in/{deleted,grown,replaced}-1
    all_coded 2+1
    restart_from_stale
    nodes_up "$older"
    expect "node $older has set objects aside" ".alarms | test(\"node [0-9, ]*${older}[0-9, ]*: objects that\")"
    must admin recover --timeout 2
    must cp -r catena:data-recovered "$work/recovered"
    diff -r "$work/lost" "$work/recovered" || complain "the recovered objects differ"
    must admin discard all --yes
}

# Only a superseded copy has the object that was deleted, and several copies have the others.
case_rescue_dry_run() {
    local source superseded name
    new_cluster 5 1
    must admin set rebalance off
    must admin set replace-after 1
    for name in deleted kept; do write "$name" 300001; done
    code 2+1
    replace_replica
    source=$stale
    switch_off
    replace_replica
    superseded=$stale
    must admin set replace-after 300
    remove "$work/in/deleted-1"
    write missed 100
    stale=$source
    restart_from_stale
    nodes_up "$superseded"
    eventually "four copies are set aside" sh -c "'$catena' admin set-aside --json |
        jq -e '[.copies[] | select(.state == \"set-aside\")] | length == 4'"
    must admin recover --timeout 2 --json --dry-run
    jq 'del(.result) | .objects |= sort' "$work/stdout" >"$work/planned"
    must admin recover --timeout 2 --json
    jq -e '[.objects[].key] | sort == ["deleted-1", "kept-1", "missed-1"]' "$work/stdout" ||
        complain "recovered: $(cat "$work/stdout")"
    jq 'del(.result) | .objects |= sort' "$work/stdout" | diff "$work/planned" - || complain "the dry run differs"
}

run_case "$2"
