#!/usr/bin/env bash
# Promise 7 on real stores: every replica is corrupt in another place, or the only serving replica is corrupt and the
# others are stale. Every object stays readable and the chain heals. What is really lost is listed (R59, R60).
#
#   corruption.sh BIN chunks|values|records|give_up|late_donor|lost|compaction|full|advice|scrub_full
#
# The parts "full" and "scrub_full" mount a tmpfs, so they need root; otherwise they are skipped (status 77).
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
part=$2

if [[ $part == *full ]]; then
    mkdir "$work/node-2"
    mount -t tmpfs -o size=128m catena-test "$work/node-2" 2>/dev/null || {
        echo "SKIPPED: mounting a tmpfs needs root (CAP_SYS_ADMIN)"
        exit 77
    }
    mounts+=("$work/node-2")
fi

start_small() { start_node "$1" --cache 1MiB; }
# A node that is slow to start or to send a heartbeat has to stay in the chain. Its resync would fill its block cache,
# which hides corrupt blocks from everything but a scrub.
found 1 --restart-grace 5s --silence 5s
for id in 1 2 3; do start_small "$id"; done
"$catena" admin init --chains 1 --replicas 3 >/dev/null || die "init"
healthy
until_true 60 "the feature level is on" status_is '.features >= 7'
"$catena" mb data >/dev/null || die "mb"
mkdir "$work/in"

make_files() { # COUNT BYTES
    for i in $(seq 100 $((99 + $1))); do { echo "object-$i-" && head -c "$2" /dev/urandom; } >"$work/in/$i"; done
}
store() { # COUNT BYTES
    make_files "$@"
    "$catena" cp -r --quiet "$work/in" catena:data/in >/dev/null || die "cp"
}
# An appended object of less than 16 KiB stays in its record, so its bytes are in a table.
store_in_records() { # COUNT BYTES
    make_files "$@"
    seq 100 $((99 + $1)) | xargs -P 8 -I {} "$catena" append "$work/in/{}" "data/in/{}" >/dev/null || die "append"
}
same() {
    rm -rf "$work/out"
    "$catena" cp -r --quiet catena:data/in "$work/out" >/dev/null && diff -r "$work/in" "$work/out" >/dev/null
}
overwrite_hits() { # one byte for each line FILE:OFFSET:... of $work/hits
    local file offset
    while IFS=: read -r file offset _; do
        printf 'X' | dd of="$file" bs=1 seek="$offset" conv=notrunc status=none
    done <"$work/hits"
}
corrupt() { # NODE OBJECT SUFFIX: in every file of that kind that has the object's first bytes
    grep -robUaF --include="*.$3" -- "object-$2-" "$work/node-$1/store" >"$work/hits" ||
        die "no $3 file of node $1 has object $2"
    overwrite_hits
}
exits() { # STATUS ARGUMENT...
    local wanted=$1 status=0
    shift
    timeout 120 "$catena" "$@" >"$work/stdout" 2>"$work/stderr" || status=$?
    [ "$status" -eq "$wanted" ] ||
        complain "$*: status $status instead of $wanted: $(head -c 900 "$work/stdout" "$work/stderr")"
}
# Node 1 alone serves the chain, and its replica is newer than those of the others.
leave_node_1_alone() {
    stop node-2
    stop node-3
    echo newer | "$catena" put --quiet - data/z-newer || die "a put with one replica"
}
return_and_heal() {
    start_small 2
    start_small 3
    healthy 120
    same || complain "$1: the objects are not what went in"
    say "$1: repaired"
}

chunks() {
    store 8 200000
    for id in 1 2 3; do corrupt "$id" $((100 + id)) seg; done
    exits 9 admin scrub --wait
    ! grep member-damaged "$work/master-1.log" || complain "a replica was evicted for one chunk"
    exits 0 admin scrub --wait
    exits 0 admin damaged
    say "one chunk on every replica: repaired in place"

    leave_node_1_alone
    corrupt 1 104 seg
    return_and_heal "a chunk of the only serving replica"

    for id in 1 2 3; do corrupt "$id" 105 seg; done
    exits 8 get data/in/105 "$work/lost"
    stop node-3
    rm -r "$work/node-3"
    start_small 3
    until_true 60 "a new disk gets the chain with its lost chunk" \
        status_is '[.chains[0].members[] | select(.role != "joiner")] | length == 3'
    exits 8 admin scrub --wait
    exits 9 status --check
    exits 8 admin damaged --json
    jq -e '.complete and (.damaged | length == 1) and
        (.damaged[0] | .bucket == "data" and .key == "in/105" and .lost and .nodes == [1, 2, 3])' \
        "$work/stdout" >/dev/null || complain "the lost object is not listed: $(cat "$work/stdout")"
    "$catena" put --quiet "$work/in/105" data/in/105 || complain "the lost object cannot be stored again"
    healthy
    exits 0 admin damaged
    same || complain "the other objects are not what went in"
    say "a chunk that is lost everywhere: listed, replicated past, replaced"
}

stop_all() {
    "$catena" admin stop >/dev/null || die "admin stop"
    for id in 1 2 3; do stop "node-$id"; done
}
start_all() {
    for id in 1 2 3; do start_small "$id"; done
    healthy
}
# What the nodes have goes to table files. After a planned stop they need no resync, so their caches stay empty.
restart_all() {
    stop_all
    start_all
}
# The nodes are stopped meanwhile, so none can verify its records in the new epoch, not even from its cache. If one did,
# the others would be evicted (R39).
corrupt_everywhere() { # OBJECT
    stop_all
    for id in 1 2 3; do corrupt "$id" "$1" sst; done
    start_all
}

# The other two do not learn of their corrupt blocks, so they still have them when they return.
corrupt_everywhere_and_find_on_node_1() { # OBJECT
    corrupt_everywhere "$1"
    leave_node_1_alone
    exits 0 admin scrub 1
}

# Automatic repairs lose nothing, and the disk stays in use.
is_called_a_repair() {
    ! grep err=DISK_LOST "$work"/node-?.log || complain "a disk with a corrupt table is called lost"
    ! status_says 'given up' || complain "repaired records are called given up"
}

was_rewritten() { # TIMES NODE...
    local times=$1 id
    shift
    for id; do [ "$(grep -c store_written_anew "$work/node-$id.log")" -ge "$times" ] || return 1; done
}

is_the_only_loss() { # KEY
    { "$catena" admin damaged --json || true; } | jq -e --arg key "$1" '[.damaged[] | [.key, .lost]] == [[$key, true]]'
}

# The values of small objects, in the value log (D79).
values() {
    store 300 3000
    restart_all
    corrupt 2 110 seg
    exits 9 admin scrub --wait
    healthy 120
    exits 0 admin scrub --wait
    say "a value of one replica: repaired"

    for id in 1 2 3; do corrupt "$id" $((100 + id * 70)) seg; done
    exits 9 admin scrub --wait
    healthy 120
    exits 0 admin scrub --wait
    same || complain "a value of every replica: the objects are not what went in"
    say "another value on every replica: repaired"

    for id in 1 2 3; do corrupt "$id" 120 seg && corrupt "$id" $((120 + id)) seg; done
    exits 8 admin scrub --wait
    until_true 60 "only one object is damaged" is_the_only_loss in/120
    exits 8 get data/in/120 "$work/lost"
    exits 0 ls -r data
    exits 0 put "$work/in/120" data/in/120
    healthy 120
    say "a value that is lost everywhere: the others are repaired and listed"

    leave_node_1_alone
    find "$work/node-1/store/values/" -name '*.seg' -exec shred -x -n 0 -z {} +
    exits 0 ls -r data
    exits 0 stat data/in/250
    exits 8 get data/in/250 "$work/lost"
    return_and_heal "all values of the only serving replica"
    exits 0 admin scrub --wait
    ! grep store_written_anew "$work"/node-?.log || complain "a node restarted for a corrupt value"
}

records() {
    store_in_records 300 12000
    restart_all
    for id in 1 2 3; do corrupt "$id" $((100 + id * 70)) sst; done
    exits 0 admin scrub
    until_true 120 "every store is rewritten" was_rewritten 1 1 2 3
    healthy 120
    same || complain "a block of every replica: the objects are not what went in"
    is_called_a_repair
    say "one block of a table on every replica: repaired"

    restart_all
    for id in 2 3; do corrupt "$id" 120 sst; done
    "$catena" put --quiet "$work/in/120" data/in/120 || complain "a put over a corrupt record"
    until_true 60 "both stores are rewritten" was_rewritten 2 2 3
    healthy 120
    same || complain "an update that meets a corrupt block: the objects are not what went in"
    is_called_a_repair
    say "an update that meets a corrupt block on two replicas: repaired"

    restart_all
    leave_node_1_alone
    stop node-1
    corrupt 1 250 sst
    start_small 1
    until_true 60 "node 1 serves alone" "$catena" stat data/z-newer
    exits 8 get data/in/250 "$work/lost"
    return_and_heal "a block of the only serving replica"
    [ "$("$catena" cat data/z-newer)" = newer ] || complain "the newest object is gone"
}

restart_from_node_1() {
    until_true 120 "the records are lost" lists_lost_records
    exits 9 status --check
    exits 8 admin damaged
    grep -q "admin give-up 0 --yes" "$work/stderr" || complain "no way out is named: $(cat "$work/stderr")"
    exits 0 admin chain-restart-from 0 1 --yes
}
lists_lost_records() {
    { "$catena" admin damaged --json || true; } | jq -e '(.damaged | length > 0) and all(.damaged[]; .lost)'
}
lists() { "$catena" ls -r data >"$work/listed"; }
has_three_replicas() { status_is '[.chains[0].members[] | select(.role != "joiner")] | length == 3'; }
has_set_aside() { "$catena" admin set-aside --json | jq -e 'any(.copies[]; .state == "set-aside")'; }
# Prints the objects that are missing. All others have to be what went in.
missing() {
    rm -rf "$work/out"
    "$catena" cp -r --quiet catena:data/in "$work/out" >/dev/null || complain "the remaining objects cannot be read"
    diff -r "$work/in" "$work/out" | sed 's/^Only in .*in: //'
}

# Records that no running node has (R64).
lost() {
    store_in_records 100 6000
    restart_all
    leave_node_1_alone
    echo between | "$catena" put --quiet - data/in/149-between || die "put"
    echo between >"$work/in/149-between"
    stop node-1
    corrupt 1 150 sst
    start_small 1
    until_true 60 "node 1 serves alone" "$catena" stat data/z-newer
    exits 0 admin scrub
    restart_from_node_1
    until_true 120 "the chain lists its objects again" lists
    missing >"$work/missing"
    if ! grep -x 150 "$work/missing" >/dev/null || grep -vx '1[45][0-9]' "$work/missing"; then
        complain "other objects than those of the corrupt block are missing: $(xargs <"$work/missing")"
    fi
    for id in 2 3; do start_small "$id"; done
    until_true 120 "the chain has its replicas again" has_three_replicas
    until_true 60 "the returning replicas are set aside" has_set_aside
    exits 0 admin recover
    "$catena" ls -r data-recovered | sed 's,.*/,,' | cmp -s - "$work/missing" ||
        complain "recover did not bring exactly the lost objects: $("$catena" ls -r data-recovered)"
    exits 0 cp -r catena:data-recovered/in catena:data/in
    exits 0 admin discard all --yes
    healthy 120
    same || complain "the objects are not what went in"
    say "the only running replica has lost records: restarted, replicated, recovered from the others"

    restart_all
    corrupt_everywhere_and_find_on_node_1 120
    restart_from_node_1
    until_true 120 "the chain lists its objects again" lists
    for id in 2 3; do start_small "$id"; done
    until_true 60 "the other replicas are set aside" has_unreadable_copies
    timeout 120 "$catena" admin recover >/dev/null 2>&1 # it reports the records that it cannot read
    until_true 120 "the chain has its replicas again" has_three_replicas
    exits 0 admin discard all --yes --force
    healthy 120
    missing >"$work/missing"
    if ! grep -x 120 "$work/missing" >/dev/null || grep -vx '1[12][0-9]' "$work/missing"; then
        complain "other objects than those of the corrupt block are missing: $(xargs <"$work/missing")"
    fi
    exits 0 put "$work/in/120" data/in/120
    exits 0 admin scrub --wait
    say "a block is corrupt on every replica: restarted and replicated without it"
}
has_unreadable_copies() { "$catena" admin set-aside --json | jq -e '[.copies[] | select(.corrupt)] | length == 2'; }

only_near() { # OBJECT: it is missing, and at most its neighbours with it
    missing >"$work/missing"
    if ! grep -x "$1" "$work/missing" >/dev/null || [ "$(wc -l <"$work/missing")" -gt 4 ]; then
        complain "other objects than those of the corrupt block are missing: $(xargs <"$work/missing")"
    fi
}

copies_are() { "$catena" admin set-aside --json | jq -e --arg state "$1" '[.copies[].state] == [$state]'; }
recover_a_copy_of_node_1() {
    leave_node_1_alone
    kill_9 node-1
    start_small 2
    until_true 60 "the chain is restarted" "$catena" admin chain-restart-from 0 2 --yes
    for id in 1 3; do start_small "$id"; done
    until_true 60 "the newer object is set aside" copies_are set-aside
    exits 0 admin recover
    healthy
}

# The same block is corrupt on every replica. It costs its own keys and nothing else (R144).
give_up() {
    recover_a_copy_of_node_1
    store_in_records 40 6000
    "$catena" mb other >/dev/null || die "mb"
    restart_all
    corrupt_everywhere 120
    exits 8 admin scrub --wait
    until_true 120 "the records are lost" lists_lost_records
    until_true 60 "the chain has its replicas again" has_three_replicas
    stop node-3
    rm -r "$work/node-3"
    start_small 3
    until_true 60 "a new disk gets the chain with its lost range" has_three_replicas
    exits 8 get data/in/120 "$work/lost"
    exits 8 put "$work/in/120" data/in/120
    exits 8 ls -r data
    exits 0 ls data/in/10
    exits 3 get data/in/absent "$work/lost"
    exits 0 put "$work/in/120" other/120
    exits 0 ls other
    exits 9 status --check
    exits 8 admin scrub --wait
    exits 3 admin give-up 1 --yes
    exits 2 admin give-up 0
    says 'LOST .* after data/in/11'
    until_true 20 "the loss makes the copy undecided" copies_are set-aside
    exits 0 admin give-up all --yes
    copies_are set-aside >/dev/null || complain "a copy counts as recovered after a give-up"
    exits 10 admin discard all --yes
    exits 0 admin recover
    healthy 60
    only_near 120
    exits 0 put "$work/in/120" data/in/120
    exits 0 admin scrub --wait
    copies_are recovered >/dev/null || complain "another replica was set aside"
}

# The key log says which records of a returning node are current, also after the loss was declared (R143).
late_donor() {
    store_in_records 40 6000
    restart_all
    leave_node_1_alone
    for i in 117 119 121 123; do
        exits 0 rm "data/in/$i"
        rm "$work/in/$i"
    done
    stop node-1 # it would repair the file from its cache
    corrupt 1 120 sst
    start_small 1
    until_true 60 "the chain serves again" "$catena" stat data/z-newer
    exits 8 admin scrub 1 --wait
    until_true 120 "the records are lost" lists_lost_records
    exits 0 ls data/in/10
    return_and_heal "a lost range of the only serving replica"
}

# RocksDB compacts when level 0 has four tables, and writes nothing more once that has met a corrupt block.
compaction() {
    store_in_records 100 12000
    restart_all
    corrupt 2 150 sst
    for round in 1 2 3 4; do
        for key in a z; do echo "$round" | "$catena" put --quiet - "data/$key" || complain "put $key"; done
        restart_all
        ! was_rewritten 1 2 || break
    done
    until_true 60 "the store is rewritten" was_rewritten 1 2
    healthy 120
    same || complain "the objects are not what went in"
}

# Corrupts one object in each table of a stopped node, and prints the number of intact objects in those tables. A rewrite
# has to copy all of them, because the object is chosen between its two neighbours in key order. Otherwise the unreadable
# range would reach to the next key of the same level, and could cover any number of objects in other tables.
corrupt_tables() { # NODE
    grep -robUaE --include='*.sst' 'object-[0-9]+-' "$work/node-$1/store" | awk -F: -v hits="$work/hits" '
        {
            split($3, name, "-")
            consecutive = $1 == file && name[2] == number + 1 ? consecutive + 1 : 1
            if (consecutive == 3 && !($1 in chosen)) chosen[$1] = previous
            objects[$1]++
            file = $1; number = name[2]; previous = $0
        }
        END {
            for (file in chosen) { print chosen[file] >hits; intact += objects[file] - 1 }
            print intact + 0
        }'
    overwrite_hits
}

# So many tables are corrupt that the disk has no room to replace them. Once it has, the node rewrites its store by itself.
full() {
    local disk=$work/node-2 object_bytes=16000 free_bytes=$((5 << 20)) needed_bytes
    store_in_records 900 "$object_bytes"
    restart_all
    stop_all
    needed_bytes=$(($(corrupt_tables 2) * object_bytes))
    [ "$needed_bytes" -gt "$free_bytes" ] || die "the rewrite needs only $needed_bytes bytes, so it would not fail"
    say "the rewrite needs $needed_bytes bytes, and $free_bytes are free"
    rm -f "$disk/store/ballast"
    fallocate -l $(($(df -B1 --output=avail "$disk" | tail -n 1) - free_bytes)) "$disk/foreign" || die "fallocate"
    echo 0 >"$disk/rebuild" # as a node leaves it that has found the corrupt block in chain 0
    start_small 2
    until_true 60 "the rewrite fails" grep -q 'store_not_written_anew.*space' "$work/node-2.log"
    until_true 60 "node 2 runs on its full disk" grep -q is_full=true "$work/node-2.log"
    for id in 1 3; do start_small "$id"; done
    rm "$disk/foreign"
    until_true 60 "the chain serves" "$catena" stat data/in/399
    exits 0 admin scrub
    until_true 40 "the store is rewritten" was_rewritten 1 2
    healthy 120
    same || complain "the objects are not what went in"
    [ "$(grep -c 'store_not_written_anew.*space' "$work/node-2.log")" -eq 1 ] ||
        complain "the rewrite was tried again without space"
}

says() { # TEXT: the last command of `exits` has printed it
    grep -qE -- "$1" "$work/stdout" "$work/stderr" ||
        complain "/$1/ is missing in: $(head -c 900 "$work/stdout" "$work/stderr")"
}
status_says() { "$catena" status | grep -E -- "$1"; }

# What the commands tell an operator on the way from lost records to a healthy cluster.
advice() {
    store_in_records 100 6000
    restart_all
    exits 6 admin chain-restart-from 0 1 --yes
    says 'needs no restart; no chain was restarted'
    exits 6 admin chain-restart-from 0 1 --yes --json
    says '"CATENA_BUSY"'

    corrupt_everywhere_and_find_on_node_1 120
    until_true 120 "the records are lost" status_is '[.scrubs[].damages[] | select(.repair == "lost")] | length == 1'
    exits 8 admin damaged
    ! grep -F '\x00' "$work/stdout" || complain "a range ends with a key that no user has written"
    exits 8 ls -r data
    says 'catena admin damaged'
    exits 2 admin chain-restart-from 0 1
    says 'gives up the records that node 1 cannot read'
    says 'serving, incomplete'
    exits 0 admin chain-restart-from 0 1 --yes
    says 'Next run catena admin recover'

    until_true 120 "the chain lists its objects again" lists
    for id in 2 3; do start_small "$id"; done
    until_true 60 "the other replicas are set aside" has_unreadable_copies
    # Until both nodes serve, each may restart to rebuild its store, and recover would exit with 6.
    until_true 120 "the corrupt copies keep no node out" has_three_replicas
    exits 8 admin recover --dry-run
    exits 8 admin recover
    says 'discard CHAIN --yes --force'
    until_true 60 "node 1 has given up the records" status_says ': given up: .* -- lost; the replica is intact'
    ! status_says ': given up: .* -- repaired$' || complain "records that were given up are called repaired"
    status_is '[.scrubs[] | select(.node == 1) | .damages[].repair] | index("given-up") and (index("repaired") | not)' ||
        complain "the JSON calls records that were given up repaired"
    exits 8 admin scrub 2 --wait
    until_true 20 "status names the way out" status_says 'NOT REPAIRED.*catena admin discard'
    exits 9 status --check
    says 'then catena admin discard --force'
    ! grep 'has the only replica' "$work/stdout" || complain "a joiner is said to have the only copy"
    exits 0 admin discard all --yes --force
    healthy 120
    exits 0 admin damaged
}

# A scrub finds corruption on a full disk too.
scrub_full() {
    local disk=$work/node-2
    store_in_records 100 6000
    restart_all
    corrupt 2 150 sst
    # A full node frees space of its own, which can be more than the reserve.
    # shellcheck disable=SC2094 # the file is not read
    while [ -e "$disk/foreign" ]; do cat /dev/zero 2>/dev/null || sleep 0.02; done >"$disk/foreign" &
    local filler=$!
    until_true 60 "node 2 is full" status_says 'node 2 has reached the reserve'
    exits 0 admin scrub 2
    until_true 60 "the scrub finds it" grep -q damage_found "$work/node-2.log"
    rm "$disk/foreign"
    wait "$filler"
    until_true 120 "the store is rewritten" was_rewritten 1 2
    healthy 120
    same || complain "the objects are not what went in"
}

"$part"
all_alive
[ "$failures" -eq 0 ] && say "ok: corruption, $part"
