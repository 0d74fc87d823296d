#!/usr/bin/env bash
# catena-chaos s3 against the gateway: with a node killed by a hook; over TLS, with the bucket in the host's name, beside what is
# somebody else's; and what it says when it cannot begin. Usage: chaos_gateway.sh BIN
. "$(dirname "$0")/../lib/gateways.sh"

export AWS_ACCESS_KEY_ID=AKIATEST AWS_SECRET_ACCESS_KEY=secret-of-the-test
openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj "/CN=test" -addext "subjectAltName=DNS:shared.localhost,IP:127.0.0.1" \
    -keyout "$work/tls.key" -out "$work/tls.crt" >/dev/null 2>&1
start plain
plain=$url
start secure --domain localhost --tls-cert "$work/tls.crt" --tls-key "$work/tls.key"
secure=$url

section "a node is killed"
cat >"$work/hook" <<'HOOK'
#!/usr/bin/env bash
echo "$*" >>"$CHAOS_WORK/calls"
case "$1 $2" in
"begin kill-node") kill -9 "$(jq '.processes | map(select(.role == "node"))[0].pid' "$CHAOS_WORK/cluster/cluster.json")" ;;
"end kill-node") "$CHAOS_BIN/catena" up --dir "$CHAOS_WORK/cluster" --no-gateway ;;
*) exit 3 ;;
esac
HOOK
chmod +x "$work/hook"
export CHAOS_WORK=$work CHAOS_BIN=$bin
good "$bin/catena-chaos" s3 --endpoint "$plain" --seconds 1 --hook "$work/hook" --faults kill-node --fault-time 2s --dir "$work/killed"
grep -q "under 1 faults" "$work/out" || complain "the fault is not in the report"
[ "$(cat "$work/calls")" = $'begin kill-node\nend kill-node' ] || complain "the hook was called otherwise: $(cat "$work/calls")"
good "$bin/catena-chaos" check "$work/killed/history.jsonl" --html "$work/page.html"
grep -q "kill-node" "$work/page.html" || complain "the page lacks the fault"
bad "$bin/catena-chaos" s3 --endpoint "$plain" --seconds 1 --hook "$work/hook" --faults unknown --fault-time 1s
grep -q 'begin unknown" failed with status 3' "$work/out" || complain "a hook that fails is not told"

section "TLS, the host's name, a bucket of somebody"
good "$bin/catena" mb shared
echo mine >"$work/mine"
good "$bin/catena" put "$work/mine" shared/mine
good "$bin/catena-chaos" s3 --endpoint "https://localhost:${secure##*:}" --ca-file "$work/tls.crt" --virtual-host --bucket shared \
    --requests 300 --dir "$work/secure"
good "$bin/catena" ls shared
[ "$(wc -l <"$work/out")" -eq 1 ] || complain "something else stays in the bucket: $(cat "$work/out")"
good "$bin/catena" ls
[ "$(wc -l <"$work/out")" -eq 1 ] || complain "buckets stay: $(cat "$work/out")"

section "what cannot begin"
bad "$bin/catena-chaos" s3 --endpoint "$secure"
grep -q "certificate is not trusted" "$work/out" || complain "$(cat "$work/out")"
AWS_SECRET_ACCESS_KEY=wrong bad "$bin/catena-chaos" s3 --endpoint "$plain"
grep -q "SignatureDoesNotMatch" "$work/out" || complain "$(cat "$work/out")"
bad "$bin/catena-chaos" s3 --endpoint "$plain" --hook "$work/hook"
bad "$bin/catena-chaos" s3 --endpoint "$plain" --bucket "No Bucket"
verdict
