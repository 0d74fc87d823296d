#!/usr/bin/env bash
# tools/install-packages on other systems, which an os-release file and a PATH of a few commands stand in for.
set -Eeuo pipefail
. "$(dirname "$0")/lib.sh"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'echo "FAILED: line $LINENO: $BASH_COMMAND"' ERR
export OS_RELEASE=$work/os-release

printf 'ID=ubuntu\nVERSION_ID="24.04"\n' >"$OS_RELEASE"
[ "$(packages_of test | grep -E 'libclang|chromium|=')" = libclang-rt-dev ]

echo ID=arch >"$OS_RELEASE"
provide() { for command; do ln -s "$(command -v "$command")" "$work/"; done; }
provide bash dirname grep awk sed mktemp rm gcc cmake pkg-config curl
status=0
PATH=$work "$repository/tools/install-packages" 2>"$work/out" || status=$?
[ "$status $(awk '/^ / { print $1 }' "$work/out")" = "1 ninja" ]
provide ninja
PATH=$work "$repository/tools/install-packages"
CFLAGS=-nostdinc PKG_CONFIG_LIBDIR=$work PATH=$work "$repository/tools/install-packages" 2>"$work/out" || true
grep -q 'rocksdb/c.h.*librocksdb-dev' "$work/out"
grep -q 'libssl.pc' "$work/out"
