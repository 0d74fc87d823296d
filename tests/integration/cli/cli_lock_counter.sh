#!/usr/bin/env bash
# 16 processes on two hosts raise a counter under `catena lock`, by get and put without conditions. Holders are paused and
# killed between the two, and a node dies. The bucket keeps versions, which have to read 0, 1, 2, ...
#
#   cli_lock_counter.sh BIN [unfenced]     unfenced: without tokens the count has to go wrong
# The hosts are network namespaces; without root: skipped (77).
set -uo pipefail
. "$(dirname "$0")/../../lib/namespaces.sh"
in_namespaces -n "$@"
. "$(dirname "$0")/../lib/daemons.sh"
. "$(dirname "$0")/../lib/commands.sh"
net=10.78.3 rounds=20
export catena unfenced=${2:-}
[ -z "$unfenced" ] || rounds=4

add_switch "$net.1"
new_host far "$net.2"
choose_addresses() { address_of[master-1]=$net.1:7000; }
node() { start_node "$1" --listen "$net.1:710$1"; }
found 1
for id in 1 2 3; do node "$id"; done
ok admin init --chains 4 --replicas 3
healthy
until_true 60 "the feature level is on" status_is '.features >= 5'
cd "$work" && touch raised refused faults
ok mb count
ok versioning count on
ok put - count/n <<<0

raise() { # FAULT HOLDER: the command under the lock
    local n
    n=$("$catena" cat count/n) || return
    [ "$1" = none ] || echo "$1" >>faults
    [ "$1" != killed ] || kill -KILL "$2" # and the put races with our end
    if [ "$1" = paused ]; then # until another has raised it: the worst moment
        kill -STOP "$2"
        while [ "$("$catena" cat count/n)" = "$n" ] && [ $SECONDS -lt 10 ]; do sleep 0.2; done
    fi
    "$catena" put -q ${unfenced:+--fence none} - count/n <<<$((n + 1))
    case $? in
    0) echo $((n + 1)) >>raised ;;
    12) echo "$1" >>refused ;;
    esac
    [ "$1" != paused ] || kill -CONT "$2"
}
export -f raise
raiser() { # NUMBER
    local round fault host=$(($1 % 2 ? ${network_of[far]} : $$))
    for round in $(seq $rounds); do
        case $((($1 + round) % 20)) in 5) fault=paused ;; 15) fault=killed ;; *) fault=none ;; esac
        (exec nsenter -t "$host" -n "$catena" lock --ttl 1500ms count/turn -- bash -c "raise $fault $BASHPID")
    done 2>>errors
}
raisers=()
for number in $(seq 16); do
    raiser "$number" &
    raisers+=($!)
done
has_raised() { [ "$(wc -l <raised)" -ge "$1" ]; }
until_true 200 "the counter rises" has_raised $((rounds * 4))
head=$("$catena" locate --json count/turn | jq '[.. | select(.role? == "head")][0].node')
kill_9 "node-$head"
until_true 200 "it rises without the head of the lock's chain" has_raised $((rounds * 8))
node "$head"
wait "${raisers[@]}"

for id in $("$catena" ls --versions --json count/n | jq -r '.items | reverse[].id'); do
    "$catena" get --version "$id" count/n -
done >values
puts=$(($(wc -l <values) - 1))
say "counter $(tail -n 1 values), $puts puts, $(wc -l <raised) acknowledged; $(grep -c paused faults) holders paused," \
    "$(grep -c killed faults) killed; $(wc -l <refused) late puts refused"
if [ -n "$unfenced" ]; then
    ! seq 0 $puts | cmp -s - values || complain "exact without tokens: the pauses prove nothing"
else
    seq 0 $puts | cmp -s - values || complain "the counter is not exact"
    sort values >values.sorted
    [ -z "$(sort raised | comm -23 - values.sorted)" ] || complain "an acknowledged put is missing"
    [ -s refused ] || complain "no late put was tried"
fi
all_alive
[ "$failures" -eq 0 ] && say "ok"
