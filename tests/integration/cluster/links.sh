#!/usr/bin/env bash
# Three hosts, made of network namespaces, whose processes listen on all of their addresses: what each
# advertises, and how long the cluster takes to work again after the network between them was away.
#     links.sh DIRECTORY_OF_BINARIES [SECONDS_OUT]
# Without root, or without namespaces: skipped (77).
set -u
. "$(dirname "$0")/../../lib/namespaces.sh"
in_namespaces -n "$@"
bin=$1 out_s=${2:-8} limit_ms=3000
dir=$(mktemp -d)
declare -A programs
finish() {
    kill "${programs[@]}" && wait "${programs[@]}"
    rm -rf "$dir"
} 2>/dev/null
trap finish EXIT
fail() { echo "FAILED: $*"; tail -n 5 "$dir"/*.log; exit 1; }
now_ms() { echo $(($(date +%s%N) / 1000000)); }

add_switch
for number in 1 2 3; do new_host $number 10.77.0.$number; done

echo value >"$dir/value"
uuid=$(cat /proc/sys/kernel/random/uuid)
export CATENA_MASTERS=10.77.0.1:7000,10.77.0.2:7000,10.77.0.3:7000
founders=1=10.77.0.1:7000,2=10.77.0.2:7000,3=10.77.0.3:7000
start() { # NAME HOST PROGRAM ARGUMENT...
    local name=$1 host=$2
    shift 2
    nsenter -t "${network_of[$host]}" -n "$@" --dir "$dir/$name" >"$dir/$name.log" 2>&1 &
    programs[$name]=$!
}
for number in 1 2 3; do
    start master$number $number "$bin/catena-master" --id $number --listen 0.0.0.0:7000 \
        --cluster "$uuid" --bootstrap --masters "$founders"
    start node$number $number "$bin/catena-node" --id $number --listen 0.0.0.0:7100 --masters "$CATENA_MASTERS"
done
wait_for() { # LIMIT_MS COMMAND...: prints how long it took
    local began limit=$1
    began=$(now_ms)
    shift
    until on 1 timeout 2 "$@" >/dev/null 2>&1; do
        [ $(($(now_ms) - began)) -lt "$limit" ] || return 1
        sleep 0.05
    done
    echo $(($(now_ms) - began))
}
# An attempt that was cut short may have taken effect: status 4 says that it exists.
create() { wait_for 30000 sh -c '"$@" || [ $? = 4 ]' sh "$bin/catena" "$@" >/dev/null; }
create admin init --chains 4 --replicas 3 || fail "no cluster"
create mb -q links || fail "no bucket"
wait_for 30000 "$bin/catena" put -q "$dir/value" links/first >/dev/null || fail "no first put"

for number in 1 2 3; do
    on 1 "$bin/catena" status --json | grep "10.77.0.$number:7100" >/dev/null || fail "node $number says another address"
done

set_switch down
sleep "$out_s"
set_switch up
took=$(wait_for 60000 "$bin/catena" put -q "$dir/value" links/second) || fail "no put after the network was back"
echo "first put $took ms after the network was back"
[ "$took" -le $limit_ms ] || fail "that is more than $limit_ms ms"

# Now each of the two others is needed.
kill -9 "${programs[master2]}"
sleep 1.5 # longer than a lease: from here on only new ones count
took=$(wait_for 60000 "$bin/catena" get links/first -) || fail "no get after a master died"
echo "first get $took ms after leases of the dead master's time"
[ "$took" -le $limit_ms ] || fail "that is more than $limit_ms ms"
echo "ok"
