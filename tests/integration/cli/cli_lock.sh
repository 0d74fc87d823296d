#!/usr/bin/env bash
# catena lock: statuses, signals, what becomes of the command, and the token in every command that updates.
#
#   cli_lock.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
. "$(dirname "$0")/../lib/commands.sh"
small_cluster 1 2
cd "$work" && mkdir tree && echo new >file && echo a >tree/a && head -c 5M /dev/zero >large
ok mb jobs
ok mb other

say "statuses"
refused 2 'write --' "$catena" lock jobs/a ls -q
refused 2 'needs a command' "$catena" lock --ttl 5 jobs/a --
refused 2 '100ms' "$catena" lock --ttl 1ms jobs/a -- true
refused 3 'bucket' "$catena" lock nowhere/a -- true
refused 127 'cannot run' "$catena" lock jobs/a -- ./missing
refused 42 'mine' "$catena" lock jobs/a -- sh -c 'echo mine >&2; exit 42'
gives new lock jobs/a -- cat <file
gives both lock -s jobs/a -- "$catena" lock -sn jobs/a -- echo both
ok lock --ephemeral jobs/alive -- "$catena" put file jobs/alive
refused 3 'no such key' "$catena" stat jobs/alive

say "waiters and signals"
waiters() { "$catena" lock --json jobs/a | jq -e "[.waiters[].note] == $1"; }
"$catena" lock --ttl 1m --note first jobs/a -- sh -c 'trap "kill \$!; exit 7" USR1; sleep 100 & echo runs; wait' >first &
first=$!
shows first runs
refused 11 first "$catena" lock -n jobs/a -- true
refused 75 first "$catena" lock -w 50ms --conflict-exit-code 75 jobs/a -- true
"$catena" lock --note second jobs/a -- touch ran 2>/dev/null &
second=$!
until_true 60 "one waits" waiters '["second"]'
"$catena" lock --note third jobs/a -- sh -c 'kill -TERM $$' &
third=$!
until_true 60 "two wait" waiters '["second", "third"]'
ok lock jobs/a
shown=$(sed -E 's/token [0-9.]+$/token T/; /^waits/s/  ttl .*//' "$work/stdout")
[ "$shown" = $'holds  exclusive  first  ttl 60 s  token T\nwaits  exclusive  second\nwaits  exclusive  third' ] ||
    complain "the claims are shown as: $shown"
# A shell ends its script at Ctrl-C only if the child has died of the signal. $? does not tell that from status 130.
python3 - "$catena" <<'END' || complain "a waiter does not die of Ctrl-C"
import signal, subprocess, sys, time
signal.signal(signal.SIGINT, signal.SIG_DFL)
with subprocess.Popen([sys.argv[1], "lock", "--note", "fourth", "-w", "60", "jobs/a", "--", "touch", "ran"]) as waiter:
    while waiter.poll() is None and b"fourth" not in subprocess.check_output([sys.argv[1], "lock", "jobs/a"]):
        time.sleep(0.02)
    waiter.send_signal(signal.SIGINT)
    assert waiter.wait() == -signal.SIGINT
END
kill -TERM $second
ends 130 $second
kill -USR1 $first
ends 7 $first
ends 143 $third
[ ! -e ran ] || complain "a waiter that gave up ran its command"
gives free lock jobs/a
"$catena" lock jobs/a -- sh -c 'sleep 100 & echo $!; wait' >child &
first=$!
shows child .
kill -TERM $first
ends 143 $first
is_gone "$(<child)" || complain "the child of a command that was ended goes on without the lock"

say "all that the command has started ends when catena is killed, or has lost the lock"
stubborn='trap "" TERM; (setsid sleep 100 & echo $! $$); exec sleep 100'
"$catena" lock --ttl 4 jobs/killed -- sh -c "$stubborn" >killed &
killed=$!
"$catena" lock --ttl 4 jobs/paused -- sh -c "$stubborn" >paused 2>lost &
paused=$!
shows killed . && shows paused .
kill -STOP $paused
kill -KILL $killed
ends 137 $killed
ok lock -w 60 jobs/paused -- true
kill -CONT $paused
ends 12 $paused
for pid in $(cat killed paused); do until_true 30 "a process of the command ends" is_gone "$pid"; done

say "a token that is out of date changes nothing"
ok versioning jobs on
ok cp -r tree catena:jobs/dir
ok put file jobs/dir/b
ok put file other/b
id=$("$catena" stat --json jobs/dir/a | jq -r .id)
stale=$("$catena" lock 'jobs/a b,@:c' -- "$catena" lock other/inner -- printenv CATENA_FENCE)
before=$("$catena" ls -r --versions jobs)
while read -r -a command; do
    CATENA_FENCE=$stale refused 12 'lock' "$catena" "${command[@]}"
done <<COMMANDS
put file jobs/new
put large jobs/new
append file other/log
cp -r tree catena:jobs/new
cp catena:jobs/dir/a catena:jobs/new
mv file catena:jobs/new
mv catena:jobs/dir/a moved
sync --delete tree catena:jobs/dir
restore jobs/dir/a $id
rm jobs/dir/a
rm -r jobs/dir/a
rm --versions jobs/dir/a
rb -f jobs
mirror --once --to-masters $CATENA_MASTERS other jobs
COMMANDS
refused 12 'cannot move' "$catena" mv --fence "${stale%,*}" catena:jobs/dir/a catena:other/a
gives "$before" ls -r --versions jobs
refused 2 'does not cover this write' "$catena" put --fence "${stale%,*}" file other/a
refused 2 'not a token' "$catena" put --fence '' file jobs/a
CATENA_FENCE=$stale ok put --fence none file jobs/a
CATENA_FENCE=$stale ok lock jobs/a -- "$catena" cp -r tree catena:jobs/new
stale=$("$catena" lock --key-only jobs/one -- printenv CATENA_FENCE)
CATENA_FENCE=$stale refused 12 'lock' "$catena" put file jobs/one
CATENA_FENCE=$stale ok put file jobs/two
all_alive
[ "$failures" -eq 0 ] && say "ok"
