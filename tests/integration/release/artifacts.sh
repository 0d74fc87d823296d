#!/usr/bin/env bash
# The files of a release work away from the checkout: the tarball stores and fetches an object on a bare Debian 12 and a
# bare Debian 13, the packages on a bare Debian 12, and the image in Podman. Needs root and a Debian mirror.
#
#   artifacts.sh [DIRECTORY]
#
# DIRECTORY: what tools/release has built. Without it, the test tags a copy of the working tree and releases that.
set -Eeuo pipefail
. "$(dirname "$0")/../platforms/lib.sh"
[ "$(id -u)" = 0 ] || skip "building and installing a release needs root"
needs git mmdebstrap buildah podman systemd-nspawn
unshare --mount --pid --net --fork true || no_namespaces
files=$(mktemp -d "${TMPDIR:-/tmp}/catena-artifacts-XXXXXX")
trap 'rm -rf "$files"' EXIT
trap 'echo "FAILED: line $LINENO: $BASH_COMMAND"' ERR
say() { printf '%5d s  %s\n' "$SECONDS" "$*"; }
architecture=$(dpkg --print-architecture)

release_a_copy() (
    . "$here/own_git.sh"
    mkdir "$files/a checkout" && cd "$files/a checkout"
    tar -C "$repository" --anchored --exclude='./build*' --exclude=./.git -c . | tar -x --no-same-owner
    restore_placeholder
    grep -qE "^## $version( |\$)" CHANGELOG.md || echo "## $version" >>CHANGELOG.md
    git init --quiet && git add --all && git commit --quiet --message release && git tag "v$version"
    tools/release --out "$dist" --allow-missing-sources
)

if [ $# -gt 0 ]; then
    dist=$(realpath "$1")
    version=$(sed -nE "s/.* catena-(.*)-linux-$architecture.tar.gz\$/\\1/p" "$dist/SHA256SUMS")
else
    say "tools/release"
    dist=$files/dist
    version=$(sed -nE 's/^#define CATENA_VERSION_(MAJOR|MINOR|PATCH) //p' "$repository/client/include/catena.h" | paste -sd .)
    release_a_copy
    [ -e "$dist/catena_$version-1_$architecture.deb" ]
fi
name=catena-$version-linux-$architecture

say "checksums, licences and sources"
(cd "$dist" && sha256sum --check --quiet SHA256SUMS)
[ "$(find "$dist" -type f ! -name SHA256SUMS | wc -l)" = "$(wc -l <"$dist/SHA256SUMS")" ]
tar -xzf "$dist/$name.tar.gz" -C "$files"
cmp "$dist/LIBRARIES.txt" "$files/$name/share/doc/catena/LIBRARIES.txt"
for library in "$files/$name"/lib/catena/*; do
    library=${library##*/}
    # This machine has the same libraries if it is a Debian 12 that builds Catena.
    package=$(dpkg-query --search "*/lib/*/$library" 2>/dev/null | sed -n '1s/:.*//p') || continue
    [ -s "$files/$name/share/doc/catena/libraries/$package/copyright" ]
    grep -F " $package " "$dist/LIBRARIES.txt" | grep tarball >/dev/null
done
tar -tf "$dist/catena-$version-library-sources.tar" >"$files/sources"
for source in glibc gcc-12 gnutls28 fuse3; do
    if grep -qs "^$source=" "$dist/MISSING-SOURCES.txt"; then continue; fi
    grep -q "/${source}_.*\\.dsc\$" "$files/sources"
done
[ ! -e "$dist/MISSING-SOURCES.txt" ] || skip_part "the Debian mirror lacks some sources of bundled libraries"
[ "$(grep -c 'GPL' "$dist/LIBRARIES.txt")" = "$(grep -c '^\* .*GPL' "$dist/LIBRARIES.txt")" ]

# works USER CATENA [mount]: artifacts_guest.sh in $root, without a network.
works() {
    local options=(--private-network --as-pid2 "--user=$1")
    [ $# -lt 3 ] || options+=(--bind=/dev/fuse)
    in_root "${options[@]}" /guest.sh "$version" "${@:2}"
}
install_packages() {
    cp "$dist"/*.deb "$root/tmp/"
    env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive chroot "$root" sh -c \
        "cd /tmp && apt-get update -qq && apt-get install -qq --no-install-recommends $*" >"$files/apt.log" 2>&1 ||
        { tail "$files/apt.log" && false; }
}
# bare SUITE: a new system in $root, on which the tarball works.
bare() {
    make_root "$1"
    cp "$here/artifacts_guest.sh" "$root/guest.sh"
    mkdir "$root/opt/my programs"
    in_root "--bind-ro=$dist:/dist" tar -xzf "/dist/$name.tar.gz" -C '/opt/my programs'
    mv "$root/opt/my programs/$name" "$root/opt/my programs/moved"
    ln -s '/opt/my programs/moved/bin/catena' "$root/opt/catena"
    works nobody /opt/catena
}

(
    say "the tarball on a bare Debian 12"
    bare bookworm
    say "the packages there"
    rm -r "$root"/opt/*
    install_packages './catena_*.deb' './catena-server_*.deb'
    works catena /usr/bin/catena
    install_packages './*.deb'
)
(
    say "the tarball on a bare Debian 13"
    bare trixie
    say "the tarball in /usr/local, beside that system's configuration of OpenSSL"
    install_packages ca-certificates
    tar -xzf "$dist/$name.tar.gz" -C "$root/usr/local" --strip-components=1
    if [ -c /dev/fuse ]; then
        works root /usr/local/bin/catena mount
    else
        skip_part "this machine has no /dev/fuse"
        works root /usr/local/bin/catena
    fi
)
say "the image"
"$here/artifacts_image.sh" "$dist" "$version"
say "ok: $version"
