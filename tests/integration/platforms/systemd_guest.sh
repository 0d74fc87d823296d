#!/usr/bin/env bash
# Runs inside the container of systemd.sh: sets up each unit as docs/guides/install.md says, and uses it.
#
#   systemd_guest.sh yes|no         whether the file system supports direct reads
set -Eeuo pipefail
[ "$0" = /guest.sh ] || { echo "This changes the system's services. Run systemd.sh instead." && exit 2; }
trap 'echo "FAILED: line $LINENO: $BASH_COMMAND"; journalctl -o cat | grep -v level=info | tail -n 30' ERR
has_nowait=$1
examples=/usr/share/doc/catena
cd /root
head -c 32M /dev/urandom >value

eventually() {
    local deadline=$((SECONDS + 60))
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -lt $deadline ] || { echo "not in time: $*" && return 1; }
        sleep 0.1
    done
}
s3() {
    curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' --user admin:a-long-secret \
        "$@" http://127.0.0.1:8333/uploads/value
}
is_served() { s3 | cmp - value; }
property_is() { [ "$(systemctl show --value --property "$2" "$1")" = "$3" ]; }
new_volume() { install -d -o catena -g catena "$1" && mkdir -m 700 "$1/lost+found"; }
read_by_nodes() {
    local process sum=0
    for process in /proc/[0-9]*; do
        [ ! "$process/exe" -ef /usr/bin/catena-node ] || sum=$((sum + $(sed -n 's/^rchar: //p' "$process/io")))
    done
    echo "$sum"
}
reads_directly() {
    local before
    [ "$has_nowait" = yes ] || return 0
    before=$(read_by_nodes)
    [ "$before" -gt 0 ] && is_served && [ $(($(read_by_nodes) - before)) -lt $((4 << 20)) ]
}
survives_kill_and_stops_cleanly() {
    kill -KILL "$(systemctl show --value --property MainPID "$1")"
    eventually property_is "$1" NRestarts 1
    eventually is_served
    eventually catena status --check
    systemctl reload "$1"
    eventually is_served
    property_is "$1" NRestarts 1
    systemctl stop "$1"
    property_is "$1" Result success
}

echo "catena-server: bad options end it"
echo CATENA_REPLICAS=many | cat $examples/catena-server.env.example - >/etc/catena/server.env
systemctl start --no-block catena-server
eventually property_is catena-server ActiveState failed

echo "catena-server: the example as it is"
cp $examples/catena-server.env.example /etc/catena/server.env
systemctl enable --now catena-server
catena mb --object-lock ready-means-ready
systemctl stop catena-server

echo "catena-server: another disk, and a credential from systemd"
new_volume /mnt/disk1
printf '%s\n' CATENA_DIRS=/mnt/disk1 CATENA_ROOT_KEY=admin 'CATENA_BUCKETS="uploads"' >/etc/catena/server.env
echo a-long-secret >root-secret
mkdir /etc/systemd/system/catena-server.service.d
cat >/etc/systemd/system/catena-server.service.d/override.conf <<'UNIT'
[Unit]
RequiresMountsFor=/mnt/disk1
[Service]
ReadWritePaths=/mnt/disk1
LoadCredential=root-secret:/root/root-secret
Environment=CATENA_ROOT_SECRET_FILE=%d/root-secret
UNIT
systemctl daemon-reload
systemctl start catena-server
s3 -T value
eventually reads_directly
survives_kill_and_stops_cleanly catena-server

echo "a master, three nodes and a gateway"
catena cert authority
catena cert issue master 1
catena cert issue node 1 2 3
catena cert issue gateway 1
catena cert issue operator
# configure PROGRAM ID NAME: writes /etc/catena/NAME.conf from the example.
configure() {
    install -m 440 -g catena "$1-$2.pem" "/etc/catena/$3.pem"
    sed -E "/^masters/s/,.*//; s/10\.0\.0\.1/127.0.0.1/; s/^id = 1/id = $2/; s/node-1/node-$2/; s/:7100/:710$2/
        s|^# (certificate = ).*|\1/etc/catena/$3.pem|; s/^# (bootstrap = ).*/\1true/; s/^# (keys = )/\1/" \
        "$examples/catena-$1.conf.example" >"/etc/catena/$3.conf"
}
configure master 1 master
configure node 1 node
configure node 2 node-2
configure node 3 node-3
configure gateway 1 gateway
new_volume /var/lib/catena/node-2
echo 'key admin a-long-secret *:owner' >s3-keys
install -m 640 -g catena s3-keys /etc/catena/
systemctl enable --now catena-{master,node,node@2,node@3,gateway}
export CATENA_MASTERS=127.0.0.1:7000 CATENA_CERTIFICATE=/root/operator.pem
has_three_nodes() { [ "$(catena status | grep -c ' alive ')" = 3 ]; }
eventually has_three_nodes
catena admin init --chains 2 --replicas 3
catena mb uploads
eventually s3 -T value
eventually reads_directly
for unit in catena-{master,node,node@2,gateway}; do
    survives_kill_and_stops_cleanly "$unit"
    systemctl start "$unit"
    eventually catena status --check
done

echo "removing the package stops everything and keeps the data"
dpkg --remove catena-server
[ -z "$(systemctl list-units --no-legend --state=active,activating 'catena*.service')" ]
[ -z "$(find /etc/systemd/system -type l -name 'catena*')" ]
[ -s /var/lib/catena/node-2/identity ]
echo "ok: all units"
