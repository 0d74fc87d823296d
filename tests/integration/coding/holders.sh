#!/usr/bin/env bash
# Coded objects while their holders are away, late, empty or corrupt.
#
#   holders.sh BIN CASE
set -uo pipefail
# shellcheck source=tests/integration/coding/lib.sh
. "$(dirname "$0")/lib.sh"

case_basic() {
    new_cluster 4 2
    write first 100 65537 2500001
    code 3+1
    nodes_down 1
    read_back "without node 1"
    wipe 1
    nodes_up 1
    settled 1
    nodes_down 2
    read_back "from rebuilt fragments"
}

case_pairs() {
    local one other
    coded_cluster 6
    for one in 1 2 3 4 5; do
        for other in $(seq $((one + 1)) 6); do
            read_without "$one" "$other"
            settled 2
        done
    done
}

# The records have three replicas, so only two of the four lost nodes may be in the chain.
case_wide() {
    local replicas others
    new_cluster 16 1
    write first
    set_shape 12+4
    said 'survives +the loss of 2 disk'
    all_coded 12+4
    read -ra replicas <<<"$(chain_nodes .)"
    read -ra others <<<"$(chain_nodes not)"
    nodes_down "${others[@]:0:4}"
    read_back "without four holders"
    for id in "${others[@]:0:4}"; do wipe "$id"; done
    nodes_up "${others[@]:0:4}"
    settled 4
    read_without "${replicas[@]:0:2}" "${others[@]:4:2}"
}

case_hosts() {
    local first
    nodes_per_host=3
    coded_cluster 9
    must admin bucket-coding data
    said 'loss of 2 disk.s. or 1 host'
    for first in 1 4 7; do
        read_without "$first" $((first + 1)) $((first + 2))
        settled 2
    done
}

case_tls() {
    cd "$work" || exit
    must cert authority
    must cert issue master 1
    must cert issue node {1..6}
    must cert issue operator
    must cert issue client
    cluster_uuid=$("$catena" cert show authority.pem --json | jq -r '.certificates[0].cluster')
    with_tls=yes
    export CATENA_CERTIFICATE=$work/operator.pem
    coded_cluster 6
    refused 2 'only an operator' "$catena" admin bucket-coding data off --certificate client.pem
    nodes_down 1
    wipe 1
    nodes_up 1
    settled 2
    CATENA_CERTIFICATE=$work/client.pem read_without 2 3
    switch_off
    read_back "from replicas"
}

# Paused holders accept connections and never answer.
case_late() {
    local others id workers=()
    coded_cluster 6 1
    read -ra others <<<"$(chain_nodes not)"
    for id in "${others[@]:0:2}"; do workers+=("$(pgrep -P "${pid_of[node-$id]}")"); done
    kill -STOP "${workers[@]}"
    (read_back "while two holders are paused" && write second) || complain "while two holders are paused"
    kill -CONT "${workers[@]}"
    all_coded 4+2
    read_back "afterwards"
}

# In the end every fragment has been rebuilt, most of them from rebuilt ones.
case_rebuild() {
    local first
    coded_cluster 6
    for first in 1 3; do
        nodes_down "$first" $((first + 1))
        wipe "$first"
        wipe $((first + 1))
        nodes_up "$first" $((first + 1))
        settled 2
    done
    say "two nodes never return"
    nodes_down 5 6
    expect "status shows that no margin is left" '.coding.margin == 0 and (.is_healthy | not)'
    remove "$work/in/first-4"
    write second 2000000
    nodes_up 7 8
    must admin set replace-after 1
    expect "the slots are rebuilt on the new nodes" '.coding.margin == 2'
    must admin node-remove 5
    must admin node-remove 6
    must admin set replace-after 300
    all_coded 4+2
    settled 2
    read_without 1 2
}

# The nodes outside the chain store only fragments, data and parity alike. One bit of each is flipped.
corrupt_fragments() {
    python3 - "$work/node-$1/store/values" <<'END' || die "node $1 cannot be corrupted"
import pathlib, sys
for path in pathlib.Path(sys.argv[1]).glob("*.seg"):
    data = path.read_bytes()
    with path.open("r+b") as file:
        for at in range(100000, len(data.rstrip(b"\0")), 200000):
            file.seek(at)
            file.write(bytes([data[at] ^ 1]))
END
}

case_corrupt() {
    local replicas others
    new_cluster 6 1
    write first 12582912
    code 4+2
    read -ra replicas <<<"$(chain_nodes .)"
    read -ra others <<<"$(chain_nodes not)"
    must admin scrub --wait
    say "a scrub meets the corruption first"
    corrupt_fragments "${others[0]}"
    corrupt_fragments "${others[1]}"
    refused 9 'repaired' "$catena" admin scrub --wait
    settled 2
    must admin scrub --wait
    read_without "${replicas[0]}" "${others[2]}"
    settled 2
    say "a reader meets it first"
    corrupt_fragments "${others[2]}"
    read_without "${others[0]}"
    eventually "a scrub finds nothing" "$catena" admin scrub --wait
    read_without "${others[@]:0:2}"
}

lost_keys_are() {
    { "$catena" admin damaged --json || true; } | jq -e "[.damaged[] | select(.lost) | .bucket + \"/\" + .key] | debug | sort == $1"
}

case_beyond_margin() {
    local others
    coded_cluster 6 1
    must mb plain
    must put "$work/in/first-7" plain/large
    read -ra others <<<"$(chain_nodes not)"
    nodes_down "${others[@]}"
    nodes_up 7 8 9
    must admin set rebalance off
    must admin set replace-after 1
    expect "status shows the loss" '.coding | .margin == -1 and .groups_unreadable > 0'
    eventually "the objects are listed by name" lost_keys_are '[range(2; 8) | "data/first-\(.)"]'
    refused 6 'fragment' "$catena" get data/first-7 "$work/partial" --timeout 5
    [ ! -e "$work/partial" ] || complain "a failed download has left a file"
    "$catena" cat plain/large | cmp - "$work/in/first-7" || complain "a replicated object"
    "$catena" cat data/first-1 | cmp - "$work/in/first-1" || complain "a small object"
    must stat data/first-7
    write second 2000000
    remove "$work/in/first-2"
    eventually "a deleted object leaves the list" lost_keys_are '[range(3; 8) | "data/first-\(.)"]'

    say "neither a scrub nor switching off gives up the remaining fragments"
    timeout 60 "$catena" admin scrub --wait >/dev/null 2>&1
    must admin bucket-coding data off
    nodes_up "${others[0]}"
    read_back "after one holder has returned"
    eventually "nothing is listed" lost_keys_are '[]'
    code 4+2
    expect "the margin is back" '.coding.margin == 2'
    read_without "${others[0]}" 7
}

lost_names_are() {
    { "$catena" admin damaged || true; } | awk '{ print $5 }' | sort >"$work/listed"
    printf '%s\n' "$@" | sort | diff - "$work/listed"
}

# Snapshot "a" has the log from before it had chunks, so it stays readable.
case_lost_names() {
    local others name
    new_cluster 5 1
    head -c 1500000 /dev/urandom >"$work/large"
    echo first line >"$work/line"
    must append "$work/line" data/log
    must put "$work/large" data/deleted
    must snapshot create data a
    must append "$work/large" data/log
    must snapshot create data b
    must rm data/deleted
    must append "$work/large" data/log
    must snapshot create data c
    must append "$work/line" data/log
    must mb history
    must versioning history on
    must snapshot create history before
    must put "$work/large" history/key
    must snapshot create history newest
    must put "$work/line" history/key
    must snapshot create history older
    set_shape 4+1 --wait
    must admin bucket-coding history 4+1 --after 0 --wait
    read -ra others <<<"$(chain_nodes not)"
    nodes_down "${others[@]}"
    eventually "every name is listed" lost_names_are data{,@b,@c}/log data@{a,b}/deleted history{,@newest,@older}/key
    for name in data@b/log data@a/deleted; do refused 6 'fragments' "$catena" cat "$name"; done
    must cat data@a/log
    refused 8 'snapshots' "$catena" admin damaged --json
    jq -e '.damaged[] | select(.key == "deleted").snapshots == ["a", "b"]' "$work/stdout" || complain "the JSON"
    must rm data/log
    must snapshot rm data b
    eventually "deleted names leave the list" lost_names_are data@c/log data@a/deleted history{,@newest,@older}/key
}

# The key is as long as it can be, and must not crowd the reason out of the library's error text.
case_lost_over_s3() {
    local others key
    key=$(printf '%01024d' 0)
    new_cluster 5 1
    write first 1500000
    must put "$work/in/first-1" "data/$key"
    set_shape 4+1 --wait
    start_gateway "$bin"
    read -ra others <<<"$(chain_nodes not)"
    nodes_down "${others[@]}"
    python3 - "$url" "$key" <<'END' || complain "the gateway's answer"
import sys
from s3_signer import Client
client = Client(sys.argv[1], "AKIATEST", "secret-of-the-test")
for answer in (client.request("GET", "data", sys.argv[2]),
               client.request("PUT", "data", "copy", headers={"x-amz-copy-source": "data/first-1"})):
    assert answer.status == 503 and b"<Code>ServiceUnavailable<" in answer.body, (answer.status, answer.body)
    assert b"erasure-coded" in answer.body and b"127.0.0.1" not in answer.body, answer.body
END
}

run_case "$2"
