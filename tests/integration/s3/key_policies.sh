#!/usr/bin/env bash
# Policies, expiry, last use and the admin right of access keys: the feature level, the command line, a gateway of an
# older release, a restore of the masters, and (key_policies.py) every operation.
#
#   key_policies.sh BIN OLD     OLD: a release below feature level 9, or the directory of its programs
set -uo pipefail
old_bin=$2
[ -d "$old_bin" ] || old_bin=$("$(dirname "$0")/../../lib/released" "$2" catena catena-gateway) || exit
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

key() { "$catena" admin key "$@" >"$work/out" 2>&1 || die "admin key $*: $(cat "$work/out")"; }
create() { key create "$@" --secret-stdin --grant data:owner <<<"secret-of-$1"; }
key_is() { "$catena" admin key list --json | jq -e --arg id "$1" ".access_keys[] | select(.access_key == \$id) | $2"; }
declare -A url_of
start_gateway() { # NAME BIN
    "$2/catena-gateway" --listen 127.0.0.1:0 --admin-listen= --workers 4 --ready-fd 3 3>"$work/$1.ready" 2>"$work/$1.log" &
    pid_of[$1]=$!
    until_true 30 "gateway $1 is ready" grep -q '^ready' "$work/$1.ready"
    url_of[$1]=http://$(sed -n 's/.*address=\([^ ]*\) .*/\1/p' "$work/$1.ready")
}
answers() { # GATEWAY KEY OBJECT TEXT [SECRET]
    [[ $(curl -s --max-time 20 --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 -u "$2:${5:-secret-of-$2}" \
        -H x-amz-content-sha256:UNSIGNED-PAYLOAD "${url_of[$1]}/data/$3") == *"$4"* ]]
}
expect() { until_true 30 "the $1 gateway answers $4 to $2 for $3" answers "$@"; }
policy=$work/policy.json
echo '{"Statement": {"Effect": "Deny", "Action": "s3:*", "Resource": "arn:aws:s3:::data/closed"}}' >"$policy"

choose_addresses 1 1
export CATENA_MASTERS=${address_of[master-1]}
start_master 1 --bootstrap --masters "1=$CATENA_MASTERS" --features-max 8
start_node 1
until_true 30 "init" "$catena" admin init --chains 1 --replicas 1
until_true 30 "a bucket" "$catena" mb data
for object in open closed; do "$catena" put -q - "data/$object" <<<content || die "put"; done
for id in FENCED ENDING ROOT IDLE; do create "$id"; done
start_gateway old "$old_bin"
start_gateway new "$bin"

say "level 8"
for option in --policy="$policy" --expires=1d --admin=on; do
    refused 1 'feature level 9' "$catena" admin key create LATER "$option"
done
echo '{"Statement": {"Effect": "Allow", "Action": "ec2:*", "Resource": "*"}}' >"$work/foreign.json"
refused 1 'feature level 10' "$catena" admin key create LATER --policy "$work/foreign.json"
for id in FENCED ENDING ROOT; do expect old "$id" closed content; done
expect new ROOT closed content
kill_9 master-1
start_master 1 --features-settle 100ms
until_true 60 "level 9" "$catena" admin key set ROOT --admin on

say "bad input"
head -c 30000 /dev/zero | tr '\0' ' ' | cat "$policy" - >"$work/long.json"
refused 2 'more than 20 KiB' "$catena" admin key set IDLE --policy "$work/long.json"
refused 2 'not valid JSON' "$catena" admin key set IDLE --policy /dev/null
refused 2 'No such file' "$catena" admin key set IDLE --policy "$work/missing"
refused 2 'has passed' "$catena" admin key set IDLE --expires 1970-01-01
refused 2 'a duration' "$catena" admin key set IDLE --expires 0
refused 2 'with a unit' "$catena" admin key set IDLE --expires 90
refused 2 'on or off' "$catena" admin key set IDLE --admin yes
refused 2 'is missing' "$catena" admin key set IDLE
refused 2 'admin key set' "$catena" admin key rotate IDLE --expires 1d
refused 3 'no such access key' "$catena" admin key set NOBODY --admin on
refused 3 'has no policy' "$catena" admin key policy IDLE
refused 3 'no such access key' "$catena" admin key explain NOBODY GetObject data/open
refused 2 'no operation' "$catena" admin key explain IDLE Fly data/open
refused 2 'key of an object' "$catena" admin key explain IDLE GetObject data

say "notes and warnings"
said() { grep -q "$1" "$work/out" || complain "\"$1\" is missing from: $(cat "$work/out")"; }
sed s/Deny/Allow/ "$policy" >"$work/allow.json"
create WIDE --policy "$work/allow.json" --expires 2098-01-01
said 'expires at 2098-01-01T00:00:00Z'
said 'does not narrow the grant data:owner'
key set WIDE --expires never --grant data:none,other:read
[ "$(cat "$work/out")" = "WIDE: changed" ] || complain "a needless warning: $(cat "$work/out")"
key grant WIDE 'da*:read'
said 'does not narrow'
key set WIDE --expires now
key set WIDE --expires 1d
said 'Rotate the key'
for resource in s3://data/open arn:aws:s3:::data/open; do key explain WIDE GetObject "$resource"; done

say "the older gateway loses the keys that it would not restrict"
create LATER --policy "$policy"
key set FENCED --policy - <"$policy"
key set ENDING --expires 2099-01-01
"$old_bin/catena" admin key grant FENCED other:read >/dev/null || complain "the older command cannot change a grant"
"$old_bin/catena" admin key list | grep FENCED >/dev/null || complain "the older command does not list the key"
check_gateways() {
    expect old ROOT open content
    for id in ENDING FENCED LATER; do
        expect old "$id" open InvalidAccessKeyId
        expect new "$id" open content
    done
    expect new FENCED closed AccessDenied
}
expect new IDLE open SignatureDoesNotMatch wrong-secret
check_gateways
until_true 30 "the use is recorded" key_is LATER '.last_used_ms >= .created_ms'
key_is IDLE '.last_used_ms == 0 and (.is_admin | not)' >/dev/null || complain "a wrong signature counts as a use"

say "restore"
stop new # so that no report of a use is under way
"$catena" admin backup -q "$work/backup" || die "backup"
"$catena" admin backup-show "$work/backup" >"$work/out"
for text in 'ENDING .* expires=2099' 'FENCED .* policy' 'ROOT .* admin'; do said "$text"; done
before=$("$catena" admin key list)
[[ $before == *expires=2099-01-01T00:00:00Z*' policy last-used='*'ROOT  data:owner admin'* ]] || complain "listed: $before"
kill_9 master-1
start master-1 "$work/restored" "$bin/catena-master" --id 1 --dir "$work/restored" --listen "$CATENA_MASTERS" \
    --restore "$work/backup"
until_true 60 "the restore" "$catena" admin restore-confirm --yes
[ "$("$catena" admin key list)" = "$before" ] || complain "the restore changed the keys"
"$catena" admin key policy FENCED | cmp - "$policy" || complain "the restore changed the policy"
rm "$work/new.ready"
start_gateway new "$bin"
check_gateways

say "without restrictions the older gateway gets the keys back"
key set FENCED --policy none
key set ENDING --expires never
for id in FENCED ENDING; do expect old "$id" closed content; done

"$catena" rm -q data/open data/closed || die "rm"
"$catena" rb -q data || die "rb"
"$here/key_policies.py" "$catena" "${url_of[new]}" || complain "key_policies.py"
all_alive
say "done"
