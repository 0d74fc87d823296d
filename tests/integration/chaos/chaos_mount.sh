#!/usr/bin/env bash
# chaos_mount.sh BIN: the workload of the mount runs under faults, and is skipped by name where FUSE is missing.
set -u
bin=${1:?usage: chaos_mount.sh BIN}
apart=(unshare --mount)
[ "$(id -u)" -eq 0 ] || apart+=(--map-root-user)
if [ ! -x "$bin/catena-mount" ] || [ ! -w /dev/fuse ] || ! "${apart[@]}" true; then
    echo "SKIPPED: catena-mount, /dev/fuse or namespaces cannot be used here"
    exit 77
fi
work=$(mktemp -d "${TMPDIR:-/tmp}/chaos-mount-XXXXXX")
fail() { echo "FAILED: $*; see $work" && exit 1; }

"$bin/catena-chaos" run --dir "$work/run" --pace 50 --workloads mount --only kill-worker,kill-client,kill-all ||
    fail "a promise was broken"
grep -qF "All promises held" "$work/run/report.json" || fail "the run is incomplete"
grep -qF '"promise":"files"' "$work/run/history.jsonl" || fail "no file was compared"
grep '"key":"mount-[0-9]' "$work/run/history.jsonl" | grep '"op":"put"' | grep -F '"outcome":"done"' >/dev/null ||
    fail "no shared file was replaced"

# A device on a file system that is mounted with nodev cannot be opened.
"${apart[@]}" sh -c 'mount --bind -o nodev /dev/fuse /dev/fuse && exec "$@"' - \
    "$bin/catena-chaos" run --dir "$work/skipped" --pace 5 --workloads mount --only nothing || fail "the run without FUSE"
grep -qF "workload mount (FUSE is missing" "$work/skipped/report.json" || fail "the report does not name what it skipped"
rm -rf -- "$work"
