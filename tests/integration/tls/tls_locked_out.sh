#!/usr/bin/env bash
# Servers whose current certificate is revoked or expires fail as a whole, status says why, and a new file brings them back.
# Usage: tls_locked_out.sh BIN revoked|expired
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
cd "$work" || exit 1

cert() { "$catena" cert "$@" >cert.out 2>cert.err </dev/null || die "catena cert $*: $(cat cert.err)"; }
serial_of() { "$catena" cert show "$1.pem" --json | jq -r '.certificates[0].serial'; }
alarm_has() { "$catena" status --json --timeout 5 | jq -r .alarms | grep -E "$1"; }
reload() { # NAME: returns when the server has read its file
    local before
    before=$(grep -c 'event=certificate ' "$1.log")
    kill -HUP "${pid_of[$1]}"
    until_true 10 "$1 has read its certificate" has_more_reloads "$1" "$before"
}
has_more_reloads() { [ "$(grep -c 'event=certificate ' "$1.log")" -gt "$2" ]; }
all_readable() {
    local i
    for i in $(seq 8); do "$catena" stat --timeout 20 "data/$i" >/dev/null || complain "data/$i cannot be read: $1"; done
}
# expire_in SECONDS NAME: the same certificate with another end; catena cert counts in days.
expire_in() {
    : >index.txt
    printf '%s\n' '[ca]' default_ca=c '[c]' database=index.txt new_certs_dir=. rand_serial=yes default_md=default policy=p \
        copy_extensions=copy '[p]' commonName=optional >ca.cnf
    openssl x509 -x509toreq -in "$2.pem" -key "$2.pem" -copy_extensions copy -ext subjectAltName -out request.pem 2>ca.log ||
        die "openssl: $(cat ca.log)"
    openssl ca -batch -notext -config ca.cnf -cert authority.pem -keyfile authority.pem -in request.pem -out own.pem \
        -startdate "$(date -u -d '-1 hour' +%Y%m%d%H%M%SZ)" -enddate "$(date -u -d "+$1 sec" +%Y%m%d%H%M%SZ)" 2>ca.log ||
        die "openssl: $(cat ca.log)"
    (umask 077 && { cat own.pem && openssl x509 -in authority.pem && openssl pkey -in "$2.pem"; } >next.pem) || die "no new file"
    mv next.pem "$2.pem"
}

cert authority
cert issue master 1 2 3
cert issue node 1 2 3
cert issue gateway 1
cert issue operator
export CATENA_CERTIFICATE=$work/operator.pem
choose_addresses 1 3
export CATENA_MASTERS=${address_of[master-1]},${address_of[master-2]},${address_of[master-3]}
for i in 1 2 3; do
    start "master-$i" "master-$i" "$bin/catena-master" --id "$i" --dir "master-$i" --certificate "master-$i.pem" --bootstrap \
        --listen "${address_of[master-$i]}" --masters "1=${address_of[master-1]},2=${address_of[master-2]},3=${address_of[master-3]}"
done
for i in 1 2 3; do
    start "node-$i" "node-$i" "$bin/catena-node" --id "$i" --dir "node-$i" --certificate "node-$i.pem" --masters "$CATENA_MASTERS"
done
"$catena" admin init --chains 6 --replicas 3 >/dev/null || die "init"
admin=127.0.0.1:$(free_port)
"$bin/catena-gateway" --certificate gateway-1.pem --listen "127.0.0.1:$(free_port)" --admin-listen "$admin" --masters "$CATENA_MASTERS" \
    --timeout 1s >gateway-1.log 2>&1 </dev/null &
pid_of["gateway-1"]=$!
healthy
"$catena" mb -q data || die "no bucket"
for i in $(seq 8); do echo x | "$catena" put -q - "data/$i" || die "not stored"; done
until_true 20 "the gateway serves" curl -fs "http://$admin/health/ready"
until_true 20 "certificates can be revoked" status_is '.features >= 4'

revoked() {
    say "the new certificate of a node is revoked in place of the former one"
    local former leader
    former=$(serial_of node-2)
    cert renew node-2.pem
    reload node-2
    until_true 10 "the masters know the new one" declines "$(serial_of node-2)"
    cert revoked
    [ ! -s cert.out ] || complain "revoked although the answer was no: $(cat cert.out)"
    cert revoke "$former"
    [ ! -s cert.err ] || complain "a warning for a certificate that nobody uses: $(cat cert.err)"
    cert revoke -q "$(serial_of node-2)"
    grep -q 'warning: node 2 is using' cert.err || complain "a script gets no warning: $(cat cert.err)"
    until_true 20 "the chains fail over" status_is '[.chains[].members[] | select(.node == 2)] == []'
    all_readable "node 2 is revoked"
    until_true 20 "status says why" alarm_has 'node 2 is running but locked out.*was revoked.*catena cert renew'

    say "so is that of the leading master, and the next leader knows of both"
    leader=$("$catena" status --json | jq '.masters[] | select(.is_leader) | .id')
    cert revoke "master-$leader.pem"
    grep -q "warning: master $leader is using" cert.err || complain "no warning for a master: $(cat cert.err)"
    until_true 30 "status names the master" alarm_has "master $leader is running but locked out"
    until_true 20 "status still names the node" alarm_has 'node 2 is running but locked out'
    cert renew node-2.pem "master-$leader.pem"
    healthy

    say "and that of the gateway"
    cert revoke gateway-1.pem
    grep -q 'warning: gateway 1 is using' cert.err || complain "no warning for a gateway: $(cat cert.err)"
    until_true 20 "status names the gateway" alarm_has 'gateway 1 is running but locked out'
    until_true 20 "the gateway's page says why" page_has 'gateway 1 was revoked'
    ! curl -fs "http://$admin/health/ready" || complain "the gateway calls itself ready"
    cert renew gateway-1.pem
    until_true 20 "the gateway serves again" curl -fs "http://$admin/health/ready"
}
page_has() { curl -s "http://$admin/status" | grep "$1"; }
# declines SERIAL: on a terminal the command asks, and takes no for an answer. It runs with a client's certificate, which
# cannot revoke anything, until the question shows.
declines() {
    [ -e client.pem ] || cert issue client
    echo n | CATENA_CERTIFICATE=client.pem script -qec "'$catena' cert revoke $1" /dev/null >asked.txt
    grep -q 'Revoke it now' asked.txt || return 1
    ! echo n | script -qec "'$catena' cert revoke $1" /dev/null >asked.txt && grep -q 'was not revoked' asked.txt
}

expired() {
    local end before
    say "a certificate that was renewed in time expires, and nothing happens"
    expire_in 20 node-1
    end=$("$catena" cert show node-1.pem --json | jq '.certificates[0].until_s')
    stop node-1
    start node-1 node-1 "$bin/catena-node" --id 1 --dir node-1 --certificate node-1.pem --masters "$CATENA_MASTERS"
    until_true 15 "node 1 is back in its chains" status_is '.is_healthy and .degraded.chains_joining == 0'
    before=$(cat master-?.log | grep -c 'node-down')
    cert renew node-1.pem
    while [ "$(date +%s)" -le "$((end + 2))" ]; do
        echo x | "$catena" put -q --timeout 2 - "data/$((RANDOM % 8 + 1))" || complain "a put failed around the renewal"
    done
    [ "$(cat master-?.log | grep -c 'node-down')" -eq "$before" ] || complain "a node was taken for dead"

    say "one that was not renewed expires"
    expire_in 5 node-3
    reload node-3
    until_true 30 "the chains fail over" status_is '[.chains[].members[] | select(.node == 3)] == []'
    all_readable "the certificate of node 3 has expired"
    until_true 20 "status says why" alarm_has 'node 3 is running but locked out.*expired on.*catena cert renew'
    cert renew node-3.pem
}

"$2"
healthy
all_alive
