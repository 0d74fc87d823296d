#!/usr/bin/env bash
# A cluster as an operator sets it up: every directory is the root of a new volume, secrets have mode 0440, and
# values are quoted.
#
#   real_host.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
cd "$work" || exit 1
for volume in master node values state; do
    mkdir -p $volume/lost+found && echo recovered >"$volume/lost+found/#12"
done
{ "$catena" cert authority && "$catena" cert issue master 1 && "$catena" cert issue node 1 &&
    "$catena" cert issue gateway 1 && "$catena" cert issue operator; } >cert.log 2>&1 || die "$(cat cert.log)"
master=127.0.0.1:$(free_port) s3=127.0.0.1:$(free_port)
export CATENA_MASTERS=$master CATENA_CERTIFICATE=$work/operator.pem

echo 'key "USER" "a-long-secret" "*:owner"' >keys
printf 'aws_access_key_id = "USER"\naws_secret_access_key = a-long-secret\n' >credentials
echo "'$(openssl rand -hex 32)'" >encryption-keys
echo "target hook 'http://$s3/unused' token='a b' ca='operator.pem'" >targets
chmod 440 ./*.pem keys credentials encryption-keys targets

# configure PROGRAM LINE...: writes PROGRAM.conf, the packaged example with these lines in place of its own.
configure() {
    local program=$1 IFS='|'
    shift
    {
        grep -vE "^(${*%% *}) =" "$repository/tools/packaging/etc/catena-$program.conf.example"
        printf '%s\n' "$@"
    } >"$program.conf"
}
configure master "dir = '$work/master'" "listen = $master" "advertise = $master" "masters = 1=$master" \
    "bootstrap = TRUE" "certificate = master-1.pem"
configure node "dir = '$work/node'" "values-dir = $work/values" "listen = 127.0.0.1:0" "advertise = ''" \
    "masters = $master" "certificate = node-1.pem" "cache = 1.5G"
configure gateway "masters = $master" "listen = $s3" "admin-listen = 127.0.0.1:0" "state = $work/state" \
    "certificate = gateway-1.pem" "keys = keys" "encryption-keys = encryption-keys" "notify-targets = targets"

for name in master node; do start $name $name "$bin/catena-$name" --config $name.conf; done
"$bin/catena-gateway" --config gateway.conf >gateway.log 2>&1 &
pid_of[gateway]=$!
until_true 20 "the chains are created" "$catena" admin init --chains 1 --replicas 1
head -c 300000 /dev/urandom >value
{ "$catena" mb -q photos && "$catena" put -q value photos/a; } || die "put"

stop node
start node node "$bin/catena-node" --config node.conf
url=$("$catena" presign --credentials credentials --endpoint "http://$s3" photos/a) || die "presign"
is_served() { curl -fsS --noproxy '*' "$url" | cmp - value; }
until_true 30 "the gateway serves the object" is_served
[ "$(cat ./*/lost+found/* | grep -c recovered)" = 4 ] || complain "a file in lost+found is gone"
# Catena did not create these directories, so their mode protects nothing.
exposed=$(find master node values -mindepth 1 \( -name lost+found -o ! -perm /077 \) -prune -o -type f \
    ! -name catena.lock ! -name ready -print)
[ -z "$exposed" ] || complain "other users can read: $exposed"
all_alive
