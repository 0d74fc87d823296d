#!/usr/bin/env bash
# Websites and blocked SSE-C, which the release before would ignore, are refused until the cluster has feature level 6.
# Usage: s3_website_level.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

declare -A documents=(
    [website]='<WebsiteConfiguration><IndexDocument><Suffix>i</Suffix></IndexDocument></WebsiteConfiguration>'
    [encryption]='<ServerSideEncryptionConfiguration><Rule><BlockedEncryptionTypes><EncryptionType>SSE-C</EncryptionType>
</BlockedEncryptionTypes></Rule></ServerSideEncryptionConfiguration>'
)
# answers SETTING TEXT: the answer to a PUT of that setting has the text.
answers() {
    python3 -c '
import sys
from s3_signer import Client
answer = Client(sys.argv[1], "OWNER", "secret-of-the-test").request("PUT", "data", None, {sys.argv[2]: ""}, body=sys.argv[3].encode())
sys.exit(sys.argv[4] not in f"status {answer.status} {answer.body.decode()}")' "http://$address" "$1" "${documents[$1]}" "$2"
}

choose_addresses 1 1
export CATENA_MASTERS=${address_of[master-1]}
start_master 1 --bootstrap --masters "1=$CATENA_MASTERS" --features-max 5
start_node 1
until_true 30 "init" "$catena" admin init --chains 1 --replicas 1
until_true 30 "a bucket" "$catena" mb data
(umask 077 && echo "key OWNER secret-of-the-test *:owner" >"$work/keys")
address=127.0.0.1:$(free_port)
"$bin/catena-gateway" --keys "$work/keys" --state "$work" --listen "$address" --admin-listen= --workers 4 2>"$work/gateway.log" &

for setting in website encryption; do
    until_true 30 "$setting is refused at level 5" answers "$setting" "needs feature level 6"
done
kill_9 master-1
start_master 1 --features-settle 1s
for setting in website encryption; do
    until_true 60 "$setting is taken at level 6" answers "$setting" "status 200"
done
say "good"
