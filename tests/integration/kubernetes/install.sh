#!/usr/bin/env bash
# Adds the section [kubernetes-nodes] of tools/packages to the DIRECTORY of ../containers/install_kubernetes.sh. The
# packages are only unpacked, because an installation starts containerd as a service.
#
#   install.sh DIRECTORY
set -euo pipefail
. "$(dirname "$0")/../lib/paths.sh"
. "$(dirname "$0")/../lib/skip.sh"

"$here/../containers/install_kubernetes.sh" "$1"
wanted=$("$repository/tools/install-packages" --list kubernetes-nodes)
[ "$(cat "$1/debian/list" 2>/dev/null)" != "$wanted" ] || exit 0
rm -rf "$1/debian"
mkdir "$1/debian"
cd "$1/debian"
xargs apt-get -qq download <<<"$wanted" || skip "apt-get cannot download containerd"
for package in ./*.deb; do dpkg --extract "$package" . && rm "$package"; done
echo "$wanted" >list
