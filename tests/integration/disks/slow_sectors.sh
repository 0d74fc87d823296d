#!/usr/bin/env bash
# One of three nodes is down, and the others have bad sectors that take seconds to fail. Each is read a few times only
# (R200), the data is repaired from the other survivor, and puts wait no longer than the disks do.
#
#   slow_sectors.sh BIN LIBRARY chunks|values|table MILLISECONDS SECTORS
#
# SECTORS is their number on each survivor. With "table", only the first survivor has them, in an SST file.
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
library=$2 kind=$3 ms=$4 sectors=$5
bad=$work/sectors
: >"$bad.failed"

# reads_max is for one sector. The rebuild of a store reads it in a new process, as a whole file and by blocks.
case $kind in
chunks) objects=16 bytes=2000000 into=100000 suffix=seg victims=(1 2) reads_max=3 ;;
values) objects=16 bytes=20000 into=8000 suffix=seg victims=(1 2) reads_max=3 ;;
table) objects=200 bytes=12000 into=6000 suffix=sst victims=(1) reads_max=10 ;;
*) die "unknown kind $kind" ;;
esac

start_bad() { CATENA_SLOW_SECTORS=$bad LD_PRELOAD=$library start_node "$1" --cache 1MiB; }
spoil() { # NODE OBJECT
    local file offset
    LC_ALL=C grep -robUaF --include="*.$suffix" -- "object-$2-" "$work/node-$1/store" >"$work/hits" ||
        die "no $suffix file of node $1 has object $2"
    while IFS=: read -r file offset _; do
        echo "$(stat -c %i "$file") $((offset + into)) $ms"
    done <"$work/hits"
}
# Prints how many of its puts, one after the other, found no chain that took them within a second.
keep_putting() {
    local stalled=0
    while [ ! -e "$work/over" ]; do
        echo x | "$catena" put --quiet --timeout 1 - data/probe 2>/dev/null || stalled=$((stalled + 1))
        sleep 0.2 # the pace of the load
    done
    echo "$stalled"
}
is_repaired() {
    status_is '[.chains[] | [.members[] | select(.role != "joiner")] | length] | all(. == 2)' &&
        "$catena" admin damaged --json | jq -e '.damaged == []' &&
        if [ "$kind" = table ]; then
            grep store_written_anew "$work/node-1.log"
        else
            [ "$(cat "$work"/node-[12].log | grep -E 'is replaced from node|are restored from' |
                awk 'match($0, /[0-9]+ lost records/) { n += substr($0, RSTART) - 1 } { n++ } END { print n + 0 }')" \
                -ge $((2 * sectors)) ]
        fi
}

found 1 --restart-grace 5s
for id in 1 2 3; do start_bad "$id"; done
"$catena" admin init --chains 4 --replicas 3 >/dev/null || die "init"
healthy
until_true 60 "the feature level is on" status_is '.features >= 10'
"$catena" mb data >/dev/null || die "mb"
mkdir "$work/in"
for i in $(seq 100 $((99 + objects))); do { echo "object-$i-" && head -c "$bytes" /dev/urandom; } >"$work/in/$i"; done
if [ "$kind" = table ]; then # a small appended object stays in its record
    seq 100 $((99 + objects)) | xargs -P 4 -I {} "$catena" append "$work/in/{}" "data/in/{}" >/dev/null || die "append"
else
    "$catena" cp -r --quiet "$work/in" catena:data/in >/dev/null || die "cp"
fi
"$catena" admin stop >/dev/null || die "admin stop" # everything leaves the WAL
for id in 1 2 3; do stop "node-$id"; done
for id in 1 2 3; do start_bad "$id"; done
healthy
kill_9 node-3
until_true 30 "puts go on with two nodes" "$catena" put --quiet --timeout 5 "$work/in/100" data/before

for id in "${victims[@]}"; do
    for i in $(seq "$sectors"); do spoil "$id" $((99 + 2 * i + id)); done
done >"$work/list"
mv "$work/list" "$bad"
keep_putting >"$work/stalled" &
putter=$!
"$catena" admin scrub &>/dev/null
until_true $((60 + 2 * sectors * reads_max * ms / 1000)) "every sector is repaired" is_repaired
touch "$work/over"
wait "$putter"

"$catena" cp -r --quiet catena:data/in "$work/out" >/dev/null || complain "the objects cannot be read"
diff -r "$work/in" "$work/out" >/dev/null || complain "the objects are not what went in"
reads=$(wc -l <"$bad.failed")
most=$(sort "$bad.failed" | uniq -c | sort -n | awk 'END { print $1 + 0 }')
stalled=$(<"$work/stalled")
say "$(wc -l <"$bad") sectors: $reads failed reads, at most $most of one; puts stalled for about $stalled s"
[ "$most" -le "$reads_max" ] || complain "a sector was read $most times"
[ "$stalled" -le $((10 + reads * (ms + 1000) / 1000)) ] || complain "puts stalled for longer than the disks did"
all_alive
