#!/usr/bin/env bash
# SIGHUP: a master and a node read their options again and write to a new log, and go on serving.
# Usage: reload.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"

for server in master node; do echo 'log-level = info' >"$work/$server.conf"; done
choose_addresses 1 1
export CATENA_MASTERS=${address_of[master-1]}
start_master 1 --bootstrap --masters "1=$CATENA_MASTERS" --config "$work/master.conf"
start_node 1 --config "$work/node.conf"
"$catena" admin init --chains 2 --replicas 1 >/dev/null || die "init"
healthy
"$catena" mb kept || die "no bucket"
"$catena" put "$work/master.conf" kept/a || die "no object"
kept=$(cat "$work/master.conf")

incarnation() { "$catena" status --json | jq '.nodes[0].incarnation'; }
began_as=$(incarnation)

has_line() { grep -qE -- "$2" "$work/$1.log"; }
for server in master node; do
    name=$server-1
    mv "$work/$name.log" "$work/$name.log.1"
    printf '%s\n' 'log-level = debug' 'connections = 512' >"$work/$server.conf"
    kill -HUP "${pid_of[$name]}"
    until_true 10 "$name writes to a new log" has_line "$name" 'event=reloaded level=debug'
    until_true 10 "$name says what waits" has_line "$name" 'event=restart_needed options=connections'

    echo 'log-level = nonsense' >"$work/$server.conf"
    kill -HUP "${pid_of[$name]}"
    until_true 10 "$name refuses bad options" has_line "$name" 'event=not_reloaded .*nonsense'
done

say "both are as they were"
all_alive
[ "$(incarnation)" = "$began_as" ] || complain "the node began again"
[ "$("$catena" get kept/a -)" = "$kept" ] || complain "the object is gone"
stop node-1
stop master-1
has_line node-1 'event=stopped' || complain "the worker's last line is not in the new log"
