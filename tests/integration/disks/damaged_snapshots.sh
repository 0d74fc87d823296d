#!/usr/bin/env bash
# A block of records and a chunk are lost on the only replica. The snapshots that had them say so, and the rest of them
# can be restored. The snapshot of another bucket is not affected (R140, R141).
#
#   damaged_snapshots.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

found 1
start_node 1
"$catena" admin init --chains 1 --replicas 1 >/dev/null || die "init"
healthy
until_true 60 "the feature level is on" status_is '.features >= 10'
for bucket in logs vault films; do "$catena" mb "$bucket" >/dev/null || die "mb"; done

# Their values go to the value log, and their records fill several blocks.
mkdir "$work/in"
value=$(head -c 1100 /dev/urandom | od -An -v -tx1 | tr -d ' \n')
for i in $(seq 1000 1999); do echo "$i $value" >"$work/in/$i"; done
"$catena" cp -q -r "$work/in" catena:logs/in || die "cp"
echo contract | "$catena" put -q - vault/contract || die "put"
for film in lost whole; do
    { echo "film-$film-" && head -c 200000 /dev/urandom; } >"$work/$film"
    "$catena" put -q "$work/$film" "films/$film" || die "put"
done
for bucket in logs vault films; do "$catena" snapshot create -q --lock 1d "$bucket" old || die "create"; done
"$catena" rm -q vault/contract films/lost films/whole logs/in/1000 logs/in/1999 || die "rm"
echo new | "$catena" put -q - logs/new || die "put"
"$catena" snapshot create -q films later || die "create"

stop node-1
start_node 1
stop node-1
python3 - "$work/node-1/store" <<'END' || die "nothing to corrupt"
import glob, os, sys
tables = [f for f in glob.glob(sys.argv[1] + "/*.sst") if b"objects" in open(f, "rb").read()[-3000:]]
with open(max(tables, key=os.path.getsize), "r+b") as f:
    f.seek(os.fstat(f.fileno()).st_size * 2 // 5)
    f.write(b"rot!")
for name in glob.glob(sys.argv[1] + "/values/*.seg"):
    with open(name, "r+b") as f:
        if (at := f.read().find(b"film-lost-")) >= 0:
            f.seek(at)
            f.write(b"rot!")
END
start_node 1
"$catena" admin scrub --wait >/dev/null 2>&1

damaged_are() {
    "$catena" snapshot ls --json |
        jq -e --arg names "$1" '[.snapshots[] | select(.is_damaged) | .bucket + "@" + .name] | sort | join(" ") == $names'
}
has_names() { "$catena" admin damaged --json >"$work/damaged.json"; jq -e '.complete and .lost_keys != []' "$work/damaged.json"; }
shows_intact() { "$catena" ls -r vault@old | grep contract; }

say "the range is lost"
until_true 30 "the snapshots are marked" damaged_are "films@old logs@old"
"$catena" snapshot ls logs | grep 'logs@old .* DAMAGED$' >/dev/null || complain "snapshot ls does not mark logs@old"
until_true 30 "the lost keys are named" has_names
jq -r '.lost_keys[] | select(.bucket == "logs" and .may_be_deleted) | .key' "$work/damaged.json" >"$work/named"
lost=$(head -n 1 "$work/named")
"$catena" admin damaged >"$work/damaged.txt" 2>/dev/null
grep -q "^lost key .* logs/$lost " "$work/damaged.txt" || complain "no line names $lost"
until_true 30 "the intact snapshot is listed" shows_intact
refused 8 "corrupt or lost" "$catena" cat "logs@old/$lost"
refused 8 "corrupt or lost" "$catena" ls -r logs@old
grep -q checksum "$work/stderr" && complain "no checksum is involved: $(cat "$work/stderr")"
refused 3 "no such" "$catena" cat logs@old/new
refused 8 "nothing was restored.*--partial" "$catena" snapshot restore logs@old
refused 8 "nothing was restored.*--partial" "$catena" snapshot restore films@old
refused 8 "cannot restore films/lost" "$catena" snapshot restore --partial --no-undo films@old
"$catena" cat films/whole | cmp - "$work/whole" || complain "the intact film was not restored"
until_true 30 "another bucket gets a snapshot" "$catena" snapshot create vault meanwhile
"$catena" snapshot restore -q vault@old || complain "the intact snapshot is not restored"

say "the range is given up"
"$catena" admin give-up all --dry-run --json | jq -e '.result == "planned" and .chains == [0]' >/dev/null ||
    complain "the dry run does not name the chain"
refused 8 "corrupt or lost" "$catena" put "$work/whole" "logs/$lost"
"$catena" admin give-up 0 --yes >"$work/given-up" 2>&1 || die "give-up: $(cat "$work/given-up")"
until_true 30 "a lost key can be written" "$catena" put "$work/whole" "logs/$lost"
"$catena" snapshot create -q logs after || complain "create"
"$catena" ls -r logs@after | awk '{ print $NF }' | sed 's,.*in/,in/,' >"$work/left"
for i in $(seq 1001 1998); do echo "in/$i"; done | grep -vxFf "$work/left" >"$work/missing"
grep -vxF "$lost" "$work/named" | cmp - "$work/missing" || complain "the named keys are not the lost ones"
stop node-1
start_node 1
until_true 30 "the marks outlast a restart" damaged_are "films@old logs@old"
status_is '(.notices | test("logs@old")) and (.alarms | test("logs@old") | not)' >/dev/null || complain "no notice"
refused 8 "nothing was restored.*--partial" "$catena" snapshot restore logs@old
"$catena" snapshot restore -q --no-undo logs@old/in/1999 || complain "an intact path is not restored"
for path in in "$lost"; do refused 8 "nothing was restored.*--partial" "$catena" snapshot restore "logs@old/$path"; done
refused 3 "has nothing at" "$catena" snapshot restore logs@old/in/1 # the lost keys only begin like this path
refused 8 "logs/$lost: the snapshot may have lost it" "$catena" snapshot restore --partial --json logs@old
jq -e '.restored == 1 and .removed == 1 and (.lost_ranges | length == 1) and (.is_complete | not)' \
    "$work/stdout" >/dev/null || complain "the partial restore: $(cat "$work/stdout")"
"$catena" cat "logs/$lost" | cmp - "$work/whole" || complain "an object in the lost range was not left alone"
"$catena" cat logs/in/1000 | cmp - "$work/in/1000" || complain "an intact object was not restored"
refused 3 "no such" "$catena" cat logs/new
all_alive
