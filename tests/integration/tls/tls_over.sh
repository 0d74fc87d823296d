#!/usr/bin/env bash
# A cluster goes over to TLS, one process at a time, while plain clients and clients with certificates write to it.
# Usage: tls_over.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
cd "$work" || exit 1
unset CATENA_CERTIFICATE

cert() { "$catena" cert "$@" >/dev/null 2>"$work/cert.err" || die "catena cert $*: $(cat "$work/cert.err")"; }
cert authority --cluster "$cluster_uuid"
cert issue master 1 2 3
cert issue node 1 2 3
cert issue client

found 3
masters=$(for i in 1 2 3; do echo "$i=${address_of[master-$i]}"; done | paste -sd,)
for i in 1 2 3; do start_node "$i"; done
"$catena" admin init --chains 4 --replicas 3 >/dev/null || die "init"
healthy
"$catena" mb -q kept || die "no bucket"

load() { # NAME: writes numbers one after another; each has to be acknowledged, and to stay
    local number=0
    while [ ! -e stop ]; do
        number=$((number + 1))
        echo "$number" | "$catena" put -q --timeout 30 - "kept/$1-$number" 2>>"load-$1.err" || echo "$1 $number" >>failed
        echo "$number" >"count-$1"
    done
}
load plain &
plain=$!

say "all accept TLS"
for i in 1 2 3; do
    printf '%s\n' "certificate = $work/master-$i.pem" 'tls = accept' >"master-$i.conf"
    printf '%s\n' "certificate = $work/node-$i.pem" 'tls = accept' >"node-$i.conf"
    stop "master-$i"
    start_master "$i" --config "master-$i.conf"
    stop "node-$i"
    start_node "$i" --config "node-$i.conf"
    healthy
done
CATENA_CERTIFICATE=$work/client.pem load tls &
secured=$!

use() { # HOW: every process, without a restart
    local i server
    for i in 1 2 3; do
        for server in master node; do
            sed -i "s/tls = .*/tls = $1/" "$server-$i.conf"
            kill -HUP "${pid_of[$server-$i]}"
            until_true 10 "$server-$i reads tls = $1" grep "tls=$1" "$server-$i.log"
        done
    done
}
say "all dial with TLS"
use dial
until_true 60 "both kinds of clients write" test -s count-tls
touch stop
wait "$plain" "$secured"
[ ! -e failed ] || complain "writes failed: $(head -n 3 failed) $(cat load-*.err | head -n 3)"

say "TLS only"
use only
refused 6 'only TLS is spoken there.*certificate' "$catena" ls --timeout 1
export CATENA_CERTIFICATE=$work/client.pem
healthy
for kind in plain tls; do
    for number in $(seq "$(cat "count-$kind")"); do
        [ "$("$catena" get "kept/$kind-$number" -)" = "$number" ] || complain "$kind-$number is not there"
    done
done
all_alive
