#!/usr/bin/env bash
# The replaced disk of a host with one disk supplies a repair, on its own host and on another (R207).
#
#   peers_donor.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/peers/hosts.sh
. "$(dirname "$0")/hosts.sh"

# corrupt HOST TEXT: changes the first byte of the text in its value log.
corrupt() {
    local found file offset
    found=$(grep -aboHF -m 1 "$2" "$work/$1"/1/node/store/values/*.seg) || die "$1 does not have $2"
    IFS=: read -r file offset _ <<<"$found"
    printf '#' | dd of="$file" bs=1 seek="$offset" conv=notrunc status=none
}
is_listed_as() { { at a admin damaged --json || true; } | jq -e "[.damaged[] | select(.key == \"$1\") | .state] == [\"$2\"]"; }
is_readable() { at a cat --timeout 2 "data/$1" | cmp - "$work/$1"; }
files_of_host() { (cd "$1" && md5sum volume host/state master/identity); }

add_host a 1 1G
add_host b 2 1G
add_host c 3 1G
CATENA_CHAINS=1 boot a b c
ready a b c
settled a 3
for key in first second; do
    { echo "the $key object" && head -c 200000 /dev/urandom; } >"$work/$key"
    at a put "$work/$key" "data/$key" || die "a put failed"
done
old=$(at c status --json | jq '.nodes[] | select(.address | startswith("c:")) | .id')

say "while a host is down, what only it has is not called lost"
power_off c
for host in a b; do corrupt "$host" "the first object"; done
at a admin scrub >/dev/null
until_true 60 "the object waits for the host" is_listed_as first unreadable
{ at a admin damaged 2>&1 || true; } | grep "^UNREADABLE .*data/first .*waits for node $old" >/dev/null ||
    complain "the list does not name the node"

say "the host gets a new disk"
cp -a "$work/c/1" "$work/old"
before=$(files_of_host "$work/old")
erase "$work/c/1"
boot c
await a "(.masters | length) == 3 and all(.nodes[]; .id != $old)"
until_true 60 "the object is lost" is_listed_as first lost

say "the old disk is added again"
shut_down c
export CATENA_ALLOW_SAME_DISK=true
absent_disk_of[c]=$work/old
boot c
until_true 60 "the old disk has supplied the chunk" is_readable first
await a '.is_healthy and (.masters | length) == 3 and (.nodes | length) == 4'
await a "any(.nodes[]; .id == $old and .is_draining)"
logs c "event=directory_donates .*node=$old"
! grep -i 'erase' "$work/c.log" || complain "a message advises erasing"

say "it also donates on another host"
shut_down c
unset 'absent_disk_of[c]'
for host in a b c; do corrupt "$host" "the second object"; done
boot c
ready c
shut_down b
absent_disk_of[b]=$work/old
boot b
until_true 90 "the old disk has supplied the chunk" is_readable second
until_true 90 "the donor can be removed" at a admin node-remove "$old"
settled a 3
[ "$before" = "$(files_of_host "$work/old")" ] || complain "the files of the old disk's own host have changed"
shut_down a b c
