# shellcheck shell=bash
# What the tests of erasure coding share. The bucket "data" always has the same contents as the folder $work/in.
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/daemons.sh"

mkdir "$work/in"
nodes_per_host=100
with_tls=
reserve=

must() { timeout 120 "$catena" "$@" >"$work/stdout" 2>"$work/stderr" || die "status $?: catena $*: $(cat "$work/stderr")"; }
said() { grep -qE -- "$1" "$work/stdout" "$work/stderr" || complain "no /$1/ in: $(cat "$work/stdout" "$work/stderr")"; }

# eventually WHAT COMMAND...: as until_true, but it polls less often and shows the status when it gives up.
eventually() {
    local deadline=$((SECONDS + 90))
    until "${@:2}" >"$work/polled" 2>&1; do
        [ "$SECONDS" -lt "$deadline" ] || die "not in time: $1"$'\n'"$(tail "$work/polled" && "$catena" status)"
        sleep 0.4
    done
}
expect() { eventually "$1" status_is "$2"; }

# ---- the cluster ----

nodes_up() {
    local id
    for id in "$@"; do
        start_node "$id" --purge-grace 1s --weight 100 --host "host$(((id - 1) / nodes_per_host + 1))" \
            ${with_tls:+--certificate "$work/node-$id.pem"} ${reserve:+--reserve "$reserve"}
    done
}
nodes_down() {
    local id
    for id in "$@"; do kill_9 "node-$id"; done
}
wipe() { find "$work/node-$1" -mindepth 1 -delete; }

# new_cluster NODES [CHAINS]: with one master, three replicas and the bucket.
new_cluster() {
    local id
    found 1 --settle 500ms ${with_tls:+--certificate "$work/master-1.pem"}
    for id in $(seq "$1"); do nodes_up "$id"; done
    expect "the nodes report their disks" "[.nodes[] | select(.space_total > 0)] | length == $1"
    must admin init --chains "${2:-4}" --replicas 3
    expect "the cluster has a feature level" '.is_healthy and .features >= 8'
    must mb data
}

# settled [MARGIN]: healthy, with nothing left to code, rebuild or move.
settled() {
    expect "the cluster settles" ".is_healthy and .moves.chains_under_way == 0 and
        (.coding | .is_known and .backlog_bytes == 0 and .slots_rebuilding == 0 and .margin == ${1:-2})"
}

# chain_nodes FILTER: of a cluster with one chain, the ids of the nodes that are replicas (FILTER ".") or not ("not").
chain_nodes() { status_is "[.chains[0].members[].node] as \$in | .nodes[].id | select(IN(\$in[]) | $1)" | xargs; }

small_disk() { # NODE SIZE
    mkdir "$work/node-$1"
    mount -t tmpfs -o "size=$2" catena-test "$work/node-$1" 2>/dev/null || skip "mounting a tmpfs needs root (CAP_SYS_ADMIN)"
    mounts+=("$work/node-$1")
}

# leave_free NODE BYTES: other files take the rest of its disk. An attempt fails if the node writes meanwhile.
leave_free() { until_true 30 "the disk of node $1 is filled" fill "$@"; }
fill() {
    fallocate -l $(($(df -B1 --output=avail "$work/node-$1" | tail -n 1) - $2)) "$work/node-$1/other"
}

# start_gateway PROGRAMS OPTION...: sets $url.
start_gateway() {
    url=http://127.0.0.1:$(free_port)
    (umask 077 && echo 'key AKIATEST secret-of-the-test *:owner' >"$work/keys")
    "$1/catena-gateway" --keys "$work/keys" --listen "${url#http://}" --admin-listen 127.0.0.1:0 --ready-fd 3 "${@:2}" \
        3>"$work/gateway.ready" 2>"$work/gateway.log" &
    pid_of["gateway"]=$!
    until_true 30 "the gateway is ready" grep '^ready' "$work/gateway.ready"
}

# ---- the objects ----

# write PREFIX [SIZE...]: by default one that stays in its record, and sizes around the edges of fragments and chunks.
write() {
    local size number=0 sizes=("${@:2}")
    [ $# -gt 1 ] || sizes=(100 65537 300001 1048575 1048576 1048577 3500002)
    for size in "${sizes[@]}"; do
        number=$((number + 1))
        head -c "$size" /dev/urandom >"$work/in/$1-$number"
        must put "$work/in/$1-$number" "data/$1-$number"
    done
}
write_many() { # PREFIX COUNT SIZE
    local number
    for number in $(seq "$2"); do write "$1$number" "$3"; done
}
remove() { # FILE...: of $work/in
    must rm "${@/#"$work/in"/data}"
    rm -- "$@"
}
chunked_bytes() { find "$work/in" -type f -size +65536c -printf '%s\n' | awk '{ sum += $1 } END { print sum + 0 }'; }

read_back() { # WHEN
    rm -rf "$work/out"
    "$catena" cp -r --quiet catena:data "$work/out" >/dev/null || die "the objects cannot be read $1"
    diff -r "$work/in" "$work/out" || die "the objects differ $1"
    say "read every byte $1"
}
read_without() { # NODE...
    nodes_down "$@"
    read_back "without node $*"
    nodes_up "$@"
}

# ---- coding ----

set_shape() { must admin bucket-coding data "$1" --after 0 --min-size 65537 "${@:2}"; }

# all_coded K+M: the chains count every chunk as coded, and the holders store that much and no more. Headers take 1 %.
all_coded() {
    local bytes
    bytes=$(chunked_bytes)
    expect "$bytes bytes are coded as $1" ".coding | .is_known and .backlog_bytes == 0 and .coded_bytes == $bytes and
        all(.groups[]; .shape == \"$1\" or .bytes == 0) and
        (([.groups[].bytes] | add) / $((bytes * ($1) / ${1%+*})) | . >= 1 and . < 1.02)"
}
code() {
    set_shape "$1"
    all_coded "$1"
}
no_fragments() {
    expect "no fragment is left" '.coding | . == null or (.is_known and .coded_bytes == 0 and all(.groups[]; .bytes == 0))'
}
switch_off() {
    must admin bucket-coding data off --wait
    no_fragments
}

# coded_cluster NODES [CHAINS]: with some objects as 4+2.
coded_cluster() {
    new_cluster "$@"
    write first
    code 4+2
    settled 2
}

# half_coded K+M: starts a throttled conversion, and returns when a part of the objects has that shape.
half_coded() {
    must admin set coding-rate 1MiB
    set_shape "$1"
    expect "coding as $1 is under way" ".coding | .backlog_bytes > 0 and .coded_bytes > 0 and
        any(.groups[]; .shape == \"$1\" and .bytes > 0)"
}
full_speed() { must admin set coding-rate 100MiB; }

# values_below BYTES DIRECTORY...: the disk space of these nodes' value logs.
values_below() {
    local used directories=("${@:2}")
    used=$(du -csB1 "${directories[@]/%//store/values}" | awk 'END { print $1 }')
    echo "$used bytes in value logs"
    [ "$used" -lt "$1" ]
}

run_case() {
    declare -F "case_$1" >/dev/null || die "there is no case $1"
    "case_$1"
    all_alive
    [ "$failures" -eq 0 ] && say "ok"
}
