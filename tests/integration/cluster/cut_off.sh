#!/usr/bin/env bash
# A client that no master reaches any more goes on while its chains change their members and a node its address: nodes tell
# it (R52). The client has a network namespace of its own, with one way to the masters and one to the nodes.
#
#   cut_off.sh BIN PROGRAM     PROGRAM: the test program steady
# Without root, or without namespaces: skipped (77).
set -uo pipefail
. "$(dirname "$0")/../../lib/namespaces.sh"
in_namespaces -n "$@"
. "$(dirname "$0")/../lib/daemons.sh"
masters=10.78.1 nodes=10.78.2

add_switch "$masters.1" "$nodes.1"
new_host client "$masters.9" "$nodes.9"

choose_addresses() {
    local i
    for i in $(seq "$1" "$2"); do address_of[master-$i]=$masters.1:$(free_port); done
}
node() { start_node "$1" --listen "$nodes.1:$(free_port)"; } # each time somewhere else
found 3
for id in 1 2 3 4; do node "$id"; done
"$catena" admin init --chains 8 --replicas 3 >/dev/null || die "init"
until_true 20 "the feature level is on" "$catena" admin set replace-after 0
healthy
"$catena" mb load >/dev/null || die "mb"

mkfifo "$work/go-on"
on client "$2" load <"$work/go-on" >"$work/load" 2>&1 &
load=$!
exec 5>"$work/go-on"
done_so_far() { awk '/operations$/ { n = $1 } END { print n + 0 }' "$work/load"; }
goes_on() { [ "$(done_so_far)" -ge $((before + 300)) ]; }
works() {
    before=$(done_so_far)
    until_true 30 "the client goes on after $1" goes_on
    say "the client goes on after $1"
}
has_all() { status_is "all(.chains[]; [.members[] | select(.role != \"joiner\") | .node] | sort == $1)"; }

(umask 077 && echo 'key AKIATEST secret-of-the-test *:owner' >"$work/keys")
nsenter -t "${network_of[client]}" -n "$bin/catena-gateway" --keys "$work/keys" --listen 127.0.0.1:8000 >"$work/gateway.log" 2>&1 </dev/null &
pid_of[gateway]=$!
s3_put() { # KEY HEADERS: through the gateway, which is where the client is
    on client python3 -c "from s3_signer import Client
answer = Client('http://127.0.0.1:8000', 'AKIATEST', 'secret-of-the-test').request('PUT', 'load', '$1', headers=$2)
raise SystemExit(answer.status != 200 and f'{answer.status} {answer.body}')"
}
until_true 20 "the gateway takes an object" s3_put own '{}'
copied_onto_itself() { s3_put own "{'x-amz-copy-source': 'load/own', 'x-amz-metadata-directive': 'REPLACE', 'x-amz-meta-a': '$1'}"; }
copied_onto_itself before || complain "no copy onto itself"

works "its beginning"
on client ip addr del "$masters.9/24" dev cable
refused 6 "no server could be reached" nsenter -t "${network_of[client]}" -n "$catena" status --timeout 2
copied_onto_itself after || complain "no copy onto itself without masters"

kill_9 node-1
until_true 60 "nodes 2, 3 and 4 have all chains" has_all '[2,3,4]'
works "node 1 has died and node 4 has its places"
node 1
healthy
stop node-2
until_true 60 "nodes 1, 3 and 4 have all chains" has_all '[1,3,4]'
works "node 1 has come back elsewhere and has those of node 2"

echo enough >&5
wait "$load" || complain "the load: $(cat "$work/load")"
! grep '^note' "$work/load" || complain "operations failed"
say "$(grep history: "$work/load")"
all_alive
