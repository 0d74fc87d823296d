#!/usr/bin/env bash
# Under any limit of threads a program works, or says that it has too few: it neither crashes nor hangs.
#
#   few_threads.sh BIN FEW_THREADS_MODULE
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
module=$2

has_ended_or() { ! kill -0 "$1" 2>/dev/null || "${@:2}"; }
has_said() { grep -q -- "$1" "$work/said"; }

# sweep NAME WORDS_WHEN_UP COMMAND...: with more and more threads, until it works.
sweep() {
    local name=$1 words=$2 most status pid
    shift 2
    for ((most = 1; most < 1000; most += 1 + most / 64)); do
        : >"$work/said"
        THREADS_MOST=$most LD_PRELOAD=$module "$@" >>"$work/said" 2>&1 </dev/null &
        pid=$!
        until_true 20 "$name with $most threads works or ends" has_ended_or "$pid" has_said "$words"
        if has_said "$words"; then
            say "$name works with $most threads"
            return
        fi
        wait "$pid"
        status=$?
        [ "$status" -eq 1 ] && has_said 'threads.*TasksMax' ||
            die "$name with $most threads: status $status: $(tail -n 2 "$work/said")"
    done
    die "$name never works"
}

export CATENA_MASTERS=127.0.0.1:$(free_port)
sweep master event=listening "$bin/catena-master" --id 1 --dir "$work/master" --listen "$CATENA_MASTERS" \
    --cluster "$cluster_uuid" --bootstrap --masters "1=$CATENA_MASTERS"
sweep node event=ready "$bin/catena-node" --id 1 --dir "$work/node" --cluster "$cluster_uuid" --masters "$CATENA_MASTERS"
"$catena" admin init --chains 2 --replicas 1 >/dev/null || die "init"
healthy
"$catena" mb photos >/dev/null || die "mb"
sweep catena photos "$catena" ls
sweep gateway event=ready "$bin/catena-gateway" --listen 127.0.0.1:0 --admin-listen 127.0.0.1:0 --workers 2
echo kept | "$catena" put photos/one - >/dev/null && [ "$("$catena" get photos/one -)" = kept ] ||
    complain "master and node do not work with the threads that they asked for"
