#!/usr/bin/env bash
# The page on the gateway's administrator's port, in a real browser: a well cluster, one that lacks a node, one that is silent.
# Usage: page.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
command -v chromium >/dev/null || skip "chromium is not installed"

markup='<hr>'
found 1
start_node 1
start_node 2
start_node 3 --zone "$markup"
"$catena" admin init --chains 8 --replicas 3 >/dev/null || die "init"
healthy
"$catena" mb holiday-photos || die "no bucket"

admin=127.0.0.1:$(free_port)
service=127.0.0.1:$(free_port)
"$bin/catena-gateway" --masters "$CATENA_MASTERS" --listen "$service" --admin-listen "$admin" \
    --timeout 2s >"$work/gateway.log" 2>&1 </dev/null &
pid_of[gateway]=$!
until_true 20 "the gateway serves" curl -fs "http://$admin/health/ready"

# look: the page as the browser has it after some seconds of its time, without scripts and head.
look() {
    timeout 60 chromium --headless=new --no-sandbox --disable-gpu --disable-dev-shm-usage --no-first-run \
        --disable-quic --disable-background-networking --disable-component-update --disable-sync \
        --user-data-dir="$work/chromium" --virtual-time-budget=5000 --dump-dom "http://$admin/" 2>"$work/chromium.log" >"$work/page"
}
shows() { grep -qF -- "$1" "$work/page" || complain "the page does not show \"$1\""; }
looks_like() { look && grep -qF -- "$1" "$work/page"; }

until_true 60 "the page says that all is well" looks_like 'every chain has all its replicas'
shows 'holiday-photos'
shows "$("$catena" status --json | jq -r .cluster)"
shows '&lt;hr&gt;'
if grep -qF "$markup" "$work/page"; then complain "what an operator has named becomes markup"; fi

status_of() { curl -s -o /dev/null -w '%{http_code}' -H "Host: $1" "http://$admin$2"; }
[ "$(status_of evil.example.org /status)" = 421 ] || complain "the page is shown under the name of somebody else"
[ "$(status_of evil.example.org /metrics)" = 200 ] || complain "no metrics under the name that a monitor uses"
[ "$(status_of localhost:1 /status)" = 200 ] || complain "no page under localhost"

say "free space follows the disk, although the gateway's map does not change"
free_of_node() { curl -fs "http://$admin/status" | jq '.nodes[0].space_free'; }
has_changed() { local now; now=$(free_of_node) && [ "$now" != "$1" ]; }
for round in 1 2; do
    before=$(free_of_node)
    fallocate -l 8M "$work/filler-$round" || die "no filler"
    until_true 8 "the page has the free space of now" has_changed "$before"
done

say "a person with a key uses it"
key=$("$catena" admin key create LOOKER --grant '*:owner' --json) || die "no access key"
export AWS_ACCESS_KEY_ID=LOOKER
AWS_SECRET_ACCESS_KEY=$(jq -r .secret <<<"$key")
export AWS_SECRET_ACCESS_KEY
for name in 'a/b/fox & hen.txt' 'blank and+plus.txt' '50%.txt' 'größe/🦊.txt' '<b>bold</b>.txt' 'a//b'; do
    printf '%s' "$name" | "$catena" put -q - "holiday-photos/$name" || die "not stored: $name"
done
until_true 20 "the gateway knows the key" curl -fs --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" "http://$service/"
until_true 60 "the page says what the bucket has" looks_like '>6</td>'
python3 "$here/page_browser.py" "http://$admin/" holiday-photos "$work" || complain "the page does not do what it should"

say "a node is away"
kill_9 node-2
short() { "$catena" status --json | jq -e '.degraded.chains_short == 8'; }
until_true 20 "the chains go on without it" short
until_true 60 "the page says which node" looks_like 'node 2 is away'
shows 'start node 2'

say "the masters are silent"
kill -STOP "${pid_of[master-1]}"
is_silent() { [ "$(curl -s -o "$work/answer" -w '%{http_code}' "http://$admin/status")" = 503 ]; }
until_true 30 "no old state is shown as new" is_silent
grep -q 'does not answer' "$work/answer" || complain "no reason: $(cat "$work/answer")"
for _ in $(seq 40); do curl -s -o /dev/null "http://$admin/health/ready" & done
[ "$(curl -sS --max-time 4 "http://$admin/health/live")" = live ] || complain "the gateway does not live"
kill -CONT "${pid_of[master-1]}"
until_true 30 "the state is known again" curl -fs "http://$admin/status"

say "no node is there"
for i in $(seq 10); do "$catena" mb -q "more-$i" || die "no bucket"; done
kill_9 node-1
kill_9 node-3
curl -sS --max-time 10 "http://$admin/buckets" >"$work/answer" # each bucket alone would take two seconds
jq -e '.buckets | length == 11' "$work/answer" >/dev/null || complain "the buckets are not named: $(cat "$work/answer")"
