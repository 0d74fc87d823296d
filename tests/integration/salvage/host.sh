#!/usr/bin/env bash
# Salvage of a `catena server` and of a node with --values-dir: awkward keys, damaged stores, and bad input.
#
#   host.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/salvage/lib.sh
. "$(dirname "$0")/lib.sh"

put() { printf %s "$2" | must put - "data/$1"; }
flip() { printf '\xa5\x5a' | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }
damaged_copy() { rm -rf "$work/copy" "$work/out" && cp -a "$work/host" "$work/copy"; }

HOME=$work "$catena" server --s3-listen off --admin-listen off --health-listen off --cluster-port "$(free_ports 3)" --chains 4 \
    --buckets data "$work/host" >"$work/host.log" 2>&1 </dev/null &
pid_of[host]=$!
export CATENA_SERVER=$work/host
until_true 60 "the host is ready" "$catena" health ready
mkdir -p "$work/tree/empty" "$work/tree/many"
for number in $(seq 150); do echo "object $number" >"$work/tree/many/$number"; done
{ head -c 1500000 /dev/urandom && echo marker && head -c 1500000 /dev/urandom; } >"$work/tree/large"
ln -s "$work/outside" "$work/tree/link"
ln -s "$work" "$work/tree/passage"
must cp -r --preserve "$work/tree" catena:data
for key in a a/b a/b/c b/c b c/d/e c/d c passage/outside; do put "$key" "of $key"; done
must cp -r catena:data "$work/in/data"
refused 1 'in use by a running server' "$catena" salvage --to "$work/out" "$work/host"
unsafe=(../outside x//y x/.catena-object)
for key in "${unsafe[@]}"; do put "$key" "of $key"; done
stop host
export CATENA_SERVER=off

say "files are those of cp -r, and keys that it refuses come out too"
salvage 0 "$work/host"
for key in "${unsafe[@]}"; do
    path=$(jq -r --arg key "$key" '.findings[] | select(.kind == "moved" and .key == $key) | .path' "$work/report")
    [ "$(cat "$work/out/$path")" = "of $key" ] || complain "$key is not in $path"
done
cp -r "$work/out/_renamed" "$work/in/"
came_out "from those of cp -r"
[ ! -e "$work/outside" ] || complain "a key has led out of the target"
mkdir "$work/out/.catena-salvage" # as a killed run leaves it
ln -s "$work/host" "$work/out/.catena-salvage/reader-0"
salvage 0 "$work/host" "$work/host/node"
reported '.files == 0 and .unchanged > 160'
"$catena" salvage --to "$work/out" "$work/host" >"$work/stdout" || complain "without --json"
said '^moved +data/x//y: .*; it is in _renamed/data/'
said '^0 files written .* 0 missing, 0 possibly outdated, 0 failed, 0 gaps$'

say "a damaged store"
damaged_copy
rm "$work"/copy/node/store/{MANIFEST-*,CURRENT} "$work"/copy/node/identity*
salvage 0 "$work/copy"
came_out "without manifest and identity"
damaged_copy
IFS=: read -r segment offset _ <<<"$(grep -Hboa -m1 marker "$work"/copy/node/store/values/*.seg)"
flip "$segment" "$offset"
salvage 8 "$work/copy"
reported '[.findings[] | select(.kind != "moved") | [.kind, .key]] == [["missing", "large"]]'
no_wrong_file "with a corrupt chunk"
salvage 0 "$work/copy" "$work/host"
reported '.files == 1'
damaged_copy
rm "$work"/copy/node/store/*.sst
salvage 8 "$work/copy"
reported '.gaps > 0'
damaged_copy
grep -laF namemeta "$work"/copy/node/store/*.sst | xargs rm # the bucket's name is then in master.backup alone
salvage 8 "$work/copy"
came_out "without the node's metadata"
reported 'any(.findings[]; .kind == "outdated" and .key == "large")'
echo newer >"$work/out/data/large"
salvage 8 "$work/copy"
[ "$(cat "$work/out/data/large")" = newer ] || complain "a possibly outdated object has replaced a file"

say "a node whose store cannot be read may have been the newest"
damaged_copy
rm -r "$work"/copy/node/store/*
refused 3 'no store of a node' "$catena" salvage --to "$work/out" "$work/copy"
for fault in empty absent; do
    salvage 8 "$work/copy" "$work/host"
    reported '.gaps == 1 and (.complete | not) and any(.findings[]; .kind == "gap" and (.reason | contains("/copy/node/store")))'
    came_out "beside an $fault store"
    rm -rf "$work/copy/node/store"
done

mkdir "$work/disk"
cp -a "$work/host" "$work/disk/host"
if mkfs.ext4 -q -b 4096 -d "$work/disk" "$work/image" 512M >/dev/null && rm -r "$work/disk/host" &&
    mount -o loop,ro "$work/image" "$work/disk" 2>/dev/null; then
    say "a bad block in each directory of a real disk costs only what is in it"
    mounts+=("$work/disk")
    for directory in "" /host /host/node /host/node/store /host/node/store/{journal,values}; do
        umount "$work/disk"
        # A new file: a mount namespace that another test has made meanwhile keeps the last one mounted, with its cache.
        cp --sparse=always --remove-destination "$work/image" "$work/bad-image"
        dd if=/dev/zero of="$work/bad-image" bs=4096 count=1 conv=notrunc status=none \
            seek="$(debugfs -R "bmap $directory/. 0" "$work/image" 2>/dev/null)"
        mount -o loop,ro "$work/bad-image" "$work/disk" || die "mount"
        rm -rf "$work/out"
        salvage 8 "$work/disk"
        no_wrong_file "without $directory"
        case $directory in
        */values) reported '[.findings[] | select(.kind != "moved") | [.kind, .key]] == [["missing", "large"]] and .files > 160' ;;
        */journal) reported '.files > 160 and .missing == 0' ;;
        *) reported ".files == 0 and any(.findings[]; .kind == \"gap\" and (.reason | contains(\"/disk$directory \")))" ;;
        esac
        case $directory in */values | */journal) continue ;; esac
        salvage 8 "$work/disk" "$work/host"
        came_out "beside a disk without $directory"
    done
else
    skip_part "a loop device needs root (CAP_SYS_ADMIN)"
fi

say "values on a disk that is now mounted elsewhere"
mkdir "$work/values"
found 1
start_node 1 --values-dir "$work/values"
must admin init --chains 1 --replicas 1
healthy
must mb data
must put "$work/tree/large" data/large
kill_all
rm -r "$work/out"
salvage 0 "$work/node-1"
refused 2 'is inside' "$catena" salvage --to "$work/values/values/out" "$work/node-1"
rm -r "$work/out"
mv "$work/values" "$work/moved"
salvage 8 "$work/node-1"
grep -q 'on another disk' "$work/stderr" || complain "no word of the values: $(cat "$work/stderr")"
salvage 0 "$work/node-1" "$work/moved"
cmp "$work/tree/large" "$work/out/data/large" || complain "the object differs"

say "bad input"
rm -r "$work/out"
ln -s "$work/host/node" "$work/alias"
refused 2 'needs --to' "$catena" salvage "$work/host"
refused 2 'belongs to cluster .*, but .* to cluster' "$catena" salvage --to "$work/out" "$work/host" "$work/node-1"
refused 2 'is inside' "$catena" salvage --to "$work/host/new/out" "$work/host"
refused 2 'is inside' "$catena" salvage --to "$work/alias/out" "$work/host"
refused 2 'missing directory' "$catena" salvage --to "$work/out/../host/out" "$work/host"
refused 2 'contains' "$catena" salvage --to "$work" "$work/host"
refused 3 'No such file' "$catena" salvage --to "$work/out" "$work/absent"
refused 1 'Not a directory' "$catena" salvage --to "$work/tree/large" "$work/host"
refused 3 'no store of a node' "$catena" salvage --to "$work/out" "$work/master-1"
[ ! -e "$work/out" ] || complain "a refused salvage has made its target"
mkdir -p "$work/out/.catena-salvage" "$work/read-only"
refused 1 'another salvage' flock "$work/out/.catena-salvage" "$catena" salvage --to "$work/out" "$work/host"

if mount -t tmpfs -o size=2m catena-test "$work/out" 2>/dev/null; then
    say "a full target, and a source that is mounted read-only"
    mounts+=("$work/out")
    mount --bind -o ro "$work/host" "$work/read-only" || die "bind mount"
    mounts+=("$work/read-only")
    salvage 7 "$work/read-only"
    grep -q 'no space left' "$work/stderr" || complain "no word of space: $(cat "$work/stderr")"
    no_wrong_file "on a full target"
    mount -o remount,size=32m "$work/out"
    salvage 0 "$work/read-only"
    came_out "once there is space"
else
    skip_part "mounting a tmpfs needs root (CAP_SYS_ADMIN)"
fi
[ "$failures" -eq 0 ] && say "ok"
