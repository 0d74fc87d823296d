#!/usr/bin/env bash
# The image serves `aws s3 sync`, and keeps every acknowledged object through kill -9 and a new container on the same volume.
#
#   one_container.sh IMAGES
set -uo pipefail
. "$(dirname "$0")/engine.sh"
load_native_image
endpoint=127.0.0.1:8333
confined=(--read-only --read-only-tmpfs=false --cap-drop ALL --security-opt no-new-privileges)
settings=(--env CATENA_ROOT_KEY=admin --env "CATENA_ROOT_SECRET=$AWS_SECRET_ACCESS_KEY" --env CATENA_BUCKETS=uploads)

serve() { # NAME OPTION...
    podman run --detach --publish 8333:8333 "${confined[@]}" --name "$@" $image >/dev/null || die "$1 does not start"
    wait_healthy "$1"
}
stop_cleanly() {
    podman stop --time 30 "$1" >/dev/null
    [ "$(podman wait "$1")" = 0 ] || complain "$1 did not exit with 0 after SIGTERM"
}
has_uploaded() { [ "$(grep -c ^upload: "$work/interrupted.log")" -ge "$1" ]; }

say "aws s3 sync"
serve first --volume data:/data "${settings[@]}"
pid=$(podman inspect --format '{{.State.Pid}}' first)
grep -q '^Uid:.10001' "/proc/$pid/status" || complain "the server does not run as user 10001"
add_files before 100
upload $endpoint
verify $endpoint
podman exec first catena status --check >/dev/null || complain "catena status --check fails in the container"

say "kill -9 during a second sync"
add_files during 500
AWS_MAX_ATTEMPTS=1 sync_up $endpoint >"$work/interrupted.log" 2>"$work/interrupted.errors" &
syncing=$!
until_true 120 "the sync is in progress" has_uploaded 50
kill -KILL "$pid"
! wait $syncing || die "the sync ended before the kill"
[ "$(podman wait first)" = 137 ] || complain "the container was not killed"
podman rm first >/dev/null

say "a new container, with another host name and address"
serve second --volume data:/data "${settings[@]}"
download $endpoint
sed -n 's|^upload: .* to s3://uploads/tree/||p' "$work/upload.log" "$work/interrupted.log" >"$work/acknowledged"
while read -r name; do
    cmp "$work/tree/$name" "$work/copy/$name" || complain "the acknowledged object $name is lost"
done <"$work/acknowledged"
upload $endpoint
verify $endpoint
say "$(wc -l <"$work/acknowledged") objects were acknowledged before the kill; the next sync sent $(wc -l <"$work/upload.log")"
stop_cleanly second
podman start second >/dev/null
wait_healthy second
s3 http://$endpoint/uploads/tree/during/large | cmp - "$work/tree/during/large" || complain "an object differs after a clean restart"
stop_cleanly second

say "another user, a directory of the host, and a secret in a file"
install -d -o 4321 "$work/disk"
install -d -m 0700 "$work/disk/lost+found"
echo "$AWS_SECRET_ACCESS_KEY" | install -g 4321 -m 0440 /dev/stdin "$work/secret"
serve other --user 4321:4321 --passwd=false --volume "$work/disk:/data" --volume "$work/secret:/secret:ro" \
    --env CATENA_ROOT_KEY=admin --env CATENA_ROOT_SECRET_FILE=/secret
s3 -X PUT http://$endpoint/created || complain "the secret from the file does not work"
stop_cleanly other

say "no settings"
serve plain
AWS_ACCESS_KEY_ID=$(podman logs plain 2>&1 | sed -n 's/^access key: //p') \
AWS_SECRET_ACCESS_KEY=$(podman logs plain 2>&1 | sed -n 's/^secret: //p') \
    s3 -X PUT http://$endpoint/created || complain "the log has no access key that works"

say "an unwritable volume, a volume in use, and no server"
install -d -m 0755 "$work/of-root"
refused 1 '/data.*10001|10001.*/data' podman run --rm --volume "$work/of-root:/data" $image
refused 1 'in use|already|another' podman run --rm --volumes-from plain $image
refused 1 'server' podman run --rm $image health ready
