#!/usr/bin/env bash
# A preserved copy fills the disk of a node's values. Status warns in time, `recover` starts nothing that would not fit,
# and the way out of the troubleshooting guide loses nothing (D248).
# Mounts a tmpfs, so it needs root; otherwise it is skipped (status 77).
#
#   preserved_space.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
# shellcheck source=tests/integration/lib/restarts.sh
. "$(dirname "$0")/../lib/restarts.sh"

values=$work/values
mkdir "$values" "$work/spare"
mount -t tmpfs -o size=160m catena-test "$values" 2>/dev/null || skip "mounting a tmpfs needs root (CAP_SYS_ADMIN)"
mounts+=("$values")
start_first() { start_node 1 --values-dir "$values" --purge-grace 1s; }
says() { "$catena" status --json | jq -e --arg text "$1" '.alarms + .notices | test($text)'; }
overwrite() { "$catena" put -q "$work/four" "bulk/$((++count % 20))"; }
block=$(sed -n '/<!-- run: move-copy -->/,/^ *[0-9]\. /{/^ \{9\}/p}' "$(dirname "$0")/../../../docs/guides/troubleshooting.md")

found 1
start_first
start_node 2
must "$catena" admin init --chains 1 --replicas 2
healthy
must "$catena" mb bulk
head -c 4M /dev/urandom >"$work/four"
count=0
for _ in $(seq 20); do must overwrite; done
lose_writes data 10
start_first
until_true 60 "that node 1 is back in its chain" all_have 2
until_true 60 "that the copy is counted" copies_are 'map(.state) == ["set-aside"]'
! says 'salvage' >/dev/null || complain "a warning on a disk with room"

say "overwrites fill the disk"
while overwrite 2>/dev/null; do ((count < 200)) || die "the disk does not fill up"; done
until_true 30 "that status names the way out" says 'node 1: the disk is filling up.*move or salvage.*No space to recover'
fallocate -l "$(df -B1 --output=avail "$values" | tail -n 1)" "$values/other" # garbage collection may have made room
until_true 30 "that the node refuses puts" says 'refuses puts'
! says 'delete objects' >/dev/null || complain "status advises what frees nothing"
refused 7 'nothing was written: node 1 would get about 2.4 MiB.*No space to recover' "$catena" admin recover
refused 3 . "$catena" stat data-recovered
refused 0 'node 1 would get' "$catena" admin recover --dry-run
refused 7 'No space to recover' "$catena" admin recover --force
rm "$values/other"

say "the copy moves to another disk, with its values"
stop node-1
block=${block//FOLDER/$(folders)}
bash -ec "${block//\/mnt\/spare/$work/spare}" || die "the commands of the guide: $block"
same "what is left with the values" "$(ls -A "$values/values/preserved")" ""
mv "$work/spare" "$work/unmounted"
start_first
until_true 60 "that a copy whose disk is away is kept" copies_are 'map(.corrupt) == [true]'
refused 10 'not recovered|cannot be read' "$catena" admin discard all --yes
stop node-1
mv "$work/unmounted" "$work/spare"
start_first
until_true 60 "that node 1 is back in its chain" all_have 2
until_true 60 "that puts work" overwrite
! says 'salvage|copies take' >/dev/null || complain "status counts the moved copy: $("$catena" status)"
recover_and_discard data
"$catena" salvage --to "$work/salvaged" "$work"/spare/* >"$work/stdout" 2>&1
cmp "$work/salvaged/data/large" "$work/data/large" || complain "salvage of the moved copy: $(cat "$work/stdout")"
all_alive
