#!/usr/bin/env bash
# A policy that gateways of the release before cannot read is refused until the cluster has feature level 6.
# Usage: s3_policy_level.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

# put_policy ELEMENT: prints the status.
put_policy() {
    python3 -c '
import json, sys
from s3_signer import Client
statement = {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", sys.argv[2]: "arn:aws:s3:::data/a"}
body = json.dumps({"Statement": statement}).encode()
print(Client(sys.argv[1], "OWNER", "secret-of-the-test").request("PUT", "data", None, {"policy": ""}, body=body).status)' \
        "http://$address" "$1"
}
is_taken() { [ "$(put_policy "$1")" = 204 ]; }

choose_addresses 1 1
export CATENA_MASTERS=${address_of[master-1]}
start_master 1 --bootstrap --masters "1=$CATENA_MASTERS" --features-max 5
start_node 1
until_true 30 "init" "$catena" admin init --chains 1 --replicas 1
until_true 30 "a bucket" "$catena" mb data
(umask 077 && echo "key OWNER secret-of-the-test *:owner" >"$work/keys")
address=127.0.0.1:$(free_port)
"$bin/catena-gateway" --keys "$work/keys" --state "$work" --listen "$address" --admin-listen= --workers 4 2>"$work/gateway.log" &

until_true 30 "a policy that every release reads is taken" is_taken Resource
[ "$(put_policy NotResource)" = 501 ] || complain "NotResource is not refused at level 5"
kill_9 master-1
start_master 1 --features-settle 1s
until_true 60 "NotResource is taken at level 6" is_taken NotResource
say "good"
