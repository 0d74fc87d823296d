#!/usr/bin/env bash
# The only node of a cluster has damage in files that only a start reads. A scrub repairs it, so a restart loses nothing.
# And the alarm about a lost value ends when its object is deleted, also after a restart.
#
#   scrub_files.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
found 1
start_node 1
"$catena" admin init --chains 1 --replicas 1 >/dev/null || die "init"
healthy
"$catena" mb rot >/dev/null || die "mb"
store=$work/node-1/store
mkdir "$work/in"
for i in $(seq 1 20); do { echo "small-$i-" && head -c 9000 /dev/urandom; } >"$work/in/small-$i"; done
{ echo "large-1-" && head -c 300000 /dev/urandom; } >"$work/in/large-1"
"$catena" cp -r --quiet "$work/in" catena:rot/in >/dev/null || die "cp"

restart() {
    stop node-1
    start_node 1
}
overwrite() { # FILE OFFSET
    printf 'XX' | dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}
rot_value() { # OBJECT
    local hit
    hit=$(grep -robUaF --include='*.seg' -- "$1-" "$store" | head -n 1)
    [ -n "$hit" ] || die "no segment has $1"
    IFS=: read -r file offset _ <<<"$hit"
    overwrite "$file" "$((offset + 100))"
}
scrub() { # STATUS
    local status=0
    timeout 60 "$catena" admin scrub --wait >"$work/scrub.out" 2>&1 || status=$?
    [ "$status" -eq "$1" ] || complain "scrub: status $status instead of $1: $(head -c 900 "$work/scrub.out")"
}

restart
healthy
overwrite "$store/$(cat "$store/CURRENT")" 200
for table in "$store"/*.sst; do overwrite "$table" "$(($(stat -c %s "$table") - 3))"; done
overwrite "$work/node-1/identity" 20
scrub 9
healthy
scrub 0
restart
healthy
"$catena" cp -r --quiet catena:rot/in "$work/out" >/dev/null || complain "the objects cannot be read"
diff -r "$work/in" "$work/out" >/dev/null || complain "the objects are not what went in"
say "the manifest, all footers and the identity: rewritten"

for object in large-1 small-7; do
    rot_value "$object"
    scrub 8
    [ "$object" = small-7 ] || restart
    until_true 60 "the object is deleted" "$catena" rm "rot/in/$object"
    healthy 60
    say "$object: the alarm ends with the object"
done

all_alive
[ "$failures" -eq 0 ] && say "ok: scrub_files"
