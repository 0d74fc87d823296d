#!/usr/bin/env bash
# Three hosts form a cluster once their mistakes are corrected, and not before.
#
#   peers_form.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/peers/hosts.sh
. "$(dirname "$0")/hosts.sh"

add_host c 3 1G
CATENA_CLUSTER_SECRET=short refused 2 "secret of at least 16 characters" "$catena" server "$work/c/1"
boot c
logs c "a:7000 does not answer .the name does not resolve"

add_host b 2 1G
add_host a 1 1G
CATENA_CLUSTER_SECRET=not-the-secret-of-this-test boot b
CATENA_PEERS=c,b,a boot a
logs a "b:7000 has a different cluster secret"
logs b "a:7000 has a different cluster secret"
shut_down b
CATENA_PEERS=b,c boot b
logs a "b:7000 has a different peer list"
logs b "c:7000 has a different peer list"
shut_down b
! grep event=cluster_created "$work"/?.log || die "a cluster was created by hosts that disagree"

boot b
ready a b c
settled c 3
write_batch b || die "a PUT failed"
has_all_objects c
await c '.write_floor == 2 and .single_disk_writes.total == 0'
for host in a b c; do
    on "$host" curl -fsS -o /dev/null --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 --user "$CATENA_ROOT_KEY:$CATENA_ROOT_SECRET" \
        --json "{\"access_key\": \"key-$host\"}" http://127.0.0.1:8334/v1/keys || complain "no admin API on $host"
done
! CATENA_MASTERS=a:7000 CATENA_CERTIFICATE='' "$catena" ls --timeout 1 2>"$work/plain" || die "plaintext is accepted"
grep TLS "$work/plain" >/dev/null || complain "plaintext is refused with: $(cat "$work/plain")"
only_one_cluster_was_created
shut_down a b c
