#!/usr/bin/env bash
# S3 clients notice nothing when objects are coded, lose holders, change their shape and return to replicas.
#
#   invisible.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/coding/lib.sh
. "$(dirname "$0")/lib.sh"

new_cluster 6
must rb data
must mb --object-lock data
(umask 077 && openssl rand -hex 32 >"$work/encryption-keys")
start_gateway "$bin" --encryption-keys "$work/encryption-keys"

# The client keeps its state, and its downloads open, between the steps.
coproc client { python3 "$here/invisible.py" "$url"; }
ask() {
    echo "$1" >&"${client[1]}"
    read -r -u "${client[0]}" || die "the S3 client has failed at: $*"
    say "$*"
}
changes() { must watch data --state "$work/position" --once; }

changes
ask write
must snapshot create data cut
ask remember
changes
said 'multipart'

set_shape 4+2 --wait
expect "versions, parts and what only the snapshot has are coded" ".coding.coded_bytes >= $REPLY"
eventually "the replicas are gone from the disks" values_below $((REPLY * 2)) "$work"/node-?
ask compare "as 4+2"
settled 2
nodes_down 2 5
ask compare "without two holders"
nodes_up 2 5
settled 2
set_shape 3+2 --wait
expect "the old fragments are gone" 'all(.coding.groups[]; .shape == "3+2" or .bytes == 0)'
ask compare "as 3+2"
switch_off
ask compare "as replicas"
ask finish

changes
[ ! -s "$work/stdout" ] || complain "coding has caused events: $(head "$work/stdout")"
all_alive
