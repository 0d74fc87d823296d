# shellcheck shell=bash
# Cases of server.sh: too many clients, an option that was left over, chains that wait, and files that are deleted
# while it runs.

is_crowded() { [ "$(http --max-time 3 127.0.0.1:8333/_catena/health/live)" = 000 ]; }

# Clients keep all connections busy, so the server's own check is not accepted.
case_crowded() {
    local i clients=()
    CATENA_ROOT_SECRET=a-long-secret serve --gateway-option connections=8 a
    is 200 "$(s3 admin:a-long-secret data/key -X PUT -d value)"
    for i in $(seq 8); do
        curl -s --rate 20/s --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
            -u admin:a-long-secret '127.0.0.1:8333/data/key?n=[1-400]' >"values-$i" &
        clients+=($!)
    done
    until_true 15 "no connection is free" is_crowded
    wait "${clients[@]}"
    ! grep 'server_waiting.*gateway to answer' log || complain "load made the host unready"
    await ready
    stop server
}

# Two servers, since each case takes a minute. The second one's gateway only refuses, with no connection to spare.
case_gateway_hangs() {
    local i gateway began clients=()
    catena server --chains 4 --s3-listen 127.0.0.1:9333 --admin-listen 127.0.0.1:9334 --health-listen 127.0.0.1:9335 \
        --cluster-port 9000 --gateway-option connections=8 crowded >crowded.out 2>crowded.log &
    pid_of["crowded"]=$!
    until_true 60 "the crowded server is ready" grep event=server_ready crowded.log
    for i in $(seq 8); do
        curl -s --rate 5/s '127.0.0.1:9333/absent/key?n=[1-3000]' >/dev/null &
        clients+=($!)
    done
    until_true 60 "its probe is crowded out" grep 'server_waiting.*gateway to answer' crowded.log

    export CATENA_SERVER=$PWD/a
    serve a
    store_files
    gateway=$(child gateway)
    kill -STOP "$gateway"
    began=$SECONDS
    until_true 200 "the gateway is restarted" is_replaced gateway "$gateway"
    [ $((SECONDS - began)) -ge 60 ] || complain "it was restarted after $((SECONDS - began)) s"
    await ready
    check_files
    is "1 4" "$(grep -c 'event=process_hung name=gateway' log) $(grep -c event=process_started log)"
    ! grep event=process_hung crowded.log || complain "a gateway that answers was killed"
    kill "${clients[@]}"
    stop server
    stop crowded
    unset CATENA_SERVER
}

case_restore_left_over() {
    disk a && disk b && disk c
    serve a b c && store_files && stop server
    mkdir shelf && mount --bind a shelf && umount a
    mounts+=("$PWD/shelf")
    launch catena server --restore b/master.backup a b c
    until_true 30 "the server waits" grep 'server_waiting.*the disk of the master, before --restore' log
    mount --bind shelf a
    await ready && check_files && stop server
    ! grep -E 'event=restor(ed|ing)' log || complain "the master was restored"
}

root_s3() { s3 admin:a-long-secret "$@"; }
can_list() { [ "$(root_s3 data)" = 200 ]; }
is_answered_with() { # PATTERN PATH CURL_OPTION...
    curl -s --max-time 5 --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
        -u admin:a-long-secret "127.0.0.1:8333/$2" "${@:3}" | grep -- "$1"
}
is_refused_at_once() { is_answered_with 'SlowDown.*no live replica' "$@"; }

# The chains of node 103 are down, and the others serve.
only_its_keys_are_closed() {
    local key closed=()
    await ready && await started
    until_true 60 "the planned stop ends" status_is '.stop == "none" and .degraded.chains_frozen == 0'
    ! catena status --check >/dev/null || complain "status --check passes"
    until_true 60 "listings are refused" is_refused_at_once data
    for key in $(seq 24); do
        if catena locate --json "data/$key" | jq -e '.members[0].node == 103' >/dev/null; then
            closed+=("$key")
            must is_refused_at_once "data/$key"
            must is_refused_at_once "data/$key" -X PUT -d value
        else
            is 200 "$(root_s3 "data/$key")"
            is 200 "$(root_s3 "data/$key" -X PUT -d value)"
        fi
    done
    ((${#closed[@]} > 0 && ${#closed[@]} < 24)) || complain "closed keys: ${closed[*]}"
    is 200 "$(http 127.0.0.1:8333/_catena/health/ready)"
    is 200 "$(root_s3 "made" -X PUT)"
    is 200 "$(root_s3 "made?location=")"
    is 200 "$(root_s3 "declared?object-lock=")"
}

case_chains_wait() {
    export CATENA_ROOT_SECRET=a-long-secret
    disk a && disk b && disk c
    serve --chains 6 --replicas 1 a b c && stop server
    cp -a c older
    serve --replicas 1 a b c
    must s3 admin:a-long-secret 'data/[1-24]' -X PUT -d value
    stop server
    cp -a c current

    say "all nodes run, but one has an older copy of its disk"
    wipe c && cp -a older/. c
    launch catena server --replicas 1 --buckets declared:object-lock a b c
    only_its_keys_are_closed
    stop server

    say "its disk is not mounted"
    mkdir shelf && mount --bind c shelf && umount c
    mounts+=("$PWD/shelf")
    launch catena server --replicas 1 a b c
    await ready
    until_true 60 "listings are refused" is_refused_at_once data

    say "the current disk returns"
    wipe shelf && cp -a current/. shelf && mount --bind shelf c
    await replicated
    until_true 30 "listings work" can_list
    is "$(printf '200%.0s' $(seq 24))" "$(root_s3 'data/[1-24]' -I)"

    say "a GET of a corrupt chunk names the cause"
    { head -c 5000 /dev/urandom && printf 'the-first-chunk' && head -c 3M /dev/urandom; } >large
    is 200 "$(root_s3 data/large -T large)"
    stop server
    grep -obaH the-first-chunk ./[abc]/node/store/values/* | while IFS=: read -r file offset _; do
        printf rot | dd of="$file" bs=1 seek="$offset" conv=notrunc status=none
    done
    serve --replicas 1 a b c
    must is_answered_with 'InternalError.*checksum' data/large --max-time 60
    stop server
    unset CATENA_ROOT_SECRET
}

is_whole() { catena health -q replicated && catena status --check; }
is_scrubbing() { catena status --json | jq -e 'any(.scrubs[]; .node == 103 and .is_running)'; }
has_started() { [ "$(grep -c 'event=started id=.* supervisor=' log)" -gt "$1" ]; }
# The process stands still meanwhile, or it may create a file in a folder that is being removed.
behind_back_of() { # PROCESS COMMAND...
    local pid
    pid=$(sed -nE "s/.* process=$1 event=started .* pid=([0-9]+).*/\1/p" log | tail -n 1)
    kill -STOP "$pid" || die "$1 does not run"
    must "${@:2}"
    kill -CONT "$pid"
}
# COMMAND... takes FOLDER from NODE, which stops, starts again and is filled.
loses() { # NODE FOLDER COMMAND...
    local starts
    starts=$(grep -c 'event=started id=.* supervisor=' log)
    behind_back_of "node-$1" "${@:3}"
    until_true 30 "node $1 misses $2" grep "$2 was deleted" log
    until_true 30 "the node starts again" has_started "$starts"
    until_true 90 "the host is whole" is_whole
    check_files
}

case_emptied() {
    local held
    disk a && disk b && disk c
    serve a b c && await replicated && store_files
    loses 103 c/node/store rm -r c/*
    until_true 30 "the server notices" grep 'directory_emptied directory=.*/c' log
    must test -f c/volume -a -f c/volume.copy -a -S c/server.sock
    refused 1 'in use' catena server c
    stop server
    serve a b c && await replicated && stop server
    ! grep directory_out_of_service log || complain "the next start lacks a disk"

    say "the only master does not begin a new cluster"
    serve a b c && await replicated
    held=("$(child node-101)" "$(child master)")
    kill -STOP "${held[@]}" # so that neither is started again before the server has noticed
    mkdir a/.removed && mv a/* a/.removed && rm -rf a/.removed
    until_true 30 "the server notices" grep 'directory_emptied directory=.*/a' log
    kill -CONT "${held[@]}"
    until_true 60 "the server asks for a restore" grep 'no directory holds the master.*--restore' log
    # shellcheck disable=SC2154 # daemons.sh sets it
    wait "${pid_of[server]}"
    is 1 $?
    serve --restore b/master.backup a b c && await replicated && check_files && stop server
}

case_folders_deleted() {
    disk a && disk b && disk c
    serve a b c && await replicated && store_files && stop server
    serve a b c && await replicated
    loses 102 b/node/store/journal rm -r b/node/store/journal
    loses 103 c/node/store/values rm -r c/node/store/values
    loses 102 b/node/store rm -r b/node/store
    mv a/master/store a/master/moved
    until_true 30 "the master writes its store again" grep 'store_rewritten dir=.*/a/master/store' log
    say "what was only renamed is kept"
    find a/node/store/values -name '*.seg' -printf '%f\n' >segments
    loses 101 a/node/store mv a/node a/node.old
    must test -s segments
    (cd a/node.old/store/values && xargs ls) <segments >/dev/null || complain "values were deleted"
    mv a/master a/master.old
    until_true 30 "the master stops" grep 'a/master was deleted' log
    must test -f a/master.old/store/CURRENT
    stop server
}

# The node returns without a record of any pass, which is not the end of the one that was ordered.
case_emptied_in_scrub() {
    local scrub status=0
    disk a && disk b && disk c
    serve a b c && await replicated && store_files
    must catena admin scrub --wait
    catena admin scrub 103 --wait --rate 1KiB >scrubbed 2>&1 &
    scrub=$!
    until_true 30 "the pass runs" is_scrubbing
    mv c/node c/node.old
    kill -KILL "$(child node-103)"
    wait "$scrub" || status=$?
    is 1 "$status"
    must grep 'node 103 was stopped' scrubbed
    stop server
}
