#!/usr/bin/env bash
# chaos.sh BIN held|broken ARGUMENT...: one run of catena-chaos and the verdict that it has to come to. The report goes with
# the output; disks and history stay only after the wrong verdict.
set -u
. "$(dirname "$0")/../lib/skip.sh"
bin=${1:?usage: chaos.sh BIN held|broken ARGUMENT...}
wanted=$([ "$2" = held ] && echo 0 || echo 1)
shift 2
[[ " $* " != *" --server "* ]] || unshare -rn true 2>/dev/null || no_namespaces
dir=$(mktemp -d "${TMPDIR:-/tmp}/chaos-test-XXXXXX")
"$bin/catena-chaos" run --dir "$dir/run" "$@" | tee "$dir/output"
status=${PIPESTATUS[0]}
skips_of_chaos "$dir/output"
[ "$status" -eq "$wanted" ] || { echo "exit status $status instead of $wanted; see $dir" && exit 1; }
bad=0
grep -q "<h1" "$dir/run/report.html" || { echo "report.html has no verdict" && bad=1; }
if [ "$wanted" -eq 0 ]; then
    # What was judged good is good again, from the file alone.
    "$bin/catena-chaos" check "$dir/run/history.jsonl" >"$dir/again" || { tail -n 5 "$dir/again" && bad=1; }
fi
rm -rf "$dir"
exit "$bad"
