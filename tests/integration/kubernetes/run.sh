#!/usr/bin/env bash
# The Helm chart in a real Kubernetes: starts a cluster, runs steps.py in it, and stops it (README.md).
#
#   run.sh BIN PROGRAMS [STEP...]
set -euo pipefail
. "$(dirname "$0")/../lib/paths.sh"
. "$(dirname "$0")/../lib/skip.sh"
release=52bd16b2

[ "$(id -u)" = 0 ] || skip "running Kubernetes needs root"
[ "$(uname -m)" = x86_64 ] || skip "this needs an x86-64 machine"
grep -q '^[0-9]*:memory:' /proc/self/cgroup || skip "the nodes need cgroup v1"
command -v dpkg-architecture >/dev/null || skip "the image needs a system with dpkg"
"$here/install.sh" "$2"
released=$("$repository/tests/lib/released" "$release") || {
    [ $? != 77 ] || skip "this copy of the repository has no commit $release"
    exit 1
}

WORK=$(mktemp -d "${TMPDIR:-/tmp}/catena-kubernetes-XXXXXX")
PROGRAMS=$(cd "$2" && pwd)
export WORK PROGRAMS
finish() {
    local status=$?
    "$here/cluster.sh" down || status=1
    if [ "$status" = 0 ] || [ "$status" = 77 ]; then rm -rf -- "$WORK"; else echo "kept for a look: $WORK" >&2; fi
    exit "$status"
}
trap finish EXIT
trap 'exit 130' INT TERM
# For SIGKILL, with which ctest ends a test that is out of time.
# shellcheck disable=SC2016 # the inner shell expands them
setsid --fork sh -c 'tail --pid "$1" -f /dev/null; "$2" down' watcher "$$" "$here/cluster.sh" >/dev/null 2>&1 </dev/null

"$here/images.sh" "$WORK/images" "$1" "$released"
mkdir "$WORK/released"
git -C "$repository" archive "$release" tools/packaging/helm | tar -x -C "$WORK/released"
"$here/cluster.sh" up
"$here/cluster.sh" run "$here/steps.py" "${@:3}"
