#!/usr/bin/env bash
# up_down_waits.sh BIN: `catena up` and `catena down` do not stop waiting early.
set -u
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
export HOME=$work

up() {
    "$catena" up --dir "$1" --masters 1 --nodes 1 --chains 4 --no-gateway >"$work/up" || die "no cluster"
    eval "$(grep '^export ' "$work/up")"
}

say "a new cluster has its feature level when up returns"
for i in 1 2 3 4 5 6 7 8; do
    up "$work/$i"
    "$catena" mb -q --object-lock kept || complain "cluster $i refuses object lock"
    "$catena" down -q --dir "$work/$i"
done

say "a signal to down does not make it kill a process that is slow to stop"
has_sigterm_pending() { (("0x$(awk '/^ShdPnd/ { print $2 }' "/proc/$1/status")" & 1 << 14)); }
is_waiting() { ! has_sigterm_pending "$1" && ! grep -E '^State:.[RD]' "/proc/$1/status"; }
up "$work/1"
supervisor=$(sed -E 's/.* supervisor=([0-9]+).*/\1/' "$work/1/node-1/ready")
kill -STOP "$supervisor"
"$catena" down --dir "$work/1" >"$work/down" &
down=$!
until_true 30 "the node is asked to stop" has_sigterm_pending "$supervisor"
until_true 30 "down waits" is_waiting "$down"
kill -TERM "$down"
until_true 30 "down has handled the signal" is_waiting "$down"
kill -CONT "$supervisor"
wait "$down" || complain "down failed"
! grep killed "$work/down" || complain "down killed a process"
