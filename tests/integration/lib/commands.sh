# For tests of commands, after daemons.sh.

# small_cluster NODES CHAINS: one master, and a replica on each node.
small_cluster() {
    local id
    found 1
    for id in $(seq "$1"); do start_node "$id"; done
    "$catena" admin init --chains "$2" --replicas "$1" >/dev/null || die "init"
    healthy
    until_true 60 "the feature level is on" status_is '.features >= 5'
}
unset CATENA_FENCE "${!AWS_@}"

# ok ARGUMENT...: catena succeeds; what it printed is in $work/stdout.
ok() { "$catena" "$@" >"$work/stdout" 2>"$work/stderr" || complain "status $?: catena $*: $(head -c 300 "$work/stderr")"; }
# gives TEXT ARGUMENT...: and prints just that.
gives() {
    ok "${@:2}"
    [ "$(<"$work/stdout")" = "$1" ] || complain "catena ${*:2} gives \"$(head -c 300 "$work/stdout")\", not \"$1\""
}
# holds FILTER ARGUMENT...: and the filter of jq is true of its last JSON document.
holds() {
    ok --json "${@:2}"
    jq -se "last | $1" "$work/stdout" >/dev/null || complain "not $1: catena ${*:2}: $(tail -c 500 "$work/stdout")"
}
# shows FILE PATTERN: sooner or later.
shows() { until_true 60 "$1 has /$2/" grep -E -- "$2" "$1"; }
# ends STATUS PID: of a job in the background.
ends() {
    local status=0
    until_true 60 "the process of line ${BASH_LINENO[0]} ends" is_gone "$2"
    { wait "$2"; } 2>/dev/null || status=$?
    [ "$status" -eq "$1" ] || complain "line ${BASH_LINENO[0]}: status $status instead of $1"
}
