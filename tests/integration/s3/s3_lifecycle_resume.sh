#!/usr/bin/env bash
# A lifecycle scan is paced, and another gateway continues it. Usage: s3_lifecycle_resume.sh BIN
. "$(dirname "$0")/../lib/gateways.sh"

figure() { curl -s --noproxy '*' "$admin/metrics" | sed -n "s/^catena_gateway_lifecycle_$1_total //p"; }
await() {
    local until=$((SECONDS + 60))
    while [ "$(figure "$1")" -lt "$2" ]; do
        [ "$SECONDS" -lt "$until" ] || { complain "$1 does not reach $2" && return; }
        sleep 0.05
    done
}

mkdir "$work/tree"
touch "$work"/tree/{1001..4000}
good "$bin/catena" mb aged
good "$bin/catena" cp -r "$work/tree" catena:aged

start slow --lifecycle-interval 100ms --lifecycle-rate 100
[ -n "$url" ] || exit 1
PYTHONPATH=$here:$PYTHONPATH good python3 -c "from s3_locking import Bucket
rule = '<Rule><Status>Enabled</Status><Filter><Prefix>%s</Prefix></Filter><Expiration>%s</Expiration></Rule>'
past = '<Date>2020-01-01T00:00:00Z</Date>'
rules = rule % ('', '<Days>30</Days>') + rule % ('3000', past) + rule % ('4000', past)
assert Bucket('$url', 'aged').ask('PUT', None, 'lifecycle', f'<LifecycleConfiguration>{rules}</LifecycleConfiguration>').status == 200"
await expired 1
kill "$pid"
wait "$pid" || complain "the gateway did not stop cleanly"
good "$bin/catena" stat aged/4000

start next
[ -n "$url" ] || exit 1
await passes 1
[ "$(figure listed) $(figure expired)" = "1000 1" ] ||
    complain "the next gateway listed $(figure listed) and expired $(figure expired), instead of the last 1000 and 1"
verdict
