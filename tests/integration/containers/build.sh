#!/usr/bin/env bash
# Builds the Containerfile into IMAGES/ARCHITECTURE.tar. It needs a Debian mirror but no container registry: the base
# image comes from mmdebstrap, and is kept in IMAGES.
#
#   build.sh IMAGES ARCHITECTURE [BUILDAH_OPTION...]
set -uo pipefail
images=$1 architecture=$2
mkdir -p "$images"
. "$(dirname "$0")/../lib/daemons.sh"
[ "$(id -u)" = 0 ] || skip "running containers needs root"
unshare --net --mount true 2>/dev/null || no_namespaces

# Overlay saves a copy of the toolchain for each stage, but cannot be nested.
driver=overlay
[ "$(stat -f -c %T "$work")" != overlayfs ] || driver=vfs
build() { unshare --mount buildah --root "$work/storage" --runroot "$work/run" --storage-driver "$driver" "$@"; }

rm -f "$images/$architecture.tar"
if [ ! -e "$images/base.tar" ]; then
    mmdebstrap --quiet --variant=apt bookworm "$work/base.tar" || die "mmdebstrap failed"
    mv "$work/base.tar" "$images/"
fi
base=$(build from scratch)
build add --quiet "$base" "$images/base.tar" / >/dev/null || die "cannot unpack the base image"
build commit --quiet --rm "$base" localhost/base >/dev/null || die "cannot create the base image"

say "building for $architecture"
# Buildah 1.28 does not set BUILDPLATFORM in a FROM line.
build bud --isolation chroot --format docker --pull-never --platform "linux/$architecture" --build-arg BASE=localhost/base \
    --build-arg "BUILDPLATFORM=linux/$(dpkg --print-architecture)" \
    --file "$repository/tools/packaging/container/Containerfile" --tag localhost/catena "${@:3}" "$repository" \
    >"$work/build.log" 2>&1 || die "the build failed: $(tail -n 30 "$work/build.log")"
build push --quiet localhost/catena "docker-archive:$images/$architecture.tar:localhost/catena" || die "cannot save the image"
say "ok: $(stat -c %s "$images/$architecture.tar") bytes, $(gzip -c "$images/$architecture.tar" | wc -c) with gzip"
