#!/bin/bash
# Runs on a bare system, for artifacts.sh: `catena server` stores an object, and returns it after a restart, also over S3.
#
#   artifacts_guest.sh VERSION CATENA [mount]
set -Eeuo pipefail
version=$1 catena=$2
cd "$(mktemp -d)"
trap 'echo "FAILED: guest line $LINENO: $BASH_COMMAND"; tail -n 20 server.log' ERR
: >server.log
export AWS_ACCESS_KEY_ID=admin AWS_SECRET_ACCESS_KEY=a-long-secret

start() {
    CATENA_ROOT_SECRET=$AWS_SECRET_ACCESS_KEY CATENA_BUCKETS=uploads "$catena" server data >>server.log 2>&1 &
    server=$!
    "$catena" health --wait 2m >health.log
}
stop() {
    kill "$server"
    wait "$server"
}

# The system has no HTTP client.
fetch_over_s3() {
    local url line
    url=$("$catena" presign --endpoint http://127.0.0.1:8333 "$1")
    exec 3<>/dev/tcp/127.0.0.1/8333
    printf 'GET /%s HTTP/1.1\r\nHost: 127.0.0.1:8333\r\nConnection: close\r\n\r\n' "${url#http://*/}" >&3
    while read -r line <&3 && [ "$line" != $'\r' ]; do echo "${line%$'\r'}"; done >headers
    cat <&3
}

for program in "$(dirname "$(realpath "$catena")")"/catena*; do
    [ "$(LD_BIND_NOW=1 "$program" --version)" = "${program##*/} $version" ]
done
head -c 3000000 /dev/urandom >picture.png
start
"$catena" put --quiet picture.png uploads/picture.png
stop
start
"$catena" get uploads/picture.png - | cmp - picture.png
fetch_over_s3 uploads/picture.png | cmp - picture.png
grep -qix 'content-type: image/png' headers
[ "$("$catena" version | grep -cF " $version  feature level")" = 3 ] # the command, the master and the node
if [ "${3:-}" = mount ]; then
    mkdir mounted
    "$catena" mount uploads mounted # until the container ends: a bare system has no umount
    cmp mounted/picture.png picture.png
fi
stop
"$catena" salvage --help >help.txt # another program, which catena must find
. /etc/os-release
echo "stored and fetched by $(id -un) on $PRETTY_NAME"
