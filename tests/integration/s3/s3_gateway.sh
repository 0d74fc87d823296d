#!/usr/bin/env bash
# The gateway as a service over a real cluster: files that are wrong, keys and certificates that change, draining, many
# connections, little memory. What it answers is in s3_protocol.sh; clients as people have them are in s3_clients.sh.
# Usage: s3_gateway.sh BIN
. "$(dirname "$0")/../lib/gateways.sh"

section "options and files that are wrong"
bad env -u CATENA_MASTERS "$bin/catena-gateway"
bad "$bin/catena-gateway" --keys "$work/nothing"
grep -q "nothing" "$work/out" || complain "the missing file is not named"
install -m 644 "$work/keys" "$work/keys-open"
bad "$bin/catena-gateway" --keys "$work/keys-open"
grep -q "chmod 600" "$work/out" || complain "an open key file is not explained"
# Its masters are somebody's hosts: here they are closed ports of this one.
sed -E 's/10\.0\.0\.([1-3]):7000/127.0.0.1:\1/g' "$repository/tools/packaging/etc/catena-gateway.conf.example" >"$work/example.conf"
grep -q '^masters = 127.0.0.1:1,127.0.0.1:2,127.0.0.1:3$' "$work/example.conf" || { complain "the example names other masters" && exit 1; }
bad "$bin/catena-gateway" --config "$work/example.conf" --listen 127.0.0.1:0
grep -q "127.0.0.1:3" "$work/out" || complain "the example of a configuration is not read: $(cat "$work/out")"
bad "$bin/catena-gateway" --keys "$work/keys" --tls-cert "$work/tls.crt"
bad "$bin/catena-gateway" --keys "$work/keys" --admin-tls
bad "$bin/catena-gateway" --keys "$work/keys" --masters 127.0.0.1:1 --timeout 500ms

start one --domain s3.test
one=$url one_pid=$pid
start secure --domain s3.test --admin-tls --tls-cert "$work/tls.crt" --tls-key "$work/tls.key"
secure=$url secure_pid=$pid secure_admin=${admin/http/https}
good curl -sfk "$secure_admin/health/live"
bad curl -sf "$admin/health/live"

section "curl with a presigned URL"
good "$bin/catena" mb shared
head -c 3000000 /dev/urandom >"$work/data"
good curl -sfk -T "$work/data" "$(presign "$one" PUT by-curl)"
good curl -sfk -o "$work/back" "$(presign "$secure" GET by-curl)"
cmp -s "$work/data" "$work/back" || complain "curl got something else"
good curl -sfk -H "Transfer-Encoding: chunked" -T - "$(presign "$one" PUT chunked)"

section "the store behind it"
good "$bin/catena" get shared/by-curl "$work/back2"
cmp -s "$work/data" "$work/back2" || complain "catena get differs"
good "$bin/catena" put "$work/data" shared/by-catena
good curl -sf -o "$work/back3" "$(presign "$one" GET by-catena)"
cmp -s "$work/data" "$work/back3" || complain "an object of catena put differs"

section "reload"
subject() { openssl s_client -connect "${secure#https://}" </dev/null 2>/dev/null | sed -n 's/^subject=//p'; }
[[ $(subject) == *first* ]] || complain "the first certificate is not served: $(subject)"
certificate second
kill -HUP "$secure_pid"
for _ in $(seq 50); do
    [[ $(secure=$secure_admin subject) == *second* ]] && break
    sleep 0.1
done
[[ $(subject) == *second* ]] || complain "the second certificate is not served"
[[ $(secure=$secure_admin subject) == *second* ]] || complain "the admin port keeps the first certificate"
good curl -sfk -o /dev/null "$(presign "$secure" GET by-curl)"
cp "$work/tls.crt" "$work/tls-good.crt" && cp "$work/tls.key" "$work/tls-good.key"
mkdir "$work/next" # where the gateway does not see the third certificate before it is damaged
work=$work/next certificate third
head -c 500 "$work/tls-good.crt" >>"$work/next/tls.crt" # a chain that is still being written
mv "$work/next/tls.crt" "$work/next/tls.key" "$work"
kill -HUP "$secure_pid"
for _ in $(seq 50); do
    grep -q reload_failed "$work/secure.log" && break
    sleep 0.1
done
[[ $(subject) == *second* ]] || complain "half a chain is served: $(subject)"
grep -q reload_failed "$work/secure.log" || complain "a bad certificate is not reported"
openssl pkey -aes256 -passout pass:secret -in "$work/tls-good.key" -out "$work/tls-closed.key"
bad "$bin/catena-gateway" --keys "$work/keys" --listen 127.0.0.1:0 --tls-cert "$work/tls-good.crt" --tls-key "$work/tls-closed.key"
grep -q "openssl pkey" "$work/out" || complain "an encrypted key is not explained: $(cat "$work/out")"
sed -i 's/secret-of-the-test/another-secret-now/' "$work/keys"
kill -HUP "$one_pid"
for _ in $(seq 50); do
    curl -sf -o /dev/null "$(presign "$one" GET by-curl)" || break
    sleep 0.1
done
bad curl -sf -o /dev/null "$(presign "$one" GET by-curl)"

section "draining"
sed -i 's/another-secret-now/secret-of-the-test/' "$work/keys"
start draining
# A download that is slower than the signal: it has to end complete.
head -c 30000000 /dev/urandom >"$work/large"
good curl -sf -T "$work/large" "$(presign "$url" PUT large)"
address=$(presign "$url" GET large)
server=${url#http://}
get() { printf 'GET %s HTTP/1.1\r\nHost: %s\r\n\r\n' "${1#"$url"}" "$server"; }
exec {kept}<>"/dev/tcp/${server%:*}/${server##*:}" {unread}<>"/dev/tcp/${server%:*}/${server##*:}"
late=$(presign "$url" GET by-curl)
get "$address" >&"$unread" # keeps the drain from ending
read -r -t 30 _ <&"$unread"
curl -s --limit-rate 15M -o "$work/slow" "$address" {kept}>&- {unread}>&- &
slow=$!
for _ in $(seq 100); do
    [ -s "$work/slow" ] && break
    sleep 0.02
done
kill -TERM "$pid"
# An open connection gets one more answer meanwhile.
for _ in $(seq 500); do
    grep -q event=draining "$work/draining.log" && break
    sleep 0.01
done
get "$late" >&"$kept"
timeout 30 cat <&"$kept" >"$work/late"
exec {kept}>&- {unread}>&-
grep -aq '^HTTP/1.1 200' "$work/late" && grep -aqi '^connection: close' "$work/late" ||
    complain "during the drain, an open connection got: $(head -n 1 "$work/late")"
wait "$slow" || complain "a download was cut by SIGTERM"
cmp -s "$work/large" "$work/slow" || complain "a download was damaged by SIGTERM"
wait "$pid" || complain "the gateway ended with $?"
bad curl -sf "$url/"

section "logs"
grep -q 'operation=PutObject' "$work/one.log" || complain "no access log"
grep -rlE 'secret-of-the|X-Amz-Signature|Signature=' "$work"/*.log && complain "a log holds a secret"

section "idle connections"
start idle-secure --tls-cert "$work/tls-good.crt" --tls-key "$work/tls-good.key"
good "$here/s3_idle.py" "$url" "$pid" 500 # a handshake takes the client 5 ms of processor
tell 2
kill "$pid"
start idle
good "$here/s3_idle.py" "$url" "$pid"
tell 2
kill "$pid"

section "places"
start places --requests 8 --connections 200
good "$here/s3_places.py" "$url"
tell

kill "$pid"

section "little memory"
start little --memory 16MiB
good "$here/s3_little_memory.py" "$url" "$pid"
tell 2
kill "$pid"

section "region"
start region --region eu-west-7 --region-strict
good "$here/s3_region.py" "$url"
tell
kill "$pid"

section "without a cluster"
start impatient --timeout 2s
"$bin/catena" down --dir "$work/cluster" >/dev/null 2>&1
start_of_outage=$(date +%s)
curl -s -o "$work/out" -D "$work/headers" -m 60 "$(presign "$url" GET by-curl)"
grep -q '^HTTP/1.1 503' "$work/headers" || complain "no 503 without a cluster: $(head -1 "$work/headers")"
grep -qi '^Retry-After' "$work/headers" || complain "503 without Retry-After"
grep -q SlowDown "$work/out" || complain "503 without SlowDown"
[ $(($(date +%s) - start_of_outage)) -le 20 ] || complain "the answer took too long"

verdict
