#!/usr/bin/env bash
# What `catena up` makes for TLS, and how programs find it: by the masters' addresses, in the user's home.
# Usage: home.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
cd "$work" || exit 1
unset CATENA_CERTIFICATE
export HOME=$work/user
mkdir user stranger

up() { "$catena" up --masters 1 --nodes 1 --chains 2 "$@" >up.log 2>up.err || die "catena up $*: $(cat up.err)"; }
down() { "$catena" down --dir "$1" >/dev/null 2>&1 || complain "catena down --dir $1"; }
ours=()
finish_clusters() {
    local dir
    for dir in "${ours[@]}"; do "$catena" down --dir "$dir" >/dev/null 2>&1; done
    finish
}
trap finish_clusters EXIT
bare() { env -i HOME="$HOME" ASAN_OPTIONS="${ASAN_OPTIONS:-}" TSAN_OPTIONS="${TSAN_OPTIONS:-}" "$@"; }
# knows ADDRESSES: of a shell that has nothing else.
knows() { bare CATENA_MASTERS="$1" "$catena" "${@:2}"; }

say "a cluster that takes nothing but TLS"
ours+=("$work/only")
up --dir only --tls-only
only=$(jq -r .masters only/cluster.json)
uuid=$(jq -r .cluster only/cluster.json)
knows "$only" mb -q photos && echo kept | knows "$only" put -q - photos/a || complain "no put with the addresses alone"
[ "$(knows "${only/127.0.0.1/localhost}" get photos/a -)" = kept ] || complain "no get from localhost"
curl -sS --noproxy '*' "$(jq -r '.processes[] | select(.role == "gateway") | "http://\(.admin)/health/ready"' only/cluster.json)" \
    >/dev/null || complain "its gateway does not answer"
# typed PATTERN: the lines of what `up` printed, in a shell that has nothing else.
typed() { bare PATH="$PATH" bash -ec "$(grep '^export ' up.log; grep -E "$1" up.log)" 2>typed.err; }
for program in '^aws ' '^curl ' '^AWS_CA_BUNDLE= rclone '; do
    typed "$program" >typed.log || complain "what is printed for $program does not work: $(cat typed.err)"
    grep photos typed.log >/dev/null || complain "$program shows no bucket: $(cat typed.log typed.err)"
done
s3=$(sed -n 's|^export AWS_ENDPOINT_URL=https://||p' up.log)
curl -sS --noproxy '*' "http://$s3/" >/dev/null 2>&1 && complain "the gateway takes HTTP too"
CATENA_CERTIFICATE=only/tls/https.pem CATENA_MASTERS=$only refused 2 'https.pem' "$catena" ls --timeout 1
HOME=$work/stranger CATENA_MASTERS=$only refused 6 'only TLS is spoken there' "$catena" ls --timeout 1
CATENA_CERTIFICATE='' CATENA_MASTERS=$only refused 6 'only TLS is spoken there' "$catena" ls --timeout 1
[ -z "$(find user only/tls -type f -perm /077)" ] || complain "others can read a key"
knows "$only" cert issue client 5 --dir given >cert.log 2>&1 || complain "its authority is not found: $(cat cert.log)"
HOME=$work/stranger CATENA_CERTIFICATE=given/client-5.pem CATENA_MASTERS=$only "$catena" ls --timeout 10 >/dev/null ||
    complain "a stranger with a certificate is kept out"
CATENA_MASTERS=$only refused 4 'has an authority' "$catena" cert authority
rm only/tls/authority.pem only/tls/node-1.pem # the home has the authority too
up --dir only # what runs is left alone, and asked with its certificate
grep '(processes started: 0)' up.log >/dev/null || complain "up started something again"
"$catena" cert show only/tls/node-1.pem >/dev/null || complain "up does not make a certificate that is missing"

say "an operator whose certificate was revoked"
knows "$only" cert issue operator 2 --dir given >cert.log 2>&1 || complain "no other operator: $(cat cert.log)"
CATENA_CERTIFICATE=given/operator-2.pem CATENA_MASTERS=$only "$catena" cert revoke -q only/tls/operator.pem || complain "not revoked"
is_out() { ! knows "$only" ls --timeout 1; }
until_true 10 "it is kept out" is_out
refused 6 "catena cert renew $work/only/tls/operator.pem" "$catena" up --dir only --wait 20
knows "$only" cert renew only/tls/operator.pem >cert.log 2>&1 || complain "not renewed: $(cat cert.log)"
up --dir only
[ "$(knows "$only" get photos/a -)" = kept ] || complain "the new one is kept out"

say "a home that does not know yet that plain connections have ended"
rm "user/.catena/clusters/$uuid/tls-only"
[ "$(knows "$only" get photos/a -)" = kept ] || complain "it does not turn to TLS by itself"
touch "user/.catena/clusters/$uuid/tls-only"

say "the addresses of a cluster that is down"
down only
imitate() { # UUID: a plain cluster in its place
    start place "place-$1" "$bin/catena-master" --id 1 --dir "place-$1" --listen "$only" --cluster "$1" --bootstrap --masters "1=$only"
}
imitate "$cluster_uuid"
start guest guest "$bin/catena-node" --id 1 --dir guest --cluster "$cluster_uuid" --masters "$only"
CATENA_MASTERS=$only refused 6 "cluster $uuid takes TLS only, and cluster $cluster_uuid is there.*nothing was sent.*catena up --dir $work/only" \
    "$catena" ls --timeout 1
CATENA_CERTIFICATE='' CATENA_MASTERS=$only "$catena" ls >ls.log 2>ls.err || complain "nobody can mean the other one: $(cat ls.err)"
mv only away # as if it had been removed
knows "$only" ls >ls.log 2>ls.err || complain "a stale entry makes a command fail: $(cat ls.err)"
mv away only
grep "belonged to cluster $uuid.* now cluster $cluster_uuid is there" ls.err >/dev/null || complain "not a word of it: $(cat ls.err)"
kill_9 guest
kill_9 place
imitate "$uuid"
CATENA_MASTERS=$only refused 6 "cluster $uuid takes TLS only, and a plaintext process is there" "$catena" ls --timeout 1
kill_9 place
up --dir only
[ "$(knows "$only" get photos/a -)" = kept ] || complain "it does not come back"
down only

say "a cluster that takes plain connections too"
ours+=("$work/both")
up --dir both --no-gateway
both=$(jq -r .masters both/cluster.json)
knows "$both" mb -q photos || complain "no bucket"
HOME=$work/stranger CATENA_MASTERS=$both "$catena" ls --timeout 10 >/dev/null || complain "a stranger is kept out"
CATENA_CERTIFICATE=both/tls/operator.pem CATENA_MASTERS=$both "$catena" ls --timeout 10 >/dev/null || complain "it takes no TLS"
refused 2 'runs, and accepts plaintext connections: catena down' "$catena" up --dir both --tls-only
down both
HOME=/dev/null up --dir both --no-gateway --tls-only
grep "export CATENA_CERTIFICATE=$work/both/tls/operator.pem" up.err >/dev/null || complain "no word of the home: $(cat up.err)"
HOME=$work/stranger CATENA_MASTERS=$both refused 6 'only TLS is spoken there' "$catena" ls --timeout 1
CATENA_CERTIFICATE=both/tls/operator.pem CATENA_MASTERS=$both "$catena" ls --timeout 10 >/dev/null || complain "the operator is kept out"
down both

say "a cluster of an earlier release, and one that is gone"
rm -r both/tls only
jq 'del(.tls) | .format = 1' both/cluster.json >former && mv former both/cluster.json
up --dir both --no-gateway
[ ! -e both/tls ] || complain "an old cluster has become another"
HOME=$work/stranger CATENA_MASTERS=$both "$catena" ls --timeout 10 >/dev/null || complain "an old cluster takes no plain connection"
[ ! -e "user/.catena/clusters/$uuid" ] && [ ! -L "user/.catena/masters/$only" ] || complain "the home remembers what is gone"
down both
