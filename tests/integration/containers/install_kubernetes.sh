#!/usr/bin/env bash
# Installs the section [kubernetes] of tools/packages from conda-forge, unless DIRECTORY already has it.
#
#   install_kubernetes.sh DIRECTORY
set -euo pipefail
. "$(dirname "$0")/../lib/paths.sh"
. "$(dirname "$0")/../lib/skip.sh"

wanted=$("$repository/tools/install-packages" --list kubernetes)
[ "$(cat "$1/list" 2>/dev/null)" != "$wanted" ] || exit 0
xargs micromamba create --yes --quiet --prefix "$1" --override-channels --channel conda-forge <<<"$wanted" ||
    skip "micromamba could not install Kubernetes"
echo "$wanted" >"$1/list"
