#!/usr/bin/env bash
# Who reaches a node of its own host through a Unix-domain socket, without encryption, and who by TCP with TLS (D218).
# Usage: tls_local.sh BIN [COMMIT]     COMMIT: of a release without such sockets, which is then a peer too
set -uo pipefail
# shellcheck source=tests/lib/namespaces.sh
. "$(dirname "$0")/../../lib/namespaces.sh"
[ $# -lt 2 ] || old=$("$(dirname "$0")/../../lib/released" "$2") || exit
in_namespaces -n "$@"
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
cd "$work" || exit 1

cert() { "$catena" cert "$@" >/dev/null 2>"$work/cert.err" || die "catena cert $*: $(<"$work/cert.err")"; }
cert authority --cluster "$cluster_uuid"
cert issue master 1
cert issue node 1
cert issue operator
choose_addresses 1 1
export CATENA_MASTERS=${address_of[master-1]} CATENA_CERTIFICATE=$work/operator.pem
port=$(free_port)
node_1() { start_node 1 --certificate node-1.pem --tls only --advertise "127.0.0.1:$port" "$@"; }
start_master 1 --bootstrap --masters "1=$CATENA_MASTERS" --certificate master-1.pem --tls only
node_1 --listen "127.0.0.1:$port"
"$catena" admin init --chains 1 --replicas 1 >/dev/null || die "init"
healthy
"$catena" mb -q data || die "no bucket"
head -c 4M /dev/urandom >value

loopback_bytes() { awk '$1 == "lo:" { print $2 }' /proc/net/dev; }

# goes_by WAY WHO [COMMAND...]: a put under that command takes this way, and stores the right bytes.
goes_by() {
    local before way=unix
    before=$(loopback_bytes)
    "${@:3}" "${client:-$catena}" put -q - data/value <value || complain "$2 cannot put"
    [ $(($(loopback_bytes) - before)) -lt 4000000 ] || way=tcp
    [ "$way" = "$1" ] || complain "$2 goes by $way"
    "$catena" get data/value - | cmp -s - value || complain "$2 has stored other bytes"
}

restart() {
    stop node-1
    node_1 "$@"
    healthy
}

goes_by unix "a process of the same user"
if unshare --mount --pid --fork true 2>/dev/null; then
    # shellcheck disable=SC2016 # for the inner shell
    goes_by unix "a container without the node's files" unshare --mount sh -c 'mount -t tmpfs none node-1 && exec "$@"' -
    goes_by tcp "a container with its own processes" unshare --pid --fork --mount-proc
else
    skip_part "clients in containers: mount and process namespaces are not allowed here"
fi
if setpriv --reuid 65534 true 2>/dev/null; then
    goes_by tcp "another user" setpriv --reuid 65534 --inh-caps +dac_override --ambient-caps +dac_override
else
    skip_part "a client of another user: there is only one user here"
fi

restart --listen "0.0.0.0:$port"
goes_by unix "a client of a node that listens on all addresses"
restart --listen "127.0.0.1:$port" --encrypt-local
goes_by tcp "a client of a node with --encrypt-local"

if [ -n "${old:-}" ]; then
    bin=$old restart --listen "127.0.0.1:$port"
    goes_by tcp "a client of an older node"
    restart --listen "127.0.0.1:$port"
    client=$old/catena goes_by tcp "an older client"
fi

say "a relay has taken the name of the node's socket"
restart --listen "0.0.0.0:$port"
python3 - "$port" relayed <<'PY' &
import socket, sys, threading

def carry(source, target, copy):
    while piece := source.recv(65536):
        copy.write(piece)
        target.sendall(piece)
    target.shutdown(socket.SHUT_WR)

listener = socket.socket(socket.AF_UNIX)
listener.bind(f"\0catena-127.0.0.1:{sys.argv[1]}")
listener.listen()
copy = open(sys.argv[2], "wb", buffering=0)
while True:
    client, node = listener.accept()[0], socket.socket(socket.AF_UNIX)
    node.connect(f"\0catena-*:{sys.argv[1]}")
    for ends in (client, node), (node, client):
        threading.Thread(target=carry, args=(*ends, copy), daemon=True).start()
PY
pid_of[relay]=$!
until_true 10 "the relay listens" test -e relayed
yes a-secret-value | head -c 4M >value
goes_by unix "a client of the relay"
[ "$(stat -c %s relayed)" -gt 4000000 ] || complain "the relay was not used"
! grep -qa a-secret-value relayed || complain "the relay has read the value"
kill_9 relay
