#!/usr/bin/env bash
# A gateway whose clock is a month ahead expires only what is due by the masters' clocks.
#   s3_lifecycle_clock.sh BIN      (needs lib/catena/chaos-layer.so beside BIN)
# shellcheck source=tests/integration/lib/gateways.sh
. "$(dirname "$0")/../lib/gateways.sh"

passes() { curl -s --noproxy '*' "$admin/metrics" | sed -n 's/^catena_gateway_lifecycle_passes_total //p'; }

good "$bin/catena" mb aged
for key in due young; do
    good "$bin/catena" put "$0" "aged/$key"
done
head -c 128 /dev/zero >"$work/control"
CATENA_CHAOS_DISK=$work/control LD_PRELOAD=$bin/../lib/catena/chaos-layer.so start ahead --lifecycle-interval 100ms
[ -n "$url" ] || exit 1
PYTHONPATH=$here:$PYTHONPATH good python3 -c "from s3_locking import Bucket
rule = '<Rule><Status>Enabled</Status><Filter><Prefix>%s</Prefix></Filter><Expiration>%s</Expiration></Rule>'
rules = rule % ('young', '<Days>7</Days>') + rule % ('due', '<Date>2020-01-01T00:00:00Z</Date>')
assert Bucket('$url', 'aged').ask('PUT', None, 'lifecycle', f'<LifecycleConfiguration>{rules}</LifecycleConfiguration>').status == 200"
# wall_ahead_us of struct disk_control
good python3 -c "import struct
with open('$work/control', 'r+b') as control:
    control.seek(32)
    control.write(struct.pack('q', 30 * 86400 * 10**6))"
wanted=$(($(passes) + 3))
until=$((SECONDS + 120))
while [ "$(passes)" -lt "$wanted" ] && [ "$SECONDS" -lt "$until" ]; do sleep 0.05; done
[ "$(passes)" -ge "$wanted" ] || complain "the gateway makes no lifecycle passes"
today=$(date -u '+%d %b %Y')
curl -sI --noproxy '*' "$url" | grep -i '^date:' | grep -v "$today" >/dev/null || complain "the gateway's clock is not ahead"
left=$("$bin/catena" ls aged)
[ "$left" = young ] || complain "the bucket has '$left' instead of 'young'"
verdict
