#!/usr/bin/env bash
# tools/quickstart on a bare Debian 13, and the names of the other packages there. Needs root and a Debian mirror.
set -euo pipefail
. "$(dirname "$0")/lib.sh"
make_root trixie
mkdir -p "$root/catena/build"
tar -C "$repository" --anchored --exclude='./build*' --exclude=./.git -c . | tar -C "$root/catena" -x
echo 'CMAKE_C_FLAGS_RELEASE:STRING=-Og' >"$root/catena/build/CMakeCache.txt"

# Another installation holds the lock of dpkg for the first 20 seconds.
python3 -uc 'import fcntl, sys, time
lock = open(sys.argv[1], "w"); fcntl.lockf(lock, fcntl.LOCK_EX); print(); time.sleep(20)' "$root/var/lib/dpkg/lock-frontend" |
    { read -r _ && in_root /catena/tools/install-packages </dev/null; }
in_root --private-network --as-pid2 --setenv=CMAKE_BUILD_PARALLEL_LEVEL="$jobs" /catena/tools/quickstart
for section in test bench platforms; do
    in_root sh -c "/catena/tools/install-packages --list $section | xargs apt-get install --simulate >/dev/null"
done
