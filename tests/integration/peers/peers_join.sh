#!/usr/bin/env bash
# A cluster moves to `catena server` as docs/guides/daemons.md describes: one that was set up by hand in plaintext moves to
# three hosts under load, and one of `catena up` to a single server.
#
#   peers_join.sh BIN hand|up
set -uo pipefail
# shellcheck source=tests/integration/peers/hosts.sh
. "$(dirname "$0")/hosts.sh"

export HOME=$work
cd "$work" || die "cd"
must() { "$@" >>"$work/commands.log" 2>&1 || die "$*: $(tail -n 3 "$work/commands.log")"; }

set_up_by_hand() {
    local id
    for id in 1 2 3; do add_host "${hosts[id - 1]}" "$id" 1G; done
    address_of[master-1]=$subnet.254:7100
    export CATENA_MASTERS=${address_of[master-1]}
    start_master 1 --bootstrap --masters "1=$CATENA_MASTERS"
    for id in 1 2 3; do start_node "$id" --listen "$subnet.254:710$id"; done
    must "$catena" admin init --chains 6 --replicas 3
    healthy
    until_true 60 "the feature level is on" status_is '.features >= 10'
}

restart_with_tls() {
    local id
    must "$catena" cert authority
    must "$catena" cert issue master 1
    must "$catena" cert issue node 1 2 3
    must "$catena" cert issue operator
    for id in master-1 node-{1,2,3}; do stop "$id"; done
    start_master 1 --masters "1=$CATENA_MASTERS" --certificate master-1.pem --tls dial
    for id in 1 2 3; do start_node "$id" --listen "$subnet.254:710$id" --certificate "node-$id.pem" --tls dial; done
    export CATENA_CERTIFICATE=$work/operator.pem
    authority=$work/authority.pem
}

# Its processes detach, so they get a process namespace that ends with this test.
set_up_with_up() {
    add_host a 1 1G
    unset CATENA_PEERS CATENA_CLUSTER_SECRET
    nsenter -t "${network_of[a]}" -n unshare -pf --kill-child --mount-proc bash -c 'sleep 3600 & wait' &
    until_true 10 "the namespace exists" pgrep -P "$!"
    until_true 10 "its /proc is mounted" pgrep -P "$(pgrep -P "$!")"
    old=(nsenter -t "$(pgrep -P "$!")" -n -p -m "$catena")
    must "${old[@]}" up --dir "$work/old" --masters 3 --nodes 3 --chains 6 --no-gateway
    CATENA_MASTERS=$("${old[@]}" up --dir "$work/old" --status --json | jq -r .masters)
    export CATENA_MASTERS
}

hosts=(a b c)
old=("$catena")
if [ "$2" = hand ]; then set_up_by_hand; else set_up_with_up && hosts=(a); fi
head -c 3000000 /dev/urandom >object
must "${old[@]}" mb kept
must "${old[@]}" put "$work/object" kept/object
secret=$("${old[@]}" admin key create old-key --grant kept:read --json | jq -r .secret)
if [ "$2" = hand ]; then
    restart_with_tls
else
    must "${old[@]}" down --dir "$work/old"
    must "${old[@]}" up --dir "$work/old" --tls-only --no-gateway
    authority=$work/old/tls/authority.pem
fi

say "mistakes are refused, and the servers wait for tls-only"
join=(nsenter -t "${network_of[a]}" -n "$catena" server "$work/a/1" --join)
refused 2 "need each other" "${join[@]}" "$CATENA_MASTERS"
refused 1 "not a list of masters" "${join[@]}" "http://old" --join-authority "$authority"
refused 1 "not a certificate authority" "${join[@]}" "$CATENA_MASTERS" --join-authority "${authority%/*}/operator.pem"
(umask 077 && printf %s "$(<"$authority")" | tr '\n' '\r' >"$work/edited.pem" && cat "$authority" "$authority" >"$work/twice.pem")
refused 1 "more than 1279 bytes" "${join[@]}" "$CATENA_MASTERS" --join-authority "$work/twice.pem"
CATENA_JOIN=$CATENA_MASTERS CATENA_JOIN_AUTHORITY=$work/edited.pem boot "${hosts[@]}"
logs a "server_waiting.*set tls-only 1"
must "${old[@]}" admin set tls-only 1
unset CATENA_MASTERS CATENA_CERTIFICATE
ready "${hosts[@]}"

say "a server restarts without the options before it has a master"
shut_down a
boot a
ready a

say "the old nodes and masters leave"
start_writing a
[ "$2" = hand ] || must at a admin set replicas 1 --yes
for id in 1 2 3; do must at a admin node-drain "$id" --wait --yes; done
for id in 1 2 3; do must at a admin node-remove "$id" --yes; done
await a 'any(.masters[]; .id > 100)'
for id in $(at a status --json | jq '.masters[].id | select(. < 100)'); do must at a admin master-remove "$id" --yes; done
if [ "$2" = hand ]; then stop master-1; else must "${old[@]}" down --dir "$work/old"; fi
await a ".is_healthy and (.masters | length) == ${#hosts[@]} and all(.masters[], .nodes[]; .id > 100)"
stop_writing

say "the servers are on their own"
for host in "${hosts[@]}"; do shut_down "$host"; done
boot "${hosts[@]}"
ready "${hosts[@]}"
has_all_objects a
CATENA_ROOT_KEY=old-key CATENA_ROOT_SECRET=$secret s3 http://a:8333/kept/object | cmp - object || die "the old object"
! grep event=cluster_created "$work"/[a-c].log || complain "a new cluster was created"
