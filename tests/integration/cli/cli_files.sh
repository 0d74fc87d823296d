#!/usr/bin/env bash
# Files come back as they were: put, get, cp and sync, in all three directions.
#
#   cli_files.sh BIN MEDDLED     MEDDLED: the test program catena_meddled
# shellcheck source-path=SCRIPTDIR
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
. "$(dirname "$0")/../lib/commands.sh"
meddled=$(realpath "$2")
small_cluster 1 2
cd "$work" && umask 022 && mkdir gateway
(umask 077 && echo 'key FILES secret-of-the-test *:owner' >keys && openssl rand -hex 32 >sealing)
address=127.0.0.1:$(free_port)
# shellcheck disable=SC2016 # the inner shell expands them
start gateway gateway sh -c 'exec "$@" 3>"$0/ready"' gateway "$bin/catena-gateway" --keys keys \
    --encryption-keys sealing --listen "$address" --admin-listen 127.0.0.1:0 --ready-fd 3
ok mb box
ok mb other

# is TEXT COMMAND...: the command prints just that.
is() { [ "$("${@:2}")" = "$1" ] || complain "line ${BASH_LINENO[0]}: \"$("${@:2}" | head -c 400)\", not \"$1\""; }
files_in() { (cd "$1" && find . -mindepth 1 -printf '%P\n' | LC_ALL=C sort | xargs); }
keys_in() { "$catena" ls -r "$1/" | cut -d/ -f2- | xargs; }
# fill DIRECTORY PATH...: files that hold their path, and directories where it ends with a slash.
fill() {
    local path
    for path in "${@:2}"; do
        mkdir -p "$1/$(dirname "${path}x")"
        [[ $path == */ ]] || echo "$path" >"$1/$path"
    done
}
# would ACTIONS ARGUMENT...: what a dry run reports, in sorted order.
would() {
    holds .dry_run "${@:2}" -n
    is "$1" jq -rs 'map(select(.action) | "\(.action) \(.key // .file)") | sort | join(" ")' "$work/stdout"
}
same_trees() { is "" rsync -anci --delete --modify-window=-1 "$1/" "$2/"; }
s3() { # PATH OPTION...
    curl -sSf --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 --user FILES:secret-of-the-test \
        -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "http://$address/$1" "${@:2}" || complain "S3: $*"
}
header() { s3 "$1" -I | tr -d '\r' | sed -n "s/^$2: //Ip"; }
# put_in_parts FILE PATH OPTION...: the first 5 MiB, and the rest.
put_in_parts() {
    local upload number parts=
    upload=$(s3 "$2?uploads=" -X POST "${@:3}" | sed -n 's/.*<UploadId>\(.*\)<.UploadId>.*/\1/p')
    head -c 5M "$1" >part1 && tail -c +5242881 "$1" >part2
    for number in 1 2; do
        parts+="<Part><PartNumber>$number</PartNumber><ETag>$(s3 "$2?partNumber=$number&uploadId=$upload" \
            -T "part$number" -w '%header{etag}')</ETag></Part>"
    done
    s3 "$2?uploadId=$upload" -d "<CompleteMultipartUpload>$parts</CompleteMultipartUpload>" >/dev/null
}
# damage FILE OFFSET: other bytes, with the same size and time.
damage() { touch -r "$1" was && printf %08x "$SRANDOM" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none && touch -r was "$1"; }

say "a refused --delete changes nothing"
fill data a sub/b sub/c lost+found/
fill unmounted lost+found/ stray
ok sync data catena:box/backup
ok sync catena:box/backup catena:other/backup
ok sync catena:box/backup restored
ok cp -r unmounted catena:box/unmounted
for _ in 1 2; do
    refused 1 'none of the files' "$catena" sync --delete unmounted catena:box/backup
    refused 1 'none of the files' "$catena" sync --delete catena:box/unmounted catena:other/backup
    refused 1 'none of the files' "$catena" sync --delete catena:box/unmounted restored
done
refused 3 'nothing under' "$catena" sync --delete catena:box/mistyped restored
refused 3 'nothing under' "$catena" sync --delete catena:box/mistyped catena:other/backup
rm -r data/sub && echo new >data/new
refused 1 'would remove 2 ' "$catena" sync --delete --max-delete 1 data catena:box/backup
"$catena" sync --json --delete unmounted catena:box/backup >refusal 2>/dev/null
is '0 false' jq -r '"\(.removed) \(.is_complete)"' refusal
refused 2 'not a number' "$catena" sync --delete --max-delete -1 data catena:box/backup
would 'remove backup/sub/b remove backup/sub/c store backup/new' sync --delete data catena:box/backup
is 'dry run: 1 to copy, 2 to remove, 1 unchanged' eval "\"\$catena\" sync -n --delete data catena:box/backup | tail -1"
refused 2 'did you mean --preserve' "$catena" sync -av data catena:box/backup
MEDDLE_INTERRUPT=1 refused 130 'interrupted: nothing was changed' \
    env --default-signal=INT "$meddled" sync --delete data catena:box/backup
is 'a lost+found/ sub/b sub/c' keys_in box/backup
holds '.files == 1 and .removed == 2' sync --delete --max-delete 2 data catena:box/backup
for target in restored catena:other/backup; do
    refused 1 'max-delete is 1' "$catena" sync --delete --max-delete 1 catena:box/backup "$target"
done
would 'fetch backup/new remove restored/sub/ remove restored/sub/b remove restored/sub/c' \
    sync --delete catena:box/backup restored
would 'remove backup/sub/b remove backup/sub/c store backup/new' sync --delete catena:box/backup catena:other/backup
is 'a lost+found/ sub/b sub/c' keys_in other/backup
is 'a lost+found sub sub/b sub/c' files_in restored

say "--delete of most of the target"
fill most a b c && ok sync most catena:box/most && rm most/b most/c
answers() { script -qec "'$catena' sync --delete most catena:box/most" /dev/null <<<"$1" >asked; }
answers n && complain "the answer was no"
grep -q '2 of 3 entries' asked || complain "the question has no numbers"
is 'a b c' keys_in box/most
answers y || complain "the answer was yes"
is a keys_in box/most
ok put most/a box/most/b && ok put most/a box/most/c
refused 0 'warning: --delete removes most of' "$catena" sync -q --delete most catena:box/most </dev/null
is a keys_in box/most

say "--delete"
holds '.files == 1 and .removed == 2' sync --delete catena:box/backup catena:other/backup
is 'a lost+found/ new' keys_in other/backup
MEDDLE_PLAN=1 MEDDLE_FILE=restored/sub/b refused 0 'sub/b was changed meanwhile' \
    "$meddled" sync --delete catena:box/backup restored
is 'a lost+found new sub sub/b' files_in restored
ok put data/a box/backup/no//file
refused 1 'not a valid relative path' "$catena" sync --delete catena:box/backup restored
grep -q 'may have left old files' "$work/stderr" || complain "the failure does not mention --delete"
[ -e restored/sub/b ] || complain "a file was removed after a failure"
ok rm box/backup/no//file
# Files and directories change places, and the marker of a directory that is no longer empty stays.
rm data/new && fill data new/inner sub lost+found/found
ok sync --delete data catena:box/backup
is 'a lost+found/ lost+found/found new/inner sub' keys_in box/backup
ok sync --delete catena:box/backup restored
diff -r data restored || complain "the download differs"
# An object beside a directory of its name keeps its file, which takes the name when the directory goes.
ok put data/a box/backup/new
refused 0 'restored/new is a directory' "$catena" sync catena:box/backup restored
refused 1 'stands for the object box/beside,' "$catena" sync restored/new catena:box/beside
refused 3 'no such' "$catena" stat box/beside
for _ in 1 2; do holds '.removed == 0' sync --delete catena:box/backup restored; done
is a cat restored/new/.catena-object
ok rm box/backup/new/inner
ok sync --delete catena:box/backup restored
is a cat restored/new

say "objects in parts"
mkdir parts && head -c 5243000 /dev/urandom >parts/plain && cp parts/plain parts/sealed
put_in_parts parts/plain box/parts/plain
put_in_parts parts/sealed box/parts/sealed -H 'x-amz-server-side-encryption: AES256'
echo one >parts/log && ok append parts/log box/parts/log
touch -d tomorrow parts/*
holds '.files == 0 and .unchanged == 3' sync parts catena:box/parts
holds '.files == 3' sync catena:box/parts catena:other/parts
holds '.files == 0 and .unchanged == 3' sync catena:box/parts catena:other/parts
for name in plain sealed; do
    etag=$(header box/parts/$name etag)
    s3 "box/parts/$name?tagging=" -X PUT -d '<Tagging><TagSet><Tag><Key>k</Key><Value>v</Value></Tag></TagSet></Tagging>'
    holds '.files == 1 and .bytes == 0' sync catena:box/parts catena:other/parts
    is 1 header other/parts/$name x-amz-tagging-count
    is "$etag" header other/parts/$name etag
    s3 "other/parts/$name?partNumber=2" | cmp - part2 || complain "the copy of $name lacks its second part"
done
ok cp --sidecar --ciphertext catena:box/parts/sealed cipher && ok cp --sidecar cipher catena:box/cipher
[[ $(header box/cipher etag) != *'-2"' ]] || complain "one piece has the ETag of two parts"
s3 box/cipher | cmp - parts/sealed || complain "the ciphertext did not come back"
damage parts/plain 5242900 && damage parts/sealed 5242900 && echo two >parts/log && touch -d tomorrow parts/log
holds '.files == 3' sync --key-file sealing catena:box/parts parts
is one cat parts/log
damage parts/plain 0 && damage parts/sealed 0 && echo two >parts/log && touch -d yesterday parts/*
refused 1 'parts/sealed: it is encrypted' "$catena" sync parts catena:box/parts
"$catena" cat box/parts/plain | cmp - parts/plain || complain "an older file with other bytes was not stored"
gives two cat box/parts/log
ok rm box/parts/log && echo six >six && ok append six box/parts/log
holds '.files == 2 and .unchanged == 1' sync catena:box/parts catena:other/parts

say "metadata that describes the bytes goes with them"
has_attributes=true
python3 -c 'import os; os.setxattr("six", "user.test", b"")' 2>/dev/null || has_attributes=false
$has_attributes || skip_part "TMPDIR has no extended attributes"
for way in --sidecar --recursive; do
    [ $way = --sidecar ] || $has_attributes || continue
    for name in same edited large; do
        s3 "box/meta/$name" -T "$([ $name = large ] && echo part1 || echo six)" -H 'x-amz-meta-md5chksum: old' \
            -H 'x-amz-meta-mtime: 5' -H 'x-amz-meta-color: blue'
    done
    ok cp -r $way catena:box/meta "meta$way"
    echo ten >"meta$way/edited" && damage "meta$way/large" 9
    ok cp -r $way "meta$way" catena:other/meta
    is $'old\n5\nblue' eval 'header other/meta/same x-amz-meta-md5chksum; header other/meta/same x-amz-meta-mtime
        header other/meta/same x-amz-meta-color'
    is blue header other/meta/edited 'x-amz-meta-[a-z0-9]*'
    is blue header other/meta/large 'x-amz-meta-[a-z0-9]*'
done
if $has_attributes; then # as an older release has downloaded it
    python3 -c 'import os; os.removexattr("meta--recursive/edited", "user.catena-checksum")'
    ok sync meta--recursive catena:box/meta
    is blue header box/meta/edited 'x-amz-meta-[a-z0-9]*'
fi

if $has_attributes; then
    say "a change of only metadata"
    attribute() { python3 -c "import os; print(os.$1)"; }
    mkdir labels && cp six labels/a.txt && cp six labels/bare
    s3 box/labels/a.txt -T six -H 'x-amz-meta-color: blue' -H 'content-type: text/x-own'
    s3 box/labels/bare -T six -H 'x-amz-tagging: k=v'
    holds '.unchanged == 2' sync labels catena:box/labels
    would 'update labels/a.txt update labels/bare' sync catena:box/labels labels
    holds '.files == 2 and .bytes == 0' sync catena:box/labels labels
    is "b'blue'" attribute 'getxattr("labels/a.txt", "user.catena.meta.color")'
    etag=$(header box/labels/a.txt etag) && cp -a labels before
    attribute 'removexattr("labels/a.txt", "user.catena.meta.color")' >/dev/null
    holds '.files == 1 and .bytes == 0' sync labels catena:box/labels
    is '' header box/labels/a.txt x-amz-meta-color
    is "$etag" header box/labels/a.txt etag
    holds '.files == 1' sync catena:box/labels before
    is "['user.catena.content-type']" attribute 'listxattr("before/a.txt")'
    holds '.unchanged == 2' sync before catena:box/labels
    holds '.unchanged == 2' sync catena:box/labels labels
    # Neither an ACL that the file lacks, nor an entry whose name is too long for a file, is removed.
    echo $'content-type: text/x-own\nacl: private' >six.catena-meta && ok cp --sidecar six catena:box/labels/a.txt
    s3 box/labels/bare -T six -H 'x-amz-tagging: k=v' -H "x-amz-meta-$(printf %0250d 0): v"
    ok cp catena:box/labels/bare labels/bare
    holds '.unchanged == 2' sync labels catena:box/labels
    attribute 'setxattr("labels/a.txt", "user.catena.tag.k", b"v")' >/dev/null
    holds '.files == 1' sync labels catena:box/labels
    ok cp --sidecar catena:box/labels/a.txt six && is 2 grep -cx -e 'acl: private' -e 'tag.k: v' six.catena-meta
    rm six.catena-meta
fi

say "a file that changes while it is read"
mkdir busy
for size in 4 5M; do
    head -c $size /dev/zero >busy/file
    for command in 'put busy/file box/busy/file' 'sync busy catena:box/busy'; do
        read -ra words <<<"$command"
        printf x 1<>busy/file
        MEDDLE_READS=1 MEDDLE_FILE=busy/file refused 0 '^|$' sh -c '"$@" --json >&2' sh "$meddled" "${words[@]}"
        jq -e "(.size // .bytes) == $(stat -c %s busy/file)" "$work/stderr" >/dev/null || complain "bytes count twice"
        "$catena" cat box/busy/file | cmp - busy/file || complain "$command did not read it again"
        ok rm box/busy/file
    done
done
echo short >busy/file
MEDDLE_READS=9 MEDDLE_FILE=busy/file refused 1 'changed while it was read' "$meddled" cp -r busy catena:box/busy
MEDDLE_READS=9 MEDDLE_FILE=busy/file refused 1 'changed while it was read' "$meddled" cp busy/file catena:box/busy/
is '' keys_in box/busy
ok put /proc/uptime box/uptime
[ -n "$("$catena" cat box/uptime)" ] || complain "a file of /proc was stored empty"

say "downloads stay in their directory"
fill safe file dir/inner && fill outside victim && mkdir target
ok sync safe catena:box/safe
ln -s ../outside/victim target/file && ln -s ../outside target/dir
refused 1 'symbolic link, which is not followed' "$catena" cp -r catena:box/safe target
[ ! -L target/file ] || complain "the link was not replaced"
ln -sf ../outside/victim target/file && ok get box/safe/file target
ln -sf ../outside/victim target/file && ln -s ../outside/victim target/file.catena-meta
ok cp catena:box/meta/same catena:box/file && ok cp --sidecar catena:box/file target
ok sync --delete catena:box/safe target
diff -r safe target || complain "--delete did not replace the link"
# The bucket's own link leads no later object out either.
mkdir lure && ln -s ../outside lure/dir && ok cp -rp lure catena:box/safe
ok cp -r catena:box/safe lured
is 'dir dir/.catena-object dir/inner file' files_in lured
is victim files_in outside
is victim cat outside/victim

say "--preserve"
fill tree plain private/secret locked/file empty/ 'odd name/ü' && head -c 4200K /dev/zero >tree/large
ln -s plain tree/link && ln -s /no/where tree/dangling && ln -s private tree/to-directory && mkfifo -m 640 tree/pipe
if [ "$(id -u)" = 0 ]; then chown -h 1234:5678 tree/plain tree/link tree/private tree/large tree/pipe; fi
chmod 4750 tree/plain && chmod 700 tree/private && chmod 555 tree/locked && chmod 1777 tree/empty && chmod 750 tree
touch -h -d '2001-02-03 04:05:06.123456789' tree/* tree && touch -d 1969-12-31 tree/large
ok sync -p tree catena:box/tree
is 35304 header box/tree/plain x-amz-meta-mode
ok sync -p catena:box/tree catena:other/tree
ok sync -p catena:other/tree copy
same_trees tree copy
holds '.files == 0' sync -p --delete tree catena:box/tree
holds '.files == 0' sync -p --delete catena:box/tree catena:other/tree
holds '.files == 0' sync -p --delete catena:other/tree copy
# New attributes send no bytes, and do not reach a snapshot that shares the file.
ln copy/large snapshot && chmod 600 tree/large tree/private/secret && touch -h tree/link && chmod 711 tree/private
would 'update tree/large update tree/link update tree/private/ update tree/private/secret' sync -p tree catena:box/tree
holds '.files == 4 and .bytes == 0' sync -p tree catena:box/tree
holds '.files == 4' sync -p catena:box/tree catena:other/tree
ok sync -p catena:other/tree copy
same_trees tree copy
is 644 stat -c %a snapshot
# A file takes the place of a link and of a pipe that had the same bytes.
rm tree/link tree/pipe && printf plain >tree/link && : >tree/pipe
holds '.files == 2' sync tree catena:box/tree
ok sync -p tree catena:box/tree
ok sync -p catena:box/tree copy
same_trees tree copy
ok cp -r catena:box/tree bare
is /no/where readlink bare/dangling
is 644 stat -c %a bare/plain
ok cp -p tree/dangling catena:box/one && ok cp -p catena:box/one one
is "$(stat -c '%F %u %y' tree/dangling)" stat -c '%F %u %y' one
# The metadata of a locked version cannot change, so there is a new one.
ok mb --object-lock vault && fill kept dir/file
ok sync -p --retain governance:1h kept catena:vault/kept
chmod 700 kept/dir kept/dir/file
holds '.files == 2' sync -p kept catena:vault/kept
ok cp -rp catena:vault/kept unlocked
same_trees kept unlocked

if [ "$(id -u)" = 0 ]; then
    say "owners"
    echo old >bare/plain && chown 1234:5678 bare/plain && chmod 6750 bare/plain
    ok sync catena:box/tree bare
    is '6750 1234 5678' stat -c '%a %u %g' bare/plain
    # Another user gets its own files, without set-ID bits, also in directories that it may not write.
    install -m 755 "$catena" user-catena && chmod 711 . && install -d -o 65534 home
    as_user() { setpriv --reuid 65534 --regid 65534 --clear-groups env HOME=home ./user-catena "$@"; }
    catena=as_user ok sync -p catena:box/tree home/tree
    is '750 65534' stat -c '%a %u' home/tree/plain
    ok put six box/tree/locked/more
    catena=as_user holds '.files == 1' sync -p catena:box/tree home/tree
    is 555 stat -c %a home/tree/locked
    ok rm -r box/tree/locked
    catena=as_user holds '.removed == 3' sync -p --delete catena:box/tree home/tree
    # Root without the right to give files away, as on a share with root squash.
    powerless=(setpriv --inh-caps -chown --bounding-set -chown)
    if "${powerless[@]}" true 2>/dev/null; then
        ok cp -p tree/plain catena:box/owned
        refused 1 'owner or times of owned.*content is complete' "${powerless[@]}" "$catena" cp -p catena:box/owned owned
        is '750 0 plain' echo "$(stat -c '%a %u' owned) $(<owned)"
    else
        skip_part "dropping a capability needs root"
    fi
else
    skip_part "changing the owner of a file needs root"
fi
chmod -R u+w tree copy

say "what cannot be read is not taken for deleted"
user=("$catena")
[ "$(id -u)" != 0 ] || user=(setpriv --reuid 65534 --regid 65534 --clear-groups env HOME=home ./user-catena)
fill shut a dir/b gone && ok sync shut catena:box/shut && rm shut/gone && chmod 0 shut/dir
refused 1 'cannot read shut/dir.*denied' "${user[@]}" sync --delete shut catena:box/shut
is 'a dir/b gone' keys_in box/shut
chmod 777 shut && fill shut stray && ok rm box/shut/dir/b
refused 1 'cannot read shut/dir.*denied' "${user[@]}" sync --delete catena:box/shut shut
chmod 755 shut/dir
is $'dir/b\nstray' cat shut/dir/b shut/stray
ln -s a shut/stray.catena-meta
refused 1 'cannot read the attributes of shut/stray' "$catena" cp --sidecar shut/stray catena:box/shut/stray
refused 3 'no such key' "$catena" stat box/shut/stray

say "--include and --exclude"
fill site a.jpg a.tmp cache/b.jpg pics/c.jpg pics/d.txt text/e.txt && chmod 700 site/pics
ok sync -p --exclude cache/ --include '*.jpg' --exclude '*' site catena:box/site
is 'a.jpg pics/ pics/c.jpg' keys_in box/site
ok sync -p site catena:box/site
ok cp -rp --exclude '*' --include 'pics/*.jpg' catena:box/site pictures
is 'pics pics/c.jpg' files_in pictures
is 700 stat -c %a pictures/pics
ok cp -r --include '*.txt' catena:box/site catena:other/site
is 'pics/ pics/d.txt text/ text/e.txt' keys_in other/site
rm -r site/a.tmp site/cache site/pics
ok sync --delete --exclude '*.tmp' --exclude d.txt site catena:box/site
is 'a.jpg a.tmp pics/ pics/d.txt text/ text/e.txt' keys_in box/site
fill pictures a.jpg gone/x.keep gone/y
ok sync --delete --exclude '*.keep' --exclude '*.txt' catena:box/site pictures
is 'a.jpg a.tmp gone gone/x.keep pics text' files_in pictures
fill shots private/{a,b}.jpg
for sides in 'shots catena:box/shots' 'catena:box/shots catena:other/shots' 'catena:box/shots shots'; do
    read -ra words <<<"$sides"
    ok sync --include '*.jpg' --exclude private/ "${words[@]}"
    is 1 grep -c "overrides --exclude 'private/'" "$work/stderr"
done
fill loose a.jpg secret.jpg
ok cp -r --include '*.jpg' --exclude 'secret*' loose catena:box/loose
is 1 grep -c "overrides --exclude 'secret.*secret.jpg" "$work/stderr"
is 'a.jpg secret.jpg' keys_in box/loose
ok cp --include '*.jpg' --exclude 'secret*' loose/*.jpg catena:box/loose/
is 1 grep -c "overrides --exclude 'secret.*secret.jpg" "$work/stderr"
is 1 grep -c "exclude first.* end with --exclude '\*'" "$work/stderr"
fill loose b.txt
ok cp -r --exclude 'secret*' --include '*.jpg' --exclude '*' loose catena:box/advised
is a.jpg keys_in box/advised
refused 2 'names nothing' "$catena" sync --exclude '' site catena:box/site
refused 2 'write "/gone"' "$catena" sync -n --delete --exclude "$PWD/pictures/gone" catena:box/site "$PWD/pictures/"

say "several sources, conditions, dry runs"
holds '.files == 3' cp -r six site/text/ catena:box/site/a.jpg catena:box/many
is 'a.jpg six text/e.txt' keys_in box/many
mkdir many && holds '.files == 2' cp -r catena:box/many/six catena:box/many/text many
is 'six text text/e.txt' files_in many
refused 3 'cannot read missing' "$catena" cp missing site/a.jpg catena:other/many
is a.jpg keys_in other/many
fill killed .catena-0123456789abcdef # all that a killed download has left, and no sign of a wrong target
ok sync --delete --max-delete 0 catena:other/many killed
is a.jpg files_in killed
fill wrong .catena-0123456789abcdef .catena-notes
refused 1 'has none of the files' "$catena" sync --delete catena:other/many wrong
refused 2 'both called six' "$catena" cp six many/six catena:box/many
refused 2 'both called six' "$catena" cp -r six many/. catena:box/many
would 'store many/six store many/text/e.txt' cp -r --exclude /e.txt many/. site/text/. catena:box/many
refused 2 'a name is empty' "$catena" sync -n catena:box/many ''
refused 2 'not a directory' "$catena" cp catena:box/many/six catena:box/many/a.jpg six
refused 1 'cannot make directory six' "$catena" cp -r catena:box/many six
is 1 grep -c 'cannot make' "$work/stderr"
echo changed >many/six && cp part1 many/large && cp part1 many/a.jpg && fill many new empty/
holds '.files == 3 and .skipped == 3' cp -r --if-none-match '*' many catena:box/many
holds '.files == 5 and .skipped == 1' cp -r --if-none-match '*' catena:box/many catena:other/many
gives six cat box/many/six
before=$("$catena" ls -rl box/many/) && fill many inner
would 'store many/six' put many/six box/many/six
would 'store many/inner' cp -r --if-none-match '*' many catena:box/many
would 'store many/six' cp catena:box/many/new catena:box/many/six
would 'fetch many/six' get box/many/six many/six
ok cp -rn catena:box/many nowhere
refused 4 'cannot store' "$catena" put -n --if-none-match '*' six box/many/six
refused 3 'cannot fetch' "$catena" cp -n catena:box/missing many
gives "$before" ls -rl box/many/
is changed cat many/six
[ ! -e nowhere ] || complain "a dry run made a directory"

say "the rename journals of mounts stay in their bucket"
ok mb left && ok mb right && fill mounted file
for key in left/file left/.catena-mount/{top,renames/l} right/.catena-mount/renames/r box/old/.catena-mount/renames/o; do
    ok put six "$key"
done
would 'store .catena-mount/top store file' sync --delete catena:left catena:right
would 'fetch .catena-mount/top fetch file' cp -r catena:left mounted
would '' cp -r catena:box/old catena:right
gives '' mv -rn catena:box/old catena:right
ok mirror --once --delete --to-masters "$CATENA_MASTERS" left right
is '.catena-mount/renames/r .catena-mount/top file' eval "\"\$catena\" ls -r right | xargs"
fill mounted .catena-mount/renames/m
would 'store file' sync --delete mounted catena:left

say "names that leave no room for a sidecar"
long=$(printf '%0255d' 0)
fill long "$long"
ok cp -r --sidecar long catena:box/long
ok put six "box/long/$long" && ok put six "box/long/$long/below"
ok cp -r --sidecar catena:box/long long.back
is "$long $long/.catena-object $long/below" files_in long.back
ok put six "box/typed/${long:4}.txt"
refused 1 'catena-meta: File name too long' "$catena" cp -r --sidecar catena:box/typed typed.back
is '' files_in typed.back
ok put six "box/long/${long}0"
refused 1 'longer than 255 bytes' "$catena" cp -r catena:box/long long.back

say "an upload of sidecars without --sidecar"
fill forgotten a a.catena-meta b b.catena-meta
ok cp -r forgotten catena:box/forgotten
is 1 grep -c -e --sidecar "$work/stderr"
is 'a a.catena-meta b b.catena-meta' keys_in box/forgotten

say "--preserve and an encrypted object"
fill secret file && s3 box/secret/file -T secret/file -H 'x-amz-server-side-encryption: AES256'
refused 0 'times of secret/file are not stored' "$catena" sync -p secret catena:box/secret
is file s3 box/secret/file

say "du without a bucket counts each"
holds '[.items[].bucket] == ["box", "left", "other", "right", "vault"]' du

say "content types"
is image/jpeg header box/site/a.jpg content-type
holds '.content_type == "image/jpeg"' stat box/site/a.jpg
ok stat box/site/a.jpg && is 'type     image/jpeg' grep ^type "$work/stdout"
ok put - box/page.html <six && ok put site/a.jpg box/picture
is text/html header box/page.html content-type
is image/jpeg header box/picture content-type
ok put --no-guess-content-type six box/page.html && ok cp -r --no-guess-content-type site catena:box/untyped
is "$(header box/uptime content-type)" header box/page.html content-type
is "$(header box/uptime content-type)" header box/untyped/a.jpg content-type
echo 'content-type: text/x-own' >site/a.jpg.catena-meta && ok cp --sidecar site/a.jpg catena:box/own.jpg
is text/x-own header box/own.jpg content-type
all_alive
