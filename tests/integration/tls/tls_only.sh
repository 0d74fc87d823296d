#!/usr/bin/env bash
# `catena admin set tls-only`: who would be shut out holds it up; then plain connections are refused everywhere.
# Runs in a network of its own, where listening beyond loopback reaches nobody.
# Usage: tls_only.sh BIN
set -uo pipefail
. "$(dirname "$0")/../../lib/namespaces.sh"
in_namespaces -n "$@"
. "$(dirname "$0")/../lib/daemons.sh"
cd "$work" || exit 1
unset CATENA_CERTIFICATE

cert() { "$catena" cert "$@" >/dev/null 2>"$work/cert.err" || die "catena cert $*: $(cat "$work/cert.err")"; }
cert authority --cluster "$cluster_uuid"
cert issue master 1
cert issue node 1 2
cert issue operator
choose_addresses 1 1
export CATENA_MASTERS=${address_of[master-1]}
secured() { CATENA_CERTIFICATE=$work/operator.pem "$@"; } # COMMAND...: with the certificate of an operator
node_2() { start_node 2 --listen "0.0.0.0:$port" --advertise "127.0.0.1:$port" "$@"; }
port=$(free_port)
start_master 1 --bootstrap --masters "1=$CATENA_MASTERS" --certificate master-1.pem --tls dial
start_node 1 --certificate node-1.pem --tls dial
node_2
secured "$catena" admin init --chains 2 --replicas 2 >/dev/null || die "init"
healthy
"$catena" mb -q kept || die "no bucket"

say "a process without a certificate"
grep 'event=open_to_all .*0.0.0.0.*no certificate' node-2.log >/dev/null || complain "its log does not say that all may come"
status_is '.tls_only == false and .plain_text == "node 2"' >/dev/null || complain "status does not name node 2"
"$catena" status | grep 'plaintext connections from other hosts are accepted by node 2' >/dev/null || complain "status does not say so"
refused 2 'this connection is plaintext' "$catena" admin set tls-only 1
secured refused 2 'locked out: node 2 has no certificate' "$catena" admin set tls-only 1
stop node-2
secured refused 2 'locked out: node 2 is down' "$catena" admin set tls-only 1
node_2 --certificate node-2.pem --tls accept
secured refused 2 'locked out: node 2 connects to others in plaintext' "$catena" admin set tls-only 1
stop node-2
node_2 --certificate node-2.pem --tls dial
healthy

say "a gateway without a certificate"
"$bin/catena-gateway" --listen 127.0.0.1:0 --admin-listen '' >gateway.log 2>&1 </dev/null &
pid_of[gateway]=$!
names_gateway() { secured status_is '.plain_clients == "catena-gateway at 127.0.0.1"' >/dev/null; }
until_true 20 "status names the gateway" names_gateway
secured "$catena" status | grep 'plaintext clients, which tls-only would cut off.*: catena-gateway at 127.0.0.1$' >/dev/null || complain "status does not show the gateway"
"$catena" status --json | jq -e '.plain_clients == ""' >/dev/null || complain "others than operators are told"
secured refused 2 'cut off clients that connect without TLS: catena-gateway at 127.0.0.1. ' "$catena" admin set tls-only 1
"$catena" ls --timeout 5 >/dev/null || complain "it was switched on all the same"
kill_9 gateway
is_alone() { secured status_is '.plain_clients == ""' >/dev/null; }
until_true 10 "nobody is named any more" is_alone

say "plain connections are refused"
secured "$catena" admin set tls-only 1 >/dev/null || complain "not switched on"
switched=$(date +%s%N)
refused 6 'only TLS is spoken there' "$catena" ls --timeout 1
is_only() { secured status_is '.tls_only and .plain_text == ""'; }
until_true 10 "all processes refuse them" is_only
say "... $((($(date +%s%N) - switched) / 1000000)) ms after the order"
stop node-2
refused 1 'refuses plaintext connections.*--certificate' timeout 20 "$bin/catena-node" --id 2 --dir node-2 --cluster "$cluster_uuid" \
    --masters "$CATENA_MASTERS" --listen "0.0.0.0:$port" --advertise "127.0.0.1:$port"
node_2 --certificate node-2.pem --tls accept # as if its file had been forgotten
secured healthy
stop master-1
refused 1 'refuses plaintext connections.*--certificate' timeout 20 "$bin/catena-master" --id 1 --dir master-1 --listen "$CATENA_MASTERS"
start_master 1 --certificate master-1.pem --tls dial
secured healthy
refused 6 'only TLS is spoken there' "$catena" ls --timeout 1

say "and back"
secured "$catena" admin set tls-only 0 >/dev/null || complain "not switched off"
until_true 10 "plain clients are let in" "$catena" ls --timeout 1
echo plain | "$catena" put -q - kept/a || complain "a plain client cannot write"
all_alive
