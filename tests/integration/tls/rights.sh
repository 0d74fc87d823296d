#!/usr/bin/env bash
# Who may do what, on a cluster that speaks TLS only: grants of a client's certificate, and certificates that were revoked.
# Usage: rights.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
cd "$work" || exit 1
unset CATENA_CERTIFICATE

cert() { "$catena" cert "$@" >"$work/cert.out" 2>"$work/cert.err" || die "catena cert $*: $(cat "$work/cert.err")"; }
as() { CATENA_CERTIFICATE=$work/$1.pem "${@:2}"; } # NAME COMMAND...: with that certificate
serial_of() { "$catena" cert show "$1.pem" --json | jq -r '.certificates[0].serial'; }
cert authority
cert issue master 1
cert issue node 1 2
cert issue gateway 1
cert issue operator
cert issue client
cert issue client 7 --grant 'photos:read,logs-*:write'
cert issue client 8 --grant 'mine-*:owner'
"$catena" cert show client-7.pem | grep 'grants photos:read,logs-\*:write' >/dev/null || complain "cert show tells no grants"
cert issue client 21 --grant photos:read --grant logs:read
grep -q 'only the last --grant counts (logs:read)' "$work/cert.err" || complain "a grant is dropped without a warning"
refused 2 'BUCKET:read, BUCKET:write or BUCKET:owner' "$catena" cert issue client 9 --grant photos
refused 2 'grant is for clients' "$catena" cert issue gateway 9 --grant photos:read
former=$(serial_of client-7)
cert renew client-7.pem
grep "catena cert revoke $former" cert.err >/dev/null || complain "renew does not say how to revoke the former one"
"$catena" cert show client-7.pem --json | jq -e '.certificates[0].grants == "photos:read,logs-*:write"' >/dev/null ||
    complain "renewed without its grants"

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
as operator "$catena" admin init --chains 2 --replicas 2 >/dev/null || die "init"
export CATENA_CERTIFICATE=$work/client.pem
healthy
for bucket in photos logs-1 other; do
    "$catena" mb -q "$bucket" || die "no bucket $bucket"
    echo "$bucket" | "$catena" put -q - "$bucket/a" || die "nothing in $bucket"
done
head -c 3000000 /dev/urandom >large
"$catena" put -q large photos/large || die "no large object"

say "a certificate with grants"
[ "$(as client-7 "$catena" get photos/a -)" = photos ] || complain "photos:read does not read"
as client-7 "$catena" get -q photos/large - | cmp - large || complain "photos:read reads no large object"
as client-7 "$catena" ls photos/ | grep large >/dev/null || complain "photos:read does not list"
echo more | as client-7 "$catena" put -q - logs-1/b || complain "logs-*:write does not write"
as client-7 "$catena" put -q large logs-1/large || complain "logs-*:write writes no large object"
as client-7 "$catena" rm -q logs-1/b || complain "logs-*:write does not remove"
missing='does not grant this: it needs'
as client-7 refused 2 "$missing photos:write" "$catena" put large photos/b
as client-7 refused 2 "client 7 $missing photos:write" "$catena" rm photos/a
as client-7 refused 2 "client 7 $missing other:read" "$catena" get other/a -
as client-7 refused 2 "client 7 $missing other:read" "$catena" ls other/
as client-7 refused 2 "$missing logs-2:owner" "$catena" mb logs-2
as client-7 refused 2 "$missing logs-1:owner" "$catena" rb -f logs-1
as client-7 refused 2 'only an operator' "$catena" admin set replicas 2
as client-8 "$catena" mb -q mine-1 || complain "mine-*:owner makes no bucket"
as client-8 "$catena" rb -q mine-1 || complain "mine-*:owner removes no bucket"
[ "$("$catena" get photos/a -)" = photos ] || complain "something has changed in photos"
as node-1 refused 2 'for a node' "$catena" get photos/a -

say "snapshots have the rights of their bucket"
until_true 60 "the feature level is on" status_is '.features >= 9'
for bucket in photos other logs-1; do "$catena" snapshot create -q "$bucket" old || complain "no snapshot of $bucket"; done
[ "$(as client-7 "$catena" get photos@old/a -)" = photos ] || complain "photos:read does not read a snapshot"
as client-7 refused 2 "$missing other:read" "$catena" get other@old/a -
as client-7 refused 2 "$missing other:read" "$catena" get other@old~1/a -
as client-7 refused 2 "$missing other:read" "$catena" snapshot ls other
as client-7 refused 2 "$missing logs-1:owner" "$catena" snapshot rm logs-1 old
as client-8 "$catena" mb -q mine-2 || complain "mine-*:owner makes no bucket"
as client-8 "$catena" snapshot create -q mine-2 old || complain "mine-*:owner takes no snapshot"
grep -q 'snapshot_request action=create .*mine-2@old.*client 8' master-1.log || complain "the log does not say who asked"

say "a certificate that was revoked"
cert issue client 9
cert issue operator 2
as client-9 "$catena" get -q photos/a - >/dev/null || complain "client 9 is not let in"
(while [ ! -e stop ]; do # a reader that goes on: when was it last answered?
    as client-9 "$catena" get -q --timeout 1 photos/a - >/dev/null 2>&1 && date +%s%N >answered
done) &
reader=$!
until_true 10 "client 9 reads" test -s answered
as operator "$catena" cert revoke -q client-9.pem || complain "not revoked"
revoked=$(date +%s%N)
as client-9 refused 6 'the certificate of client 9 was revoked' "$catena" get --timeout 4 photos/a -
touch stop
wait "$reader"
late=$((($(cat answered) - revoked) / 1000000))
say "... the last answer came $late ms after the order"
[ "$late" -lt 2000 ] || complain "client 9 was answered $late ms after it was revoked"
as operator "$catena" cert revoked | grep "$(serial_of client-9).*client 9" >/dev/null || complain "not in the list"
as operator "$catena" cert revoke -q "$(serial_of client-8)" || complain "not revoked by its number"
as client-8 refused 6 'client 8 was revoked' "$catena" ls --timeout 1
as operator refused 2 'uses that certificate itself' "$catena" cert revoke operator.pem
as operator refused 2 "is the authority's" "$catena" cert revoke authority.pem
as operator refused 1 'a serial number of 32 digits' "$catena" cert revoke client-10.pem
refused 2 'only an operator' "$catena" cert revoke client-7.pem
as operator "$catena" admin backup kept.backup >/dev/null || complain "no backup"
grep -a "$(serial_of client-9)" kept.backup >/dev/null || complain "not in the backup"
stop node-1
serve node-1 catena-node --masters "$CATENA_MASTERS"
stop master-1
serve master-1 catena-master --listen "$CATENA_MASTERS"
healthy
as client-9 refused 6 'client 9 was revoked' "$catena" ls --timeout 1
as operator "$catena" cert revoke -q node-2.pem
until_true 10 "the cluster goes on without node 2" status_is '[.nodes[] | select(.id == 2 and .state != "alive")] | length == 1'
cert renew node-2.pem
healthy
all_alive
