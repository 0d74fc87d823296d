#!/usr/bin/env bash
# catena append, tail and watch.
#
#   cli_follow.sh BIN RACED     RACED: the test program catena_raced
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
. "$(dirname "$0")/../lib/commands.sh"
raced=$(realpath "$2")
small_cluster 1 2
cd "$work" && echo one >one && seq 300000 >long && printf 'a\n\nb' >ragged
ok mb logs

say "records"
printf 'content-type: text/plain\nmeta.md5chksum: stale\ntag.kind: log\n' >one.catena-meta
ok cp --sidecar one catena:logs/dir/a
holds '.offset == 4 and .length == 4' append one logs/dir/a
holds '.offset == 8' append long logs/dir/a
holds '.records == 0' append /dev/null logs/dir/a
refused 4 'cannot append' "$catena" append --if-none-match '*' one logs/dir/a
ok append --lines ragged logs/dir/a
{ cat one one long ragged && echo; } >whole
ok cp catena:logs/dir/a catena:logs/copy
ok cp --sidecar catena:logs/copy copy
cmp whole copy || complain "the records are not what was appended"
[ "$(<copy.catena-meta)" = "$(grep -v md5 one.catena-meta)" ] || complain "attributes after appends: $(<copy.catena-meta)"
ok append one logs/dir/small
holds '.files == 2' sync catena:logs/dir down
touch -d tomorrow down/*
holds '.files == 0' sync catena:logs/dir down
# A put would cost the object its identity, and whatever is appended meanwhile.
holds '.files == 0' sync down catena:logs/dir
echo two >down/small && touch -d tomorrow down/small
holds '.files == 1' sync down catena:logs/dir
gives two cat logs/dir/small
{ echo short && head -c 17M /dev/zero; } >endless
refused 1 'more than 16 MiB; its first 6 bytes were appended' "$catena" append --lines endless logs/endless
gives short cat logs/endless

say "metadata that was changed meanwhile is not set back"
ok cp --sidecar one catena:logs/raced
"$raced" append -q --lines one logs/raced || complain "append"
holds '.size == 8 and .meta_length == 0' stat logs/raced

say "lines of several writers stay whole and in their order"
writers=()
for writer in a b c; do
    sed "s/^/$writer /; 30000q" long | "$catena" append -q --lines - logs/shared &
    writers+=($!)
done
for pid in "${writers[@]}"; do ends 0 "$pid"; done
"$catena" cat logs/shared | awk '$2 != ++seen[$1] { exit 1 } END { if (NR != 90000) exit 1 }' || complain "lines are torn or lost"

say "tail, beside tail(1)"
ok put ragged logs/ragged
for option in -n0 -n2 -n99999 -n+3 -c3 -c+9; do
    tail $option whole >whole.end
    tail $option ragged >ragged.end
    "$catena" tail $option logs/dir/a | cmp - whole.end || complain "tail $option"
    "$catena" tail $option logs/ragged | cmp - ragged.end || complain "tail $option without a last newline"
done
refused 3 'no such key' "$catena" tail logs/live
"$catena" tail -f -s 50ms logs/live >followed 2>remarks &
follower=$!
shows remarks 'does not exist'
ok put - logs/live <<<put && shows followed put
mkfifo pipe
"$catena" append -q --lines pipe logs/live &
{ echo first && shows followed first && echo second && shows followed second; } >pipe
ends 0 $!
kill -STOP $follower
ok rm logs/live
ok append - logs/live <<<'another one, and longer'
kill -CONT $follower
shows followed longer
ok rm logs/live && shows remarks deleted
[ "$(<followed)" = $'put\nfirst\nsecond\nanother one, and longer' ] || complain "followed: $(<followed)"
kill $follower
[ "$(timeout 60 "$catena" tail -f logs/ragged | head -n 1; echo "${PIPESTATUS[0]}")" != $'a\n124' ] || complain "tail outlives its reader"

say "watch"
watch=(watch --state position logs/in/)
gives '' "${watch[@]}" --once
ok put one logs/in/a
ok put one logs/outside
"$catena" "${watch[@]}" --json >changes &
watcher=$!
ok append one logs/in/a && shows changes appended
refused 11 'in use' "$catena" "${watch[@]}"
kill -KILL $watcher
ends 137 $watcher
ok rm logs/in/a
"$catena" "${watch[@]}" --once >/dev/full 2>/dev/null && complain "a full disk is no failure"
"$catena" "${watch[@]}" --once --json >>changes || complain "watch --once"
told=$(awk '!seen[$0]++' changes | jq -j '"\(.change) \(.key) \(.size), "')
[ "$told" = 'put in/a 4, appended in/a 8, deleted in/a 0, ' ] || complain "told: $told"
gives '' "${watch[@]}" --once
refused 2 'something else' "$catena" watch --state position logs
refused 2 'no position' "$catena" watch --state whole logs
ok watch --history off logs
refused 13 'remove it' "$catena" "${watch[@]}"
gives 'logs: history is off' watch --history show logs
all_alive
[ "$failures" -eq 0 ] && say "ok"
