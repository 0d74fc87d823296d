#!/usr/bin/env bash
# What the release before has written is whole for today's processes, and the other way round until the feature level rises;
# afterwards the older ones are refused, say why and harm nothing.
#
#   released_store.sh BIN PROGRAM COMMIT     PROGRAM: the test program multipart; COMMIT: the release, of tests/releases.txt
set -uo pipefail
old=$("$(dirname "$0")/../../lib/released" "$3") || exit
level=$(awk -v commit="$3" '$2 == commit { print $1 }' "$(dirname "$0")/../../releases.txt")
. "$(dirname "$0")/../lib/daemons.sh"
today=$bin
program=$2

# One copy of each object: what a store has lost, no neighbour gives back. Small buffers make table files of several levels.
begin_node() { start_node 1 --cache 1MiB --write-buffers 4MiB; }
release() { # DIRECTORY: everything that runs is of that release from now on
    stop node-1
    stop master-1
    bin=$1
    start_master 1
    begin_node
    healthy
}
bin=$old
found 1
begin_node
"$old/catena" admin init --chains 4 --replicas 1 >/dev/null || die "init"
healthy

write() { # RELEASE NAME: with its client. New objects and replaced ones of every kind of size, deletions
    local i
    mkdir -p "$work/in/$2"
    for i in $(seq 1 150); do { echo "$2 $i" && head -c $((i * i)) /dev/urandom; } >"$work/in/$2/small-$i"; done
    for i in 1 2 3; do head -c $((i * 900000)) /dev/urandom >"$work/in/$2/large-$i"; done
    : >"$work/in/$2/empty"
    rm -rf "$work/in/replaced"
    cp -r "$work/in/$2" "$work/in/replaced"
    "$1/catena" cp -r --quiet "$work/in" catena:kept/in >/dev/null || die "$2: cp"
    local gone=(small-{60..99} large-2)
    (cd "$work/in/$2" && rm "${gone[@]}")
    "$1/catena" rm --quiet "${gone[@]/#/kept/in/$2/}" >/dev/null || die "$2: rm"
    "$program" begin "of $2" >/dev/null || die "$2: an upload with parts"
}
picture() { # RELEASE: all that its client shows, with versions and times
    "$1/catena" ls --json && "$1/catena" ls -r --json kept && "$1/catena" uploads --json parts &&
        "$1/catena" admin key list --json | # attributes that are not set equal those that a release lacks
        jq 'del(.access_keys[] | .is_admin, .has_policy, .expires_ms, .last_used_ms | select(. == 0 or . == false))'
}
whole() { # RELEASE WHEN: as the last picture says, every byte of it
    picture "$1" >"$work/now" || complain "$2: listings"
    diff "$work/picture" "$work/now" >"$work/diff" || complain "$2: the listings differ: $(head -c 500 "$work/diff")"
    rm -rf "$work/out"
    "$1/catena" cp -r --quiet catena:kept/in "$work/out" >/dev/null && diff -r "$work/in" "$work/out" >"$work/diff" ||
        complain "$2: the objects are not what went in: $(head -c 500 "$work/diff")"
    say "$2: $(find "$work/in" -type f | wc -l) objects are whole"
}

"$old/catena" mb kept >/dev/null && "$old/catena" mb parts >/dev/null || die "mb"
"$old/catena" admin key create reader --grant kept:read --quiet >/dev/null || die "key create"
# Names that no new bucket may have; the first release made them.
if [ "$level" -eq 0 ]; then
    "$old/catena" mb a..b >/dev/null && "$old/catena" mb 10.0.0.1 >/dev/null || die "mb"
    for bucket in a..b 10.0.0.1; do echo "kept in $bucket" | "$old/catena" put - "$bucket/key" >/dev/null || die "put"; done
fi
write "$old" first
completed=$("$program" begin "completed later") || die "an upload with parts"
picture "$old" >"$work/picture"

release "$today"
whole "$today" "opened by today's"
write "$today" second
picture "$today" >"$work/picture"

release "$old"
whole "$old" "gone back"
write "$old" third
picture "$old" >"$work/picture"

release "$today"
whole "$old" "opened again, seen by the older client"
"$today/catena" admin scrub --wait >"$work/scrub" 2>&1 || complain "the scrub finds damage: $(cat "$work/scrub")"
"$program" finish "completed later" "$completed" || complain "an upload of the release before cannot be completed"
status_is ".features == $level" >/dev/null || complain "the level has risen by itself"

newest=$("$today/catena-master" --help | sed -n '/--features-max/,/(default/s/.*(default \([0-9]*\))/\1/p')
if [ "$level" -eq "$newest" ]; then # there is no level to raise, so the release is never refused
    all_alive
    [ "$failures" -eq 0 ] && say "ok: two releases of one feature level, on one store"
    exit
fi

"$today/catena" admin set features $((level + 1)) >/dev/null || die "set features"
write "$today" fourth
picture "$today" >"$work/picture"
release "$today"
whole "$today" "after the switch"

# Who comes from before is sent away: by the masters, or by the store itself if it has a journal that they do not know.
older_node() { # TEXT
    stop node-1
    refused 1 "$1" "$old/catena-node" --id 1 --dir "$work/node-1" --cluster "$cluster_uuid" --masters "$CATENA_MASTERS"
    begin_node
    healthy
}
[ "$level" -ge 3 ] || older_node 'older release'
"$today/catena" admin set features "$newest" >/dev/null || die "set features $newest"
has_journal() { # it begins with a write
    echo soon gone | "$today/catena" put - parts/passing >/dev/null && "$today/catena" rm --quiet parts/passing >/dev/null &&
        [ -e "$work/node-1/store/journal" ]
}
until_true 60 "the store has a journal" has_journal
is_converted() { has_journal && grep -qsaF "first 150" "$work"/node-1/store/values/*.seg; }
until_true 60 "a small value of the older release is in the value log" is_converted
if [ "$level" -lt 7 ]; then older_node 'newer release'; else older_node 'older release'; fi # stores have the format of level 7
whole "$old" "after an older node was refused, seen by the older client"
stop master-1
refused 1 'newer software' "$old/catena-master" --id 1 --dir "$work/master-1" --listen "${address_of[master-1]}" \
    --cluster "$cluster_uuid"
start_master 1
healthy
whole "$today" "after an older master was refused"

# Buckets whose names were good then are read, emptied and removed through both doors; none is made.
(umask 077 && echo 'key AKIATEST secret-of-the-test *:owner' >"$work/keys")
mkdir "$work/gateway"
start gateway "$work/gateway" bash -c 'exec "$@" 3>"$0"' "$work/gateway/ready" "$today/catena-gateway" \
    --keys "$work/keys" --listen 127.0.0.1:0 --admin-listen "" --ready-fd 3
url=http://$(sed -n 's/.*address=\([^ ]*\).*/\1/p' "$work/gateway/ready")
s3() {
    curl -s --aws-sigv4 aws:amz:us-east-1:s3 --user AKIATEST:secret-of-the-test -H x-amz-content-sha256:UNSIGNED-PAYLOAD \
        -X "$1" "$url/$2"
}
if [ "$level" -eq 0 ]; then
    [ "$(s3 GET a..b/key)" = "kept in a..b" ] || complain "the gateway does not read a..b: $(s3 GET a..b/key)"
    [[ $(s3 GET a..b) == *'<Key>key</Key>'* ]] || complain "the gateway does not list a..b: $(s3 GET a..b)"
    gone=$(s3 DELETE a..b/key && s3 DELETE a..b) # an answer without words is a success
    [ -z "$gone" ] || complain "the gateway does not remove a..b: $gone"
    [ "$("$today/catena" get 10.0.0.1/key -)" = "kept in 10.0.0.1" ] || complain "catena does not read 10.0.0.1"
    "$today/catena" rm 10.0.0.1/key >/dev/null && "$today/catena" rb 10.0.0.1 >/dev/null || complain "catena does not remove 10.0.0.1"
fi
for bucket in a..b 10.0.0.1; do
    [[ $(s3 PUT $bucket) == *InvalidBucketName* ]] || complain "the gateway makes $bucket: $(s3 PUT $bucket)"
    refused 2 'two dots' "$today/catena" mb "$bucket"
done
all_alive
[ "$failures" -eq 0 ] && say "ok: the release before and today's, on one store"
