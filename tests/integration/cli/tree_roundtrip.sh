#!/usr/bin/env bash
# A directory tree of small files and one large file go in and come out byte-equal. Content types, metadata and tags
# come along, and so does an object whose key is a directory to others.
#
#   tree_roundtrip.sh BIN [FILES] [LARGE_MIB]      default 10000 files, 1024 MiB
#
# Starts a cluster of its own in a temporary directory. Prints times and rates.
set -euo pipefail
. "$(dirname "$0")/../lib/skip.sh"
bin=$(cd "$1" && pwd)
files=${2:-10000}
large_mib=${3:-1024}
work=$(mktemp -d "${TMPDIR:-/tmp}/catena-tree-XXXXXX")
catena="$bin/catena"

finish() {
    status=$?
    "$catena" down --dir "$work/cluster" >/dev/null 2>&1 || true
    if [ "$status" -eq 0 ]; then rm -rf -- "$work"; else echo "kept for a look: $work" >&2; fi
    exit "$status"
}
trap finish EXIT

seconds_of() { # runs a command, prints "label: N.NNN s"
    local label=$1 start end
    shift
    start=$(date +%s%N)
    "$@"
    end=$(date +%s%N)
    awk -v label="$label" -v ns="$((end - start))" 'BEGIN { printf "%s: %.2f s\n", label, ns / 1e9 }'
}

make_tree() {
    local i dir
    for ((i = 0; i < files; i++)); do
        dir="$work/in/d$((i % 97))/e$((i % 13))"
        [ -d "$dir" ] || mkdir -p "$dir"
        printf 'file %d\n%*s\n' "$i" $((i % 3000)) x >"$dir/file-$i.txt"
    done
    : >"$work/in/empty"
}

attributes_of() { # prints the extended attributes and sidecars below a directory
    python3 - "$1" <<'END'
import os, sys
for parent, _, names in os.walk(sys.argv[1]):
    for name in names:
        path = os.path.join(parent, name)
        print(os.path.relpath(path, sys.argv[1]), sorted((x, os.getxattr(path, x)) for x in os.listxattr(path)))
END
}

same_attributes() { # DIRECTORY DIRECTORY
    attributes_of "$1" >"$work/wanted"
    attributes_of "$2" | diff "$work/wanted" -
}

attributes_come_along() {
    local gateway object
    mkdir -p "$work/site/sub"
    echo '<html>' >"$work/site/index.html"
    echo plain >"$work/site/plain"
    head -c 5000000 /dev/zero >"$work/site/sub/large"
    # tmpfs learned this with Linux 6.6.
    if ! python3 -c 'import os, sys; os.setxattr(sys.argv[1], "user.catena", b"")' "$work/up.log" 2>/dev/null; then
        skip_part "TMPDIR has no extended attributes"
        return
    fi
    python3 - "$work/site" <<'END'
import os, sys
for name, kind in (("index.html", b"text/html"), ("sub/large", b"image/x-zeros")):
    path = os.path.join(sys.argv[1], name)
    for key, value in (("content-type", kind), ("meta.color", b"blue"), ("tag.a b", b"c"), ("tag.d", b"")):
        os.setxattr(path, "user.catena." + key, value)
END
    "$catena" cp -r "$work/site" //tree/site
    "$catena" cp "$work/site/index.html" //tree/site/alone
    "$catena" admin bucket-public tree on
    gateway=$(python3 -c 'import json, sys
print(next(p["address"] for p in json.load(open(sys.argv[1]))["processes"] if p["role"] == "gateway"))' \
        "$work/cluster/cluster.json")
    for object in index.html sub/large alone; do
        # A bucket is public at a gateway within two seconds.
        curl -sfI --retry 10 --retry-delay 1 --retry-all-errors "http://$gateway/tree/site/$object" >"$work/head"
        grep -qi '^content-type: \(text/html\|image/x-zeros\)' "$work/head"
        grep -qi '^x-amz-meta-color: blue' "$work/head"
        # Everybody may read the object, but not its tags.
        [ "$(grep -ci '^x-amz-tagging-count:' "$work/head")" = 0 ]
    done
    "$catena" rm tree/site/alone
    "$catena" cp -r //tree/site "$work/site.out"
    diff -r "$work/site" "$work/site.out"
    same_attributes "$work/site" "$work/site.out"
    "$catena" cp //tree/site/index.html "$work/site.out/sub/large"
    attributes_of "$work/site" | grep index | cut -d' ' -f2- >"$work/wanted"
    attributes_of "$work/site.out" | grep large | cut -d' ' -f2- | diff "$work/wanted" -
    echo "attributes: content type, metadata and tags are equal"
}

# No file system has names of 300 bytes for extended attributes: one remark for all files, and their content is there.
what_does_not_fit_is_told_once() {
    mkdir "$work/many"
    for name in 1 2 3; do
        echo "$name" >"$work/many/$name"
        printf 'content-type: a/%d\nmeta.%0300d: x\n' "$name" 0 >"$work/many/$name.catena-meta"
    done
    "$catena" cp --sidecar -r "$work/many" //tree/many
    [ "$("$catena" ls tree/many/ | wc -l)" = 3 ]
    "$catena" cp --json -r //tree/many "$work/many.out" >"$work/many.json" 2>"$work/many.err"
    grep -q '"attributes_lost": 3' "$work/many.json"
    [ "$(grep -c 'sidecar' "$work/many.err")" = 1 ]
    "$catena" cp -r --sidecar //tree/many "$work/many.again"
    diff -r "$work/many" "$work/many.again"
    printf 'content-typ: a/b\n' >"$work/many/2.catena-meta"
    if "$catena" cp --sidecar -r "$work/many" //tree/bad 2>"$work/many.err"; then false; fi
    grep -q 'many/2: attribute content-typ: there is no' "$work/many.err"
    [ "$("$catena" ls tree/bad/ | wc -l)" = 2 ]
    echo "attributes: what does not fit is told once"
}

object_beside_directory() {
    local key times
    for key in dir dir-long/a dir.txt dir/deep dir/deep/er dir/file other; do
        printf 'meta.key: %s\n' "$key" | tr / _ >"$work/one.catena-meta"
        echo "$key" >"$work/one"
        "$catena" -q cp --sidecar "$work/one" "//tree/nest/$key"
    done
    for times in once again; do # the second copy finds the directories
        "$catena" cp -r //tree/nest "$work/nest"
        "$catena" cp -r --sidecar //tree/nest "$work/nest.sidecar"
        [ "$(cat "$work/nest/dir/.catena-object")" = dir ]
        "$catena" cp -r "$work/nest" "//tree/$times"
        "$catena" cp -r --sidecar "$work/nest.sidecar" "//tree/$times.sidecar"
        "$catena" ls -r tree/nest/ | cut -d/ -f2- >"$work/wanted"
        "$catena" ls -r "tree/$times/" | cut -d/ -f2- | diff "$work/wanted" -
        "$catena" cp -r "//tree/$times.sidecar" "$work/nest.$times"
        diff -r "$work/nest" "$work/nest.$times"
        same_attributes "$work/nest" "$work/nest.$times"
    done
    echo "an object beside a directory of its name: both are kept"
}

"$catena" up --dir "$work/cluster" >"$work/up.log" 2>&1 || { cat "$work/up.log" >&2; exit 1; }
CATENA_MASTERS=$(sed -n 's/.*"masters": *"\([^"]*\)".*/\1/p' "$work/cluster/cluster.json" | head -1)
export CATENA_MASTERS
[ -n "$CATENA_MASTERS" ]
make_tree
head -c "$((large_mib * 1048576))" /dev/urandom >"$work/large.in"

"$catena" mb tree
seconds_of "put $files files" "$catena" cp -r "$work/in" //tree/copy
seconds_of "get $files files" "$catena" cp -r //tree/copy "$work/out"
diff -r "$work/in" "$work/out"
echo "tree: $files files are equal"
seconds_of "put $large_mib MiB" "$catena" put tree/large "$work/large.in"
seconds_of "get $large_mib MiB" "$catena" get tree/large "$work/large.out"
cmp "$work/large.in" "$work/large.out"
echo "large: $large_mib MiB are equal"
attributes_come_along
what_does_not_fit_is_told_once
object_beside_directory
