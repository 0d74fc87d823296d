#!/usr/bin/env bash
# Only the unmodified commit with its version's tag is a release, with git and in an archive. tools/release refuses a
# commit that it would mislabel. All in a small repository of the test's own.
set -Eeuo pipefail
. "$(dirname "$0")/../platforms/lib.sh"
needs git cmake dpkg
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'echo "FAILED: line $LINENO: $BASH_COMMAND"' ERR
. "$here/own_git.sh"

mkdir -p "$work/tree/client/include"
(cd "$repository" && cp --parents .gitattributes tools/release tools/packaging/archived_commit.txt "$work/tree")
cd "$work/tree"
restore_placeholder
printf '#define CATENA_VERSION_%s\n' 'MAJOR 1' 'MINOR 2' 'PATCH 3' >client/include/catena.h
echo '## 1.2.30' >CHANGELOG.md

# is VERSION [SOURCE]: a build of that tree has this version. Sets $debian to that of its packages.
is() {
    cmake "-DSOURCE=${2:-$PWD}" -DNUMBER=1.2.3 "-DOUT=$work/out" -P "$repository/tools/packaging/version.cmake"
    debian=$(sed -nE 's/^set\(RELEASE_DEBIAN_VERSION "(.*)"\)$/\1/p' "$work/out/release.cmake")
    grep -qF "= \"$1\";" "$work/out/release.c" || { cat "$work/out/release.c" && false; }
}
archive_is() {
    mkdir unpacked # inside a repository, which must not count
    git archive HEAD | tar -x -C unpacked
    is "$1" "$PWD/unpacked"
    rm -r unpacked
}
release_refuses() {
    local status=0
    tools/release --out "$work" 2>"$work/refusal" || status=$? # $work is not empty, so nothing is ever built
    [ $status = 1 ]
    grep -qF -- "$1" "$work/refusal" || { cat "$work/refusal" && false; }
}
commit() {
    git add --all
    GIT_COMMITTER_DATE="$1T00:00:00Z" git commit --quiet --allow-empty --message "$1"
    development=1.2.3-dev+g$(git rev-parse HEAD | cut -c 1-8)
}

is 1.2.3-dev
release_refuses 'not a git checkout'
git init --quiet
commit 2020-01-31
is "$development"
archive_is "$development"
dpkg --compare-versions 1.2.2-1 lt "$debian-1"
dpkg --compare-versions "$debian-1" lt 1.2.3-1
release_refuses 'is not empty'

# An unchanged version recompiles nothing.
touch --date @1 "$work/out/release.c"
is "$development"
[ "$(stat -c %Y "$work/out/release.c")" = 1 ]

earlier=$debian
commit 2020-02-01
is "$development"
dpkg --compare-versions "$earlier" lt "$debian"

git tag v1.2.4
is "$development"
release_refuses 'tagged v1.2.4'
git tag --delete v1.2.4 >/dev/null
git tag v1.2.3
release_refuses 'no section for 1.2.3'

echo '## 1.2.3' >CHANGELOG.md
is "$development-dirty"
release_refuses CHANGELOG.md
release_refuses 'has changes'
commit 2020-02-02
is "$development"
archive_is "$development"
release_refuses 'already release 1.2.3'

git tag --force --annotate --message 1.2.3 v1.2.3 >/dev/null
is 1.2.3
[ "$debian" = 1.2.3 ]
archive_is 1.2.3
release_refuses 'is not empty'
touch new.c
is "$development-dirty"
release_refuses new.c
echo "ok: versions"
