# shellcheck shell=bash disable=SC2154 # $catena and $work come from daemons.sh
# After daemons.sh. local_cluster OPTION...: one master, one node and a gateway by `catena up`, with their addresses and an
# access key in the environment. They end with the test.
local_cluster() {
    trap 'status=$?; "$catena" down --dir "$work/cluster" >/dev/null 2>&1; (exit "$status"); finish' EXIT
    export HOME="$work/home"
    unset XDG_CONFIG_HOME XDG_CACHE_HOME XDG_STATE_HOME CATENA_CERTIFICATE
    mkdir "$HOME"
    "$catena" up --dir "$work/cluster" --masters 1 --nodes 1 --chains 2 "$@" >"$work/up.log" 2>&1 || die "$(cat "$work/up.log")"
    eval "$(grep '^export ' "$work/up.log")"
    until_true 60 "the feature level is on" status_is '.features >= 5'
}
