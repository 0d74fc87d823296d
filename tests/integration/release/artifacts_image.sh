#!/usr/bin/env bash
# For artifacts.sh: the image of a release loads, becomes healthy, and stores and fetches an object.
#
#   artifacts_image.sh DIRECTORY VERSION
set -uo pipefail
. "$(dirname "$0")/../containers/engine.sh"
version=$2
podman load --quiet --input "$images/catena-$version-image-$(dpkg --print-architecture).tar" >/dev/null || die "cannot load the image"
podman run --detach --pull never --network host --read-only --volume data:/data --name server \
    --env "CATENA_ROOT_SECRET=$AWS_SECRET_ACCESS_KEY" --env CATENA_BUCKETS=uploads "$image:${version/+/_}" >/dev/null ||
    die "the image does not start"
wait_healthy server
[ "$(podman exec server catena --version)" = "catena $version" ] || complain "the image has another version"
podman cp server:/usr/share/doc/catena/LIBRARIES.txt "$work/" || complain "the image lacks LIBRARIES.txt"
head -c 3000000 /dev/urandom >"$work/object"
s3 --upload-file "$work/object" http://127.0.0.1:8333/uploads/object || die "cannot store an object"
s3 http://127.0.0.1:8333/uploads/object | cmp - "$work/object" || complain "the object has changed"
