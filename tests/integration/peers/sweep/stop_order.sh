#!/usr/bin/env bash
# Hosts stop in every distinct order and manner, and every subset of them returns in every order (README.md).
#
#   stop_order.sh BIN [--list] [--only PATTERN] [--sample N] [--seed N] [--jobs N]
set -uo pipefail

list_cells() {
    local orders=(abc bac bca) manner order back # b and c joined alike, so only the place of a matters
    for manner in {clean,killed}-{clean,killed}-{clean,killed}; do
        for order in "${orders[@]}"; do
            for back in a b c abc acb bac bca cab cba; do echo "$manner/$order/$back"; done
        done
    done
    for order in "${orders[@]}"; do echo "clean-hung-killed/$order/${order:0:2}"; done
    for back in ab ac bc; do echo {together/abc,pair/abc,pair/bca,pair/cab}/"$back"; done | tr ' ' '\n'
    for back in bcde acde abde abce abcd; do echo {together/abcde,five/abcde,five/daebc}/"$back"; done | tr ' ' '\n'
    for manner in clean-killed killed-clean killed-killed; do
        for order in "${orders[@]}" abcde adbce dabce deabc; do echo "$manner-up/$order/"{"${order:0:1}","${order:1:1}"}; done
    done | tr ' ' '\n'
    printf '%s\n' coded-{clean,killed}-{clean,killed}-{clean,killed}/bac/{acb,bac,cba} coded-together/abc/{ab,ac,bc} \
        coded-{clean-killed,killed-clean,killed-killed}-up/bac/{a,b}
}

# When all hosts have stopped, their disks are all that is left. So cells that stop alike start from copies of them.
share_setup() {
    awk -F/ '$1 ~ /-up$/ { print; next }
        { stop = $1 "/" $2; backs[stop] = backs[stop] (backs[stop] == "" ? "/" : ",") $3 }
        END { for (stop in backs) print stop backs[stop] }'
}

# shellcheck source=tests/integration/peers/sweep/rig.sh
. "$(dirname "$0")/rig.sh"

letters() { fold -w 1 <<<"$1" | xargs; }
IFS=/ read -r manner order backs <<<"$cell"
coded=${manner%%"${manner#coded-}"} manner=${manner#coded-}
read -ra stopping <<<"$(letters "$order")"
read -ra hosts <<<"$(fold -w 1 <<<"$order" | sort | xargs)"
IFS=- read -ra manners <<<"$manner"
last=${stopping[-1]}
staying=()
if [[ $manner = *-up ]]; then staying=("${stopping[@]:2}") stopping=("${stopping[@]:0:2}"); fi

# Its nodes stop answering while its master still votes, and the last host alone acknowledges writes.
hang() {
    local server
    read -r server <"/proc/${pid_of[$1]}/task/${pid_of[$1]}/children"
    nsenter -t "$server" -p -m pgrep -x catena-node | xargs nsenter -t "$server" -p -m kill -STOP
    await "$2" '[.chains[].members[].node / 100 | floor] | unique | length == 1'
    serves "$2"
    power_off "$1"
}

shut_down_together() {
    local host server
    for host in "$@"; do
        read -r server <"/proc/${pid_of[$host]}/task/${pid_of[$host]}/children"
        kill -TERM "$server"
    done
    for host in "$@"; do wait "${pid_of[$host]}" || complain "$host ended with status $?"; done
}

# Every chain gets so much data that its full resync takes about half a minute.
make_full_resyncs_slow() {
    head -c 4M /dev/urandom >"$work/large"
    s3 -T "$work/large" "http://$last:8333/data/large-[1-45]" || die "a PUT failed"
    at "$last" admin set repair-rate 1MiB >/dev/null || die "cannot set the repair rate"
}

# With 4+2 on three hosts, two of them have just enough fragments.
store_coded_objects() {
    head -c 2500K /dev/urandom >"$work/coded"
    s3 -T "$work/coded" "http://$last:8333/data/coded-[1-12]" || die "a PUT failed"
    at "$last" admin bucket-coding data 4+2 --after 0 --min-size 1MiB --wait >/dev/null || die "cannot code the objects"
    await "$last" '.coding.coded_bytes >= 12 * 2048000'
}

reads_coded_objects() {
    local file
    s3 "http://$1:8333/data/coded-[1-12]" -o "$work/read-#1" || return
    for file in "$work"/read-*; do cmp -s "$work/coded" "$file" || die "$1 returns wrong bytes for $file"; done
}

serves_all() {
    local host
    serves "$@"
    [ -z "$coded" ] || for host in "$@"; do until_true 10 "$host reads the coded objects" reads_coded_objects "$host"; done
}

# The last host serves between the stops for as long as it has a quorum, so the earlier ones become outdated. If hosts
# stay up, the chains that the second stop leaves with one replica are still being copied when a host returns.
stop_in_turn() {
    local i host masters=3
    for i in "${!stopping[@]}"; do
        host=${stopping[i]}
        case ${manners[i]:-clean} in
        killed) power_off "$host" ;;
        hung) hang "$host" "$last" ;;
        *) shut_down "$host" ;;
        esac
        ! compgen -G "$work/$host/*/master" >/dev/null || masters=$((masters - 1))
        [ "$masters" -ge 2 ] || continue
        if [ "$i" = 1 ] && [ "${#staying[@]}" != 0 ]; then
            await "$last" '[.chains[].members[].node / 100 | floor] | unique | length <= 3'
        else
            serves_all "$last"
        fi
    done
}

count_logged() { grep -c -- "$2" "$work/$1.log"; }
has_logged_more() { [ "$(count_logged "$1" "$2")" -gt "$3" ]; } # HOST PATTERN COUNT

# A host is back once it has started a node's process.
bring_back() {
    local starts
    starts=$(count_logged "$1" "event=process_started.*node")
    registered=$(count_logged "$1" "process=node.*event=ready")
    boot "$1"
    until_true 60 "$1 starts a node" has_logged_more "$1" "event=process_started.*node" "$starts"
    back_us=${EPOCHREALTIME/./}
}

# Writes "CHAIN REASON" to $work/full for each full resync since the last call.
take_full_resyncs() {
    local host
    for host in "${hosts[@]}"; do
        sed -nE "1,${seen_lines[$host]:-1}d; s/.*event=resync_started.* chain=([0-9]+) .*kind=full reason=(\w+).*/\1 \2/p" \
            "$work/$host.log"
        seen_lines[$host]=$(wc -l <"$work/$host.log")
    done >"$work/full"
}

# The sweep's promise for hosts that have a quorum and current data. It counts from when the last is back.
serves_at_once() {
    until_true 90 "$1 accepts writes" write_batch "$1" --max-time 10
    ms=$(((${EPOCHREALTIME/./} - back_us) / 1000))
    [ "$ms" -le 10000 ] || complain "the first put took $ms ms"
    serves_all "$@"
}

serves_without() { # ABSENT HOST...
    serves_at_once "${@:2}"
    names_cause "$2" "host $1\b|\b$1:7000"
}

# Only a chain that was down to one replica while the hosts were away has been copied. The new replica's key log begins
# with that copy (R65), so it may have to compare its records with those of a host that left earlier.
copied_nothing() {
    local chain reason
    take_full_resyncs
    while read -r chain reason; do
        { [ "$reason" = not_in_log ] && grep -q "^$chain " "$work/copied"; } || complain "a full resync of chain $chain: $reason"
    done <"$work/full"
}

# judge_return HOST_LETTERS
judge_return() {
    local i returning running absent registered words=serves ms=''
    read -ra returning <<<"$(letters "$1")"
    absent=$(tr -d "$1${staying[*]}" <<<"$order")
    running=("${returning[@]}" "${staying[@]}")
    take_full_resyncs
    cp "$work/full" "$work/copied"
    [[ $manner = *hung* || ${#hosts[@]} = 5 || ! -s $work/full ]] || complain "full resyncs during the stops: $(<"$work/full")"
    for i in "${!returning[@]}"; do
        bring_back "${returning[i]}"
        # The first two are judged as a pair, and the third finds a cluster that has gone on without it.
        [ "$i" != 1 ] || [ "${#1}" != 3 ] || serves_without "${returning[2]}" "${returning[@]:0:2}"
    done
    # Of five hosts, two are a quorum, and chains that are down to one replica cannot know that others will follow.
    if [ "${#hosts[@]}" = 5 ]; then
        until_true 60 "both nodes register" has_logged_more "${returning[-1]}" "process=node.*event=ready" $((registered + 1))
        take_full_resyncs
        cat "$work/full" >>"$work/copied"
    fi
    if [ "${#running[@]}" = 1 ]; then
        names_cause "$1" "quorum|no leader" "\b${absent:0:1}:7000" "\b${absent:1:1}:7000"
        words="names the hosts to start"
    elif [[ $manner = *hung* ]]; then
        names_cause "${returning[0]}" "chain.*down" "host $absent\b"
        bring_back "$absent"
        serves_at_once "${hosts[@]}"
        words="names the host to start"
    elif [ -z "$absent" ]; then
        serves_all "${running[@]}"
        settled a 6
    else
        serves_without "$absent" "${running[@]}"
    fi
    copied_nothing
    wrote_only_to_disks
    [ "$failures" != 0 ] || cell=$coded$manner/$order/$1 outcome "$words${ms:+ $ms ms}"
}

# The cell runs in a subshell, which takes its hosts with it and leaves the disks as it found them.
judge_return_on_copies() (
    local host disk returned=$1
    pid_of=()
    # shellcheck disable=SC2317 # a trap
    restore() {
        power_off "${!pid_of[@]}"
        for disk in "$work"/[a-e]/?; do erase "$disk" && cp -a "$work/stopped/${disk#"$work"/}/." "$disk"; done
        for host in "${hosts[@]}"; do mv "$work/$host.log" "$work/$host.$returned.log" && cp "$work/stopped/$host.log" "$work"; done
        cp "$work/stopped/batches" "$work"
    }
    trap restore EXIT
    say "$1 returns"
    judge_return "$1"
    exit "$failures"
)

declare -A seen_lines
form_cluster "${hosts[@]}"
[ -z "$coded" ] || store_coded_objects
[ "${#staying[@]}" -lt 3 ] || make_full_resyncs_slow
take_full_resyncs
case $manner in
together) shut_down_together "${stopping[@]}" ;;
pair) shut_down_together "${stopping[@]:0:2}" && shut_down "${stopping[2]}" ;;
*) stop_in_turn ;;
esac
[ "$failures" = 0 ] || die "the hosts did not stop as they should"

if [[ $backs != *,* ]]; then
    judge_return "$backs"
else
    mkdir "$work/stopped"
    cp -a "$work"/[a-e] "$work"/[a-e].log "$work/batches" "$work/stopped" || die "cannot copy the disks"
    failed=
    for back in ${backs//,/ }; do judge_return_on_copies "$back" || failed+=" $back"; done
    [ -z "$failed" ] || complain "the returns of$failed"
fi
