#!/usr/bin/env bash
# The masters are restored twice from a backup that has a lifecycle rule, a public bucket, a policy, an access key and
# a number of replicas, all of which were changed after it. None of them comes back by itself, and no put is lost.
#
#   restore_pauses.sh BIN [OLD]     OLD: the programs of an earlier release, for all but the restored master
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
new=$bin
bin=${2:-$bin}
found 1
for id in 1 2 3; do start_node "$id"; done
admin() { "$catena" admin "$@" >"$work/out" 2>&1 || die "admin $*: $(cat "$work/out")"; }
admin init --chains 2 --replicas 1
healthy
for bucket in data shop; do "$catena" mb -q "$bucket" || die "mb $bucket"; done
for key in KEPT GONE; do echo "secret-of-$key" | admin key create "$key" --secret-stdin --grant '*:owner'; done

"$bin/catena-gateway" --listen 127.0.0.1:0 --admin-listen 127.0.0.1:0 --lifecycle-interval 200ms --ready-fd 3 \
    3>"$work/gateway.ready" 2>"$work/gateway.log" &
pid_of[gateway]=$!
until_true 30 "the gateway is ready" grep -q '^ready' "$work/gateway.ready"
url=http://$(sed -n 's/.*address=\([^ ]*\) .*/\1/p' "$work/gateway.ready")
metrics=http://$(sed -n 's/.*admin=\([^ ]*\).*/\1/p' "$work/gateway.ready")/metrics

# answers STATUS KEY PATH CURL-OPTION...; the key "-" is anonymous.
answers() {
    local wanted=$1 key=$2 path=$3 sign=()
    shift 3
    [ "$key" = - ] ||
        sign=(--aws-sigv4 aws:amz:us-east-1:s3 -u "$key:secret-of-$key" -H x-amz-content-sha256:UNSIGNED-PAYLOAD)
    [ "$(curl -s -o "$work/body" -w '%{http_code}' --max-time 20 --noproxy '*' "${sign[@]}" "$@" "$url/$path")" = "$wanted" ]
}
expect() { until_true 20 "$3 answers $1 to $2" answers "$@"; }
configure() { # STATUS PATH DOCUMENT
    expect "$1" KEPT "$2" -X PUT -H 'Content-Type: application/xml' --data-binary "$3" \
        -H "Content-MD5: $(printf %s "$3" | openssl md5 -binary | base64)"
}
passes() { curl -s --noproxy '*' "$metrics" | sed -n 's/^catena_gateway_lifecycle_passes_total //p'; }
has_passes() { [ "$(passes)" -ge "$1" ]; }
whole_pass() { until_true 30 "a whole lifecycle pass" has_passes $(($(passes) + 2)); }
put() { echo "value of $1" | "$catena" put -q --timeout 20 - "$1" || complain "put $1"; }
has() { [ "$("$catena" cat --timeout 20 "$1")" = "value of $1" ] || complain "$1 is lost"; }
shows() { grep -q -- "$1" "$work/out" || complain "\"$1\" is not in: $(cat "$work/out")"; }

configure 200 'data?lifecycle=' '<LifecycleConfiguration><Rule><ID>once</ID><Status>Enabled</Status>
<Filter><Prefix></Prefix></Filter><Expiration><Date>2020-01-01T00:00:00Z</Date></Expiration></Rule></LifecycleConfiguration>'
configure 204 'shop?policy=' '{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*",
"Action":"s3:GetObject","Resource":"arn:aws:s3:::shop/*"}]}'
admin bucket-public data on
admin backup "$work/backup"

expect 204 KEPT 'data?lifecycle=' -X DELETE
expect 204 KEPT 'shop?policy=' -X DELETE
admin bucket-public data off
admin key revoke GONE
expect 403 GONE data
admin set replicas 3
admin set write-floor 2
has_three() { status_is 'all(.chains[]; .replicas == 3 and (.members | length) == 3)'; }
until_true 60 "three replicas" has_three
whole_pass
put data/new
put shop/new

restore() {
    kill_9 master-1
    start master-1 "$work/restored-$1" "$new/catena-master" --id 1 --dir "$work/restored-$1" \
        --listen "${address_of[master-1]}" --restore "$work/backup"
    until_true 60 "status tells of the pause" status_is '.alarms | test("access keys.*2 buckets.*restore-confirm")'
}

say "first restore"
restore 1
for i in 1 2 3; do put "data/first-$i"; done
whole_pass
has data/new
has_three >/dev/null || complain "the backup's number of replicas is back"
grep -q 'event=restored .*write_floor=2' "$work/master-1.log" || complain "the backup's write floor is back"
grep -q 'restore_paused bucket=data kind=lifecycle' "$work/master-1.log" || complain "the log does not name the rule"

say "second restore"
restore 2
for i in 1 2 3; do put "data/second-$i"; done
for i in 1 2 3; do has "data/first-$i" && has "data/second-$i"; done
answers 200 GONE data/new && complain "the revoked key is valid again"

say "review"
admin restore-confirm
for text in 'lifecycle data' '<ID>once</ID>' 'public data' 'policy shop' '"s3:GetObject"' GONE 'Nothing was changed'; do
    shows "$text"
done
shows restore-discard
admin restore-confirm keys
shows 'To confirm, repeat this command with --yes'
refused 2 'is not one of' "$catena" admin restore-confirm data --yes
refused 2 'key revoke' "$catena" admin restore-discard keys --yes
admin key revoke GONE
admin restore-confirm keys --yes
expect 404 KEPT 'data?lifecycle='
until_true 20 "the gateway has the keys" grep -q 'keys_changed version=[0-9]\{13,\} keys=1' "$work/gateway.log"
expect 403 GONE data/new
expect 403 KEPT shop/new
expect 403 - shop/new
expect 403 - data/new
expect 200 KEPT 'shop?policy='
grep -q PausedByRestore "$work/body" || complain "the owner does not see the stand-in"
expect 403 KEPT 'shop?policyStatus=' # the stand-in is a valid policy: an unparsable one would not deny this
admin bucket-public data off         # overrules the paused setting
admin restore-confirm --json
[ "$(jq -c '[.paused[].kind]' "$work/out")" = '["lifecycle","policy"]' ] || complain "paused: $(cat "$work/out")"
admin restore-discard lifecycle data --yes
shows 'lifecycle data: to be discarded'
admin restore-confirm --yes
expect 200 - shop/new
expect 403 - data/new
healthy
whole_pass
has data/new
admin restore-confirm
shows 'nothing is paused'
admin restore-discard
shows 'no bucket configuration is paused'
all_alive
say "done"
