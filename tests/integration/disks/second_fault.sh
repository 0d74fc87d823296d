#!/usr/bin/env bash
# While the third replica of a chain is rebuilt, the survivors turn out to have bad bytes. Writes wait at most 10 s, the
# damage is repaired, and the rebuild ends (R201).
#
#   second_fault.sh BIN values|table [MIB]
#
# "values" hits a small object on each survivor, "table" a block of an SST file on one. MIB is the size of the chain.
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
kind=$2 mib=${3:-200}

corrupt() { # NODE OBJECT SUFFIX
    local file offset
    LC_ALL=C grep -robUaF --include="*.$3" -- "object-$2-" "$work/node-$1/store" >"$work/hits" ||
        die "no $3 file of node $1 has object $2"
    while IFS=: read -r file offset _; do
        printf 'X' | dd of="$file" bs=1 seek="$offset" conv=notrunc status=none
    done <"$work/hits"
}
has_roles() { status_is "[.chains[0].members[] | .role] | sort == $1"; }
longest_ms=0
# Puts an object, and then says whether the survivors are repaired and serve.
put_and_look() {
    local began_ns took_ms
    began_ns=$(date +%s%N)
    echo x | "$catena" put --quiet --timeout 10 - data/probe || die "a put has waited for 10 s"
    took_ms=$((($(date +%s%N) - began_ns) / 1000000))
    longest_ms=$((took_ms > longest_ms ? took_ms : longest_ms))
    if [ "$kind" = values ]; then
        grep 'are restored from' "$work/node-1.log" && grep 'are restored from' "$work/node-2.log"
    else
        grep store_written_anew "$work/node-1.log"
    fi && has_roles '["head", "joiner", "tail"]'
}

found 1 --restart-grace 5s
for id in 1 2 3; do start_node "$id" --cache 1MiB; done
"$catena" admin init --chains 1 --replicas 3 >/dev/null || die "init"
until_true 60 "the write floor is set" "$catena" admin set write-floor 2
healthy
until_true 60 "the feature level is on" status_is '.features >= 10'
"$catena" mb data >/dev/null || die "mb"
mkdir "$work/in"
for i in {100..139}; do
    { echo "object-$i-" && head -c 12000 /dev/urandom; } >"$work/in/$i"
    if [ "$kind" = values ]; then
        "$catena" put --quiet "$work/in/$i" "data/in/$i"
    else # a small appended object stays in its record
        "$catena" append "$work/in/$i" "data/in/$i" >/dev/null
    fi || die "object $i cannot be stored"
done
head -c "${mib}M" /dev/zero | "$catena" put --quiet - data/large || die "the large object cannot be stored"
"$catena" admin set repair-rate 1MiB >/dev/null || die "repair-rate"
"$catena" admin stop >/dev/null || die "admin stop" # everything leaves the WAL
for id in 1 2 3; do stop "node-$id"; done
for id in 1 2 3; do start_node "$id" --cache 1MiB; done
healthy

kill_9 node-3
rm -r "$work/node-3"
start_node 3
until_true 60 "the rebuild begins" has_roles '["head", "joiner", "tail"]'
if [ "$kind" = values ]; then
    corrupt 1 110 seg
    corrupt 2 120 seg
else
    corrupt 1 120 sst
fi
"$catena" admin scrub &>/dev/null
until_true $((120 + mib / 10)) "the survivors are repaired during the rebuild" put_and_look
say "$kind: repaired; the slowest put took $longest_ms ms"
if [ "$kind" = values ] && grep member-damaged "$work/master-1.log"; then
    complain "a replica was evicted for one value"
fi

"$catena" admin set repair-rate 0 >/dev/null || die "repair-rate"
healthy $((120 + mib / 10))
"$catena" cp -r --quiet catena:data/in "$work/out" >/dev/null || complain "the objects cannot be read"
diff -r "$work/in" "$work/out" >/dev/null || complain "the objects are not what went in"
all_alive
