# shellcheck shell=bash
# Hosts for `catena server`. Each has its own network and process namespaces and disks in memory, and all are on one
# bridge without a route to anywhere else. Names resolve only through the test's own /etc/hosts.
# Sourced with $1 = directory of the binaries.
# shellcheck source=tests/lib/namespaces.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../lib/namespaces.sh"
in_namespaces -nm "$@"
unshare -pf --mount-proc true 2>/dev/null || no_namespaces
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/daemons.sh"

subnet=10.79.0
declare -A absent_disk_of # a directory that the host lists although it does not exist
export CATENA_PEERS=a,b,c CATENA_CLUSTER_SECRET=the-secret-of-this-test CATENA_CHAINS=12
export CATENA_ROOT_KEY=admin CATENA_ROOT_SECRET=a-long-root-secret CATENA_BUCKETS=data
export CATENA_MASTER_OPTIONS=settle=1s
export HOME=$work # a single host keeps the markers of its mounts there

add_switch "$subnet.254"
echo "127.0.0.1 localhost" >"$work/names"
echo "hosts: files" >"$work/nsswitch.conf"
mount --bind "$work/names" /etc/hosts || no_namespaces
mount --bind "$work/nsswitch.conf" /etc/nsswitch.conf || no_namespaces

# set_address HOST NUMBER: also makes its name resolve.
set_address() {
    local others
    on "$1" ip addr flush dev cable
    on "$1" ip addr add "$subnet.$2/24" dev cable
    others=$(grep -v " $1\$" "$work/names")
    printf '%s\n%s\n' "$others" "$subnet.$2 $1" >"$work/names"
}

# add_host HOST NUMBER DISK_SIZE...
add_host() {
    local host=$1 disk=0 size
    new_host "$host"
    set_address "$host" "$2"
    for size in "${@:3}"; do
        disk=$((disk + 1))
        mkdir -p "$work/$host/$disk"
        mount -t tmpfs -o "size=$size,mode=700" disk "$work/$host/$disk" || no_namespaces
        mounts+=("$work/$host/$disk")
    done
}

# add_ipv6 HOST NUMBER
add_ipv6() {
    on "$1" sh -c 'echo 0 >/proc/sys/net/ipv6/conf/all/disable_ipv6' &&
        on "$1" ip addr add "fd79::$2/64" dev cable nodad
}

# The same command on every host.
boot() {
    local host
    for host in "$@"; do
        set_link "$host" up
        nsenter -t "${network_of[$host]}" -n unshare -pf --kill-child --mount-proc \
            "$catena" server "$work/$host"/* ${absent_disk_of[$host]:+"${absent_disk_of[$host]}"} \
            >>"$work/$host.log" 2>&1 </dev/null &
        pid_of[$host]=$!
    done
}

signal_host() {
    local server
    read -r server <"/proc/${pid_of[$2]}/task/${pid_of[$2]}/children"
    kill "-$1" "$server"
    wait "${pid_of[$2]}" 2>/dev/null
}

# The link goes first, so that the others hear nothing of it.
power_off() {
    local host
    for host in "$@"; do
        set_link "$host" down
        signal_host KILL "$host"
    done
}

shut_down() {
    local host
    for host in "$@"; do signal_host TERM "$host" || complain "$host ended with status $?"; done
}

erase() { find "$@" -mindepth 1 -delete; }
at() { CATENA_SERVER=$work/$1/1 on "$1" "$catena" "${@:2}"; }
has_logged() { grep -E -- "$2" "$work/$1.log" || ! sleep 0.3; }
logs() { until_true 60 "$1 logs /$2/" has_logged "$@"; }

ready() {
    local host
    for host in "$@"; do at "$host" health ready --wait 90s >/dev/null || die "$host is not ready"; done
}

# await HOST CONDITION: a jq expression over the status.
await() {
    local deadline=$((SECONDS + 90))
    until at "$1" status --json --timeout 5 >"$work/status" 2>&1; [ "$(jq "$2" "$work/status" 2>&1)" = true ]; do
        [ "$SECONDS" -lt "$deadline" ] || die "not in time: $2: $(at "$1" status --timeout 5 2>&1)"
        sleep 0.5
    done
}

# settled HOST NODES: healthy, with three masters and that many nodes, and every chain on three hosts.
settled() {
    await "$1" ".is_healthy and .tls_only and (.masters | length) == 3 and (.nodes | length) == $2 and
        all(.chains[]; [.members[].node / 100 | floor] | unique | length == 3)"
}

only_one_cluster_was_created() {
    [ "$(cat "$work"/[a-d].log | grep -c event=cluster_created)" = 1 ] || complain "several clusters were created"
}

s3() {
    curl -sSf --fail-early --noproxy '*' --max-time 60 --aws-sigv4 aws:amz:us-east-1:s3 \
        --user "$CATENA_ROOT_KEY:$CATENA_ROOT_SECRET" -H x-amz-content-sha256:UNSIGNED-PAYLOAD "$@"
}

# write_batch HOST CURL_OPTION...: 20 new objects through its gateway. No request is retried.
write_batch() {
    local batch=$EPOCHREALTIME
    s3 "${@:2}" -X PUT -H Content-Type:text/plain --data-binary "$batch"$'\n' -w '%{time_total}\n' \
        "http://$1:8333/data/$batch-[1-20]" >>"$work/latencies" && echo "$batch" >>"$work/batches"
}

start_writing() {
    touch "$work/writing"
    while [ -e "$work/writing" ]; do write_batch "$1" --rate 20/s || exit 1; done &
    writer=$!
}

stop_writing() {
    rm "$work/writing"
    wait "$writer" || complain "a PUT failed"
    say "$(wc -l <"$work/latencies") PUTs so far; the slowest took $(sort -n "$work/latencies" | tail -n 1) s"
}

has_all_objects() {
    local batch
    [ -s "$work/batches" ] || die "nothing was written"
    while read -r batch; do
        [ "$(s3 "http://$1:8333/data/$batch-[1-20]" | grep -cxF "$batch")" = 20 ] || die "$1 lacks objects of $batch"
    done <"$work/batches"
}
