#!/usr/bin/env bash
# A cluster that speaks TLS only: it serves who has its certificate, and tells the others why not.
# Usage: tls.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
cd "$work" || exit 1
unset CATENA_CERTIFICATE

cert() { "$catena" cert "$@" >/dev/null 2>"$work/cert.err" || die "catena cert $*: $(cat "$work/cert.err")"; }
cert authority
cert issue master 1
cert issue node 1 3
cert issue node 2 --days 20
cert issue gateway 1
cert issue client
cert issue operator
cert issue client 7 --days 1
mkdir other
(cd other && cert authority && cert issue client &&
    cert authority same.pem --cluster "$("$catena" cert show ../authority.pem --json | jq -r '.certificates[0].cluster')" &&
    cert issue client 9 --authority same.pem)

refused 2 'authority takes no --days' "$catena" cert authority never.pem --days 3
refused 2 'renew takes no --dir' "$catena" cert renew client.pem --dir other

say "a cluster that knows its UUID from its certificates"
choose_addresses 1 1
export CATENA_MASTERS=${address_of[master-1]}
serve() { # NAME PROGRAM OPTION...
    local name=$1 program=$2
    shift 2
    start "$name" "$name" "$bin/$program" --id "${name#*-}" --dir "$name" --certificate "$name.pem" "$@"
}
serve master-1 catena-master --listen "$CATENA_MASTERS" --bootstrap --masters "1=$CATENA_MASTERS"
serve node-1 catena-node --masters "$CATENA_MASTERS"
serve node-2 catena-node --masters "$CATENA_MASTERS"
export CATENA_CERTIFICATE=$work/client.pem
refused 2 'only an operator may do this.* for a client' "$catena" admin init --chains 2 --replicas 2
CATENA_CERTIFICATE=operator.pem "$catena" admin init --chains 2 --replicas 2 >/dev/null || die "init"
healthy
"$catena" mb -q kept || die "no bucket"
head -c 3000000 /dev/urandom >large
"$catena" put -q large kept/large || complain "no large object"
"$catena" get -q kept/large - | cmp - large || complain "the large object has changed"
[ "$(echo small | "$catena" put -q - kept/small && "$catena" get kept/small -)" = small ] || complain "no small object"

CATENA_CERTIFICATE=operator.pem "$catena" admin key create reader --grant 'kept:read' >/dev/null || complain "no key"
refused 2 'only a gateway or an operator' "$catena" admin key list
"$catena" version --json | jq -e '[.processes[].error] == [null, null, null]' >/dev/null || complain "who does not answer?"

say "certificates that end"
"$catena" status >status.txt || complain "no status"
grep 'node-2 .*expires on .*catena cert renew node-2.pem' status.txt >/dev/null || complain "status does not tell of node 2: $(cat status.txt)"
! grep 'node-1 .*expires on\|master-1 .*expires on' status.txt || complain "status tells of one that lasts"
"$catena" status --json | jq -e '[.certificates[] | "\(.role)-\(.number)"] == ["master-1", "node-1", "node-2", "client-0"]' >/dev/null ||
    complain "whose certificates are there? $("$catena" status --json | jq -c .certificates)"
check_is() { [ "$("$catena" status --check >/dev/null 2>&1; echo $?)" -eq "$1" ]; }
cert renew node-2.pem --days 5
kill -HUP "${pid_of[node-2]}"
until_true 10 "who is on call hears of one that ends in five days" check_is 9
cert renew node-2.pem
kill -HUP "${pid_of[node-2]}"
until_true 10 "a new one is enough" check_is 0

say "the option that errors recommend, before and after the command"
CATENA_CERTIFICATE='' "$catena" --certificate client.pem ls >/dev/null || complain "--certificate before the command"
CATENA_CERTIFICATE='' "$catena" ls --certificate client.pem >/dev/null || complain "--certificate after the command"

say "who does not get in"
CATENA_CERTIFICATE='' refused 6 'only TLS is spoken there.*certificate' "$catena" ls --timeout 1
CATENA_CERTIFICATE=other/client.pem refused 6 "is for master 1 of cluster .*, not for cluster" "$catena" ls --timeout 1
CATENA_CERTIFICATE=other/client-9.pem refused 6 "another authority" "$catena" ls --timeout 1
chmod 640 client-7.pem
CATENA_CERTIFICATE=client-7.pem refused 2 "accessible to other users.*chmod 600" "$catena" ls --timeout 1
CATENA_CERTIFICATE=nowhere.pem refused 2 "nowhere.pem cannot be opened" "$catena" ls --timeout 1
refused 2 "is for node 2 .*this is node 4" "$bin/catena-node" --id 4 --dir node-4 --masters "$CATENA_MASTERS" \
    --certificate node-2.pem
until_true 15 "the log says who was refused" grep 'connections were refused, the last one because' master-1.log

say "a new certificate, and a node that was killed"
cert renew node-1.pem
has_read_twice() { [ "$(grep -c 'event=certificate ' node-1.log)" -eq 2 ]; }
kill -HUP "${pid_of[node-1]}"
until_true 10 "the node has read it" has_read_twice
kill_9 node-1
serve node-1 catena-node --masters "$CATENA_MASTERS"
healthy
"$catena" get -q kept/large - | cmp - large || complain "the large object is not there"

say "a gateway tells of its certificate"
"$bin/catena-gateway" --certificate gateway-1.pem --listen 127.0.0.1:0 --admin-listen 127.0.0.1:0 >>gateway.log 2>&1 </dev/null &
pid_of[gateway]=$!
until_true 20 "the gateway is ready" grep ' admin=127' gateway.log
curl -sS --noproxy '*' "http://$(sed -nE 's/.* admin=(127[^ ]*).*/\1/p' gateway.log)/metrics" >gateway.txt
grep -xE 'catena_certificate_end_timestamp_seconds [1-9][0-9]+' gateway.txt >/dev/null || complain "not when it ends"
status_has_gateway() { "$catena" status --json | jq -e '.certificates | any(.role == "gateway" and .number == 1)'; }
until_true 20 "the masters know of the gateway's certificate" status_has_gateway
echo spoilt >gateway-1.pem
kill -HUP "${pid_of[gateway]}"
until_true 10 "it says what is wrong with a new file" grep 'reload_failed.*gateway-1.pem does not hold' gateway.log

say "a node that has gone over since it began, and dies"
echo 'tls = accept' >node-3.conf
"$bin/catena-node" --id 3 --dir node-3 --certificate node-3.pem --config node-3.conf --masters "$CATENA_MASTERS" \
    --admin-listen 127.0.0.1:0 >>node-3.log 2>&1 </dev/null &
pid_of[node-3]=$!
until_true 20 "node 3 runs" grep 'event=admin_listening' node-3.log
echo 'tls = only' >node-3.conf
kill -HUP "${pid_of[node-3]}"
until_true 20 "node 3 is let in" test -s node-3/ready
kill -KILL $(cat "/proc/${pid_of[node-3]}/task/${pid_of[node-3]}/children")
until_true 20 "the masters have its obituary" grep 'event=obituary .*confirmed=true' node-3.log
wait "${pid_of[node-3]}"
unset "pid_of[node-3]"
all_alive
