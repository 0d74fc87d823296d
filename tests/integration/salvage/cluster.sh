#!/usr/bin/env bash
# A coded, versioned and encrypted cluster loses power, its masters and two of its six disks. Every byte comes out.
#
#   cluster.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/salvage/lib.sh
. "$(dirname "$0")/lib.sh"

new_cluster 6
must versioning data on
set_shape 4+2
(umask 077 && openssl rand -hex 32 >"$work/encryption-keys" && openssl rand -hex 32 >"$work/other-keys")
start_gateway "$bin" --encryption-keys "$work/encryption-keys"
python3 "$here/objects.py" "$url" "$work/in" before || die "the first objects"
must snapshot create data cut
python3 "$here/objects.py" "$url" "$work/in" after || die "the later objects"
expect "all chunks are coded" '.coding | .is_known and .backlog_bytes == 0 and .coded_bytes > 10000000'
must mb logs
mkdir "$work/in/logs"
for size in 10 20000 70000 5; do
    head -c $size /dev/urandom | tee -a "$work/in/logs/appended" | must append - logs/appended
done
must txn set logs/one 1 set data/two 2
printf 1 >"$work/in/logs/one"
printf 2 >"$work/in/data/two"
all=(--versions --snapshots --key-file "$work/encryption-keys")
refused 1 'node-1 is in use by a running server' "$catena" salvage --to "$work/out" "$work/node-1"
[ ! -e "$work/out" ] || complain "a refused salvage has made its target"

kill_all
rm -r "$work/master-1" "$work/node-2" "$work/node-5"
fingerprint "$work"/node-? >"$work/before"
salvage 0 "${all[@]}" "$work"/node-?
came_out "without the masters and two disks"
files=$(find "$work/in" -type f | wc -l)
reported ".complete and .files == $files and .findings == []"
grep -q 'not among the directories: [25], [25]\.' "$work/stderr" || complain "the lost nodes are not named: $(cat "$work/stderr")"
[ "$(python3 -c 'import os, sys; print(os.getxattr(sys.argv[1], "user.catena.content-type").decode())' \
    "$work/out/data/plain")" = text/x-salvaged ] || complain "the content type is lost"
say "$files files, $(du -sb "$work/out" | cut -f1) bytes: all equal"

say "a second run writes only what differs"
rm "$work/out/data/later"
for file in data/plain data/parts logs/appended; do
    printf salvaged | dd of="$work/out/$file" bs=1 seek=50000 conv=notrunc status=none
done
salvage 0 "${all[@]}" "$work"/node-?
reported ".files == 4 and .unchanged == $files - 4"
came_out "after a second run"

say "without the keys"
rm -r "$work/out"
refused 1 'absent-keys' "$catena" salvage --to "$work/out" --key-file "$work/absent-keys" "$work"/node-?
salvage 1 "$work"/node-?
reported '.files == 4 and any(.findings[]; .kind == "failed" and .key == "parts" and (.reason | test("--key-file")))'
salvage 1 --key-file "$work/other-keys" "$work"/node-?
reported '.files == 0 and any(.findings[]; .key == "parts" and (.reason | test("not in the file")))'
no_wrong_file "without the keys"
salvage 0 --ciphertext "$work"/node-?
[ "$(stat -c %s "$work/out/data/sizes/600")" -eq 628 ] || complain "--ciphertext does not give the stored bytes"

say "too few fragments"
rm -r "$work/out"
salvage 8 "${all[@]}" "$work"/node-[134]
reported '(.complete | not) and
    any(.findings[]; .kind == "missing" and (.reason | test("need 4 fragments, and the directories have 3")))'
no_wrong_file "with three disks"
reported ".gaps > 0 or .files + .missing == $files"

fingerprint "$work"/node-? | diff "$work/before" - >&2 || complain "a source has changed"
[ "$failures" -eq 0 ] && say "ok"
