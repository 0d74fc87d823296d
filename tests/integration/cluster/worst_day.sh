#!/usr/bin/env bash
# Host b is away, and then host a is lost. Each chain is restarted from its best replica, and host a returns with one
# damaged and one intact copy. Clients write all the time: copying back restores what was lost, and undoes nothing (D249).
#
#   worst_day.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
# shellcheck source=tests/integration/lib/restarts.sh
. "$(dirname "$0")/../lib/restarts.sh"

put() { echo "$2" | "$catena" put -q - "$1" || die "put $1"; }
has() { same "$1" "$("$catena" cat "$1" 2>/dev/null)" "$2"; }
start_on() { for id in "${@:2}"; do start_node "$id" --host "$1"; done; }
time_of() { "$catena" stat --json "$1" | jq -e .mtime_ms; }
can_restart() { "$catena" admin chain-restart-from all best --dry-run --json | jq -e "(.chains | length) == $1 and (.losses | length) == $2"; }

found 1
start_on a 1 2
start_on b 3 4
until_true 20 "four nodes are there" status_is '[.nodes[] | select(.state == "alive")] | length == 4'
must "$catena" admin init --chains 4 --replicas 2
healthy
refused 2 'nothing was done' "$catena" admin chain-restart-from all best
refused 3 'no node 999' "$catena" admin chain-restart-from all 999 --yes
refused 2 'suffix takes' "$catena" admin recover --suffix=/A_
must "$catena" admin set rebalance off
on_three=$(status_is '[.chains[].members[] | select(.node == 3)] | length')
for bucket in data history; do must "$catena" mb "$bucket"; done
must "$catena" versioning history on
mkdir "$work/old" "$work/data"
for i in $(seq 40); do echo "old $i" >"$work/old/$i" && echo "lost $i" >"$work/data/$i"; done
must "$catena" cp -r "$work/old" catena:data/old
for key in data/{replaced,early,late,deleted-late} history/deleted-early; do put "$key" before; done
put history/removed before
must "$catena" rm history/removed

say "host b misses some writes"
kill_9 node-3
kill_9 node-4
until_true 60 "that host a has both replicas" status_is 'all(.chains[]; [.members[] | select(.role != "joiner").node] | sort == [1, 2])'
must "$catena" cp -r "$work/data" catena:data/lost
for key in data/{replaced,early,late,deleted-late,new-early,new-late} history/{deleted-early,deleted-late,removed}; do
    put "$key" lost
done
written=$(time_of data/replaced) || die "stat"
head -c 2500000 /dev/urandom >"$work/data/large"
must "$catena" put "$work/data/large" history/large
put history/large last
for i in $(seq 20); do put history/many "$i"; done
kill_9 node-1
kill_9 node-2

say "no chain is restarted empty"
start_on b 3
until_true 60 "that node 3 shows its replicas" can_restart 4 "$on_three"
refused 2 'add --yes' "$catena" admin chain-restart-from all best
refused 2 'node id is missing.*best' "$catena" admin chain-restart-from all --yes
refused 3 "$on_three chain.s. were restarted, and $((4 - on_three)) stay down" "$catena" admin chain-restart-from all best --yes
start_on b 4
until_true 60 "that node 4 shows its replicas" can_restart $((4 - on_three)) $((4 - on_three))
must "$catena" admin chain-restart-from all best --yes
must "$catena" cp -r catena:data/old "$work/restarted"
diff -r "$work/old" "$work/restarted" || complain "what the restarted chains have"
for key in data/{early,new-early}; do put "$key" newer; done
must "$catena" rm history/deleted-early

say "one run recovers from a damaged and an intact copy, and marks the newer writes"
start_on a 1 2
until_true 60 "that the copies are counted" copies_are '([.[].node] | unique) == [1, 2] and all(.state == "set-aside")'
flip_large data "$(folders)/store/values"
must "$catena" admin recover --dry-run --json
same "the original time" "$(jq '.objects[] | select(.key == "replaced").mtime_ms' "$work/stdout")" "$written"
same "newer writes" "$(jq .newer_writes "$work/stdout")" 3
"$catena" admin recover >"$work/stdout" 2>"$work/stderr" || complain "recover: $(cat "$work/stderr")"
! grep -E 'corrupt|--force' "$work/stderr" || complain "recover speaks of damage that cost nothing"
same "the marked keys" "$(awk '/written 2.*newer write/ { print $1 }' "$work/stdout" | sort | xargs)" \
    "data-recovered/early data-recovered/new-early history-recovered/deleted-early"
same "the time of the recovered version" "$(time_of data-recovered/replaced)" "$written"
same "the order of many versions" "$("$catena" ls --versions history-recovered/many | awk '{ print $1 }' |
    xargs -I ID "$catena" get -q --version ID history-recovered/many - | xargs)" "$(seq 20 -1 1 | xargs)"
must "$catena" admin discard all --yes

say "copying back keeps what was written before and after the recovery"
for key in data/{late,new-late} history/deleted-late; do put "$key" newer; done
must "$catena" rm data/deleted-late history/deleted-late
for key in old/1 by-hand; do put "data-recovered/$key" "by hand"; done
refused 2 'old is a local path' "$catena" cp -r --recovered "$work/old" catena:data/
refused 2 'needs -r' "$catena" cp --recovered catena:data-recovered/early catena:data/early
must "$catena" cp -r --recovered --dry-run catena:data-recovered/ catena:data/
has data/replaced before
for _ in first again; do
    "$catena" cp -r --recovered catena:data-recovered/ catena:data/ 2>"$work/stderr" || complain "cp: $(cat "$work/stderr")"
    same "the keys that are named" "$(sed -n 's/.*skipped data\/\(.*\):.*/\1/p' "$work/stderr" | sort | xargs)" \
        "deleted-late early late new-early new-late old/1"
done
must "$catena" cp -r --recovered catena:history-recovered/ catena:history/
for key in data/{early,late,new-early,new-late}; do has "$key" newer; done
for key in data/deleted-late history/{deleted-early,deleted-late}; do has "$key" ""; done
for key in data/replaced history/removed; do has "$key" lost; done
has data/old/1 "old 1"
has data/by-hand "by hand"
has history/many 20
has history/large last # the intact copy has put the older version on top
must "$catena" cp -r catena:data/lost "$work/back"
diff -r -x large "$work/data" "$work/back" || complain "what was copied back"
all_alive
