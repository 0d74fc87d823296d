#!/usr/bin/env bash
# chaos_skipped.sh BIN: without its preload library catena-chaos cannot cut power. Its verdict and reports have to say so.
set -u
. "$(dirname "$0")/../lib/skip.sh"
bin=${1:?usage: chaos_skipped.sh BIN}
work=$(mktemp -d "${TMPDIR:-/tmp}/chaos-skipped-XXXXXX")
trap 'rm -rf -- "$work"' EXIT
mkdir "$work/bin"
cp "$bin/catena-chaos" "$work/bin/"
ln -s "$bin/catena-master" "$bin/catena-node" "$work/bin/"

"$work/bin/catena-chaos" run --dir "$work/run" --network namespaces --pace 5 --workloads cli \
    --only power-cut-all,kill-worker,disk-hang >"$work/out" 2>&1
status=$?
cat "$work/out"
! grep -F "namespaces are not allowed" "$work/out" >/dev/null || no_namespaces
[ "$status" -eq 0 ] || exit 1
"$bin/catena-chaos" check "$work/run/history.jsonl" --json "$work/again.json" >/dev/null || exit 1

bad=0
for report in out run/report.txt run/report.html run/report.json again.json; do
    for words in "power-cut-all, disk-hang (the preload library" "workload cli (catena is not installed)"; do
        grep -F -- "$words" "$work/$report" >/dev/null || { echo "FAILED: $report lacks \"$words\"" && bad=1; }
    done
    ! grep -F "All promises held" "$work/$report" >/dev/null || { echo "FAILED: $report says that all held" && bad=1; }
done
exit "$bad"
