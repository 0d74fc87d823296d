# shellcheck shell=bash
# What the tests of salvage share. The target is $work/out, and $work/in has what it should get.
# shellcheck source=tests/integration/coding/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../coding/lib.sh"

# salvage STATUS ARGUMENT...: its report is in $work/report.
salvage() {
    local status=0
    timeout 200 "$catena" salvage --json --to "$work/out" "${@:2}" >"$work/report" 2>"$work/stderr" || status=$?
    [ "$status" -eq "$1" ] || die "status $status instead of $1: salvage ${*:2}: $(head -c 2000 "$work/stderr" "$work/report")"
    [ ! -e "$work/out/.catena-salvage" ] || complain "the work directory is left behind"
}
reported() { jq -e "$1" "$work/report" >/dev/null || complain "the report fails $1: $(head -c 2000 "$work/report")"; }
came_out() { diff -r --no-dereference "$work/in" "$work/out" >&2 || complain "the files differ $1"; }
no_wrong_file() { # WHEN. An object is nested only once a key below it has come out.
    local path wanted
    while IFS= read -r path; do
        [ -n "$path" ] || continue
        wanted=$work/in/$path
        [ ! -d "$wanted" ] || wanted+=/.catena-object
        cmp "$wanted" "$work/out/$path" >&2 || complain "$path is wrong $1"
    done <<<"$(find "$work/out" -type f -printf '%P\n')"
}

# Names, sizes, times and bytes of everything in these directories.
fingerprint() {
    find "$@" -printf '%p %y %s %T@ %C@\n' | sort
    find "$@" -type f -size -8M -exec cksum {} + | sort
}

kill_all() {
    local name
    for name in "${!pid_of[@]}"; do kill -STOP "${pid_of[$name]}"; done # so that nobody fails over
    for name in "${!pid_of[@]}"; do kill_9 "$name"; done
}
