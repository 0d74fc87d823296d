#!/usr/bin/env bash
# Daemons that are run by hand get a new authority in the three rounds of docs/guides/daemons.md, under load.
#
#   tls_authority.sh BIN STEADY
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
cd "$work" || exit 1

cert() { "$catena" cert -q "$@" || die "catena cert $*"; }
cert authority old.pem --cluster "$cluster_uuid"
cert authority new.pem --cluster "$cluster_uuid"
CATENA_MASTERS='' cert authority foreign.pem
cert issue --authority old.pem master 1
cert issue --authority old.pem node 1 2
cert issue --authority old.pem client 7 8
cert issue --authority old.pem operator
refused 1 "another cluster" "$catena" cert renew --authority old.pem --trust foreign.pem client-7.pem
export CATENA_CERTIFICATE=$work/operator.pem

found 1 --certificate master-1.pem --tls only
for i in 1 2; do start_node "$i" --certificate "node-$i.pem" --tls only; done
"$catena" admin init --chains 4 --replicas 2 >/dev/null || die "init"
healthy
"$catena" mb -q history || die "mb"
refused 2 "on a host of catena server" env CATENA_SERVER=off "$catena" cert replace-authority start
mkfifo go-on
CATENA_CERTIFICATE=$work/client-7.pem "$2" history <go-on >steady.log 2>&1 &
steady=$!
exec 5>go-on
until_true 60 "the load runs" grep "^100 operations" steady.log

is_done() { "$catena" cert replace-authority "$@" || ! sleep 0.5; }
round() {
    say "renew $*"
    cert renew "$@" operator.pem
    "$catena" cert replace-authority "$@" --json >report
    [ $? = 9 ] || complain "the round is complete before it has begun"
    jq -e '(.servers | length) == 3 and any(.certificates[]; .number == 7)' report >/dev/null || complain "$(<report)"
    cert renew "$@" master-1.pem node-1.pem node-2.pem client-7.pem
    kill -HUP "${pid_of[@]}"
    until_true 60 "every process has its new file" is_done "$@"
}
round --authority old.pem --trust new.pem
cert renew --authority old.pem --trust new.pem client-8.pem
round --authority new.pem --trust old.pem
"$catena" ls --certificate client-8.pem >/dev/null || complain "the old authority is not trusted until the last round"
round --authority new.pem

until_true 60 "the load goes on" grep "^$(($(grep -c 'operations$' steady.log) + 2))00 operations" steady.log
echo >&5
wait "$steady" || die "the history is not linearizable, or an operation failed: $(tail -n 3 steady.log)"
refused 6 "from another authority" "$catena" ls --certificate client-8.pem --timeout 2
healthy
all_alive
