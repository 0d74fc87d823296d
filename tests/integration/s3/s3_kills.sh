#!/usr/bin/env bash
# Gateways while nodes are killed: a race of writers, multipart uploads, a counter. Usage: s3_kills.sh BIN
. "$(dirname "$0")/../lib/gateways.sh"

start two
two=$url
start three
section "race while heads are killed"
good "$here/s3_kill_race.py" "$two" "$url" "$bin/catena" "$work/cluster" 60 3
tell
section "multipart uploads and a counter while nodes are killed"
restored
good "$here/s3_multipart.py" "$two" "$url" "$(node_pid 2)"
tell
restored
good "$here/s3_exact.py" "$two" "$url" "$(node_pid 0)"
tell 2
verdict
