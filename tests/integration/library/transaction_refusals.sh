#!/usr/bin/env bash
# Transactions are refused as a whole below feature level 9, without the right to write, and if one node's disk is full.
#
#   transaction_refusals.sh BIN PROGRAM
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
program=$2
cd "$work" || exit 1

cert() { "$catena" cert "$@" >cert.log 2>&1 || die "catena cert $*: $(cat cert.log)"; }
serve() { # ROLE ID OPTION...
    start "$1-$2" "$1-$2" "$bin/catena-$1" --id "$2" --dir "$1-$2" --certificate "$1-$2.pem" "${@:3}"
}
has_full_node() { "$catena" status | grep 'has reached the reserve'; }

cert authority
cert issue master 1
cert issue node 1 2
cert issue operator
cert issue client 1 --grant open:write,archive:read
CATENA_MASTERS=127.0.0.1:$(free_port)
export CATENA_MASTERS CATENA_CERTIFICATE=$work/operator.pem
mkdir node-2
if mount -t tmpfs -o size=256m catena-test node-2 2>/dev/null; then mounts+=("$work/node-2"); fi
master=(--listen "$CATENA_MASTERS" --masters "1=$CATENA_MASTERS")
serve master 1 "${master[@]}" --bootstrap --features-max 8
for id in 1 2; do serve node "$id" --masters "$CATENA_MASTERS" --reserve 64MiB --write-buffers 8MiB --weight 1; done
"$catena" admin init --chains 4 --replicas 1 >/dev/null || die "init"
for bucket in open archive; do
    "$catena" mb -q "$bucket" || die "mb $bucket"
    head -c 2000000 /dev/urandom | "$catena" put -q - "$bucket/old" || die "put $bucket/old"
done
"$catena" mb -q repeats || die "mb repeats"

say "feature level 8"
"$program" level || complain "feature level 8"
stop master-1
serve master 1 "${master[@]}"
until_true 30 "feature level 9" "$catena" admin set features 9
until_true 30 "the nodes know the level" "$program" ready

say "rights"
CATENA_CERTIFICATE=$work/client-1.pem "$program" rights || complain "rights"

if [ "${#mounts[@]}" -eq 0 ]; then
    skip_part "a full disk: mounting a tmpfs needs root"
else
    say "a full disk"
    fallocate -l "$(($(df -BM --output=avail node-2 | tr -dc 0-9) - 48))MiB" node-2/filler || die "fallocate"
    until_true 30 "node 2 is full" has_full_node
    "$program" space || complain "a full disk"
fi
all_alive
