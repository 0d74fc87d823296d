#!/usr/bin/env bash
# prepare.sh DIRECTORY NAME: builds the programs of sdk_go, sdk_java or sdk_rust in DIRECTORY/NAME/build, or unpacks the
# section [proxy] of tools/packages there. Does nothing if that is up to date. Its log is DIRECTORY/NAME/log.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
name=$2
mkdir -p "$1"
place=$(cd "$1" && pwd)/$name

make_programs() {
    case "$name" in
    sdk_go) go build -o client . && go build -o upload ./uploads ;;
    sdk_java) mvn -q -B package dependency:copy-dependencies ;;
    sdk_rust) cargo build --quiet ;;
    proxy) "$here/../../../../tools/install-packages" --list proxy | xargs apt-get download && printf '%s\n' ./*.deb | xargs -I{} dpkg -x {} . ;;
    esac
}

exec 9>"$place.lock"
flock 9
if [ -e "$place/done" ] && { [ "$name" = proxy ] || diff -r "$here/$name" "$place/source" >/dev/null; }; then exit 0; fi
rm -rf -- "$place"
mkdir -p "$place/source"
[ "$name" = proxy ] || cp -r "$here/$name/." "$place/source"
cp -r "$place/source" "$place/build"
cd "$place/build"
make_programs >"$place/log" 2>&1 9>&-
touch "$place/done"
