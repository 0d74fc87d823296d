#!/usr/bin/env bash
# Runs Python beside a cluster and a gateway (mount_harness.py), with mounts, processes and a network of its own: however
# it ends, nothing stays mounted. Skipped (status 77) where that or FUSE is not allowed.
#
#   mount.sh BIN NODES PYTHON-ARGUMENT...       mount.sh build/bin 1 -m unittest -v mount_hosts.Locks
#
# A single node keeps its data in memory, where a test can fill it up. More are as `catena up` makes them.
# The admin port of the master is 9100, that of node N is 9100 + N. MOUNT_FEATURES_MAX limits the feature level.
set -uo pipefail
. "$(dirname "$0")/../lib/skip.sh"
if [ $$ -ne 1 ]; then
    apart=(unshare --mount --net --pid --fork --kill-child --mount-proc)
    [ "$(id -u)" -eq 0 ] || apart+=(--map-root-user)
    command -v python3 >/dev/null || skip "python3 is missing"
    "${apart[@]}" sh -c 'ip link set lo up && mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 probe /mnt 3<>/dev/fuse' ||
        skip "namespaces and /dev/fuse cannot be used here"
    exec "${apart[@]}" "$0" "$@"
fi
ip link set lo up
. "$(dirname "$0")/../lib/daemons.sh"
nodes=$2
shift 2
export HOME=$work
unset XDG_CACHE_HOME CATENA_CERTIFICATE
chmod 711 "$work"

found 1 --admin-listen 127.0.0.1:9100 ${MOUNT_FEATURES_MAX:+--features-max "$MOUNT_FEATURES_MAX"}
if [ "$nodes" -eq 1 ]; then
    mkdir "$work/node-1" && mount -t tmpfs -o size=1g catena-test "$work/node-1" || die "tmpfs"
    mounts+=("$work/node-1")
fi
for id in $(seq "$nodes"); do start_node "$id" --admin-listen "127.0.0.1:$((9100 + id))"; done
"$catena" admin init --chains $((nodes == 1 ? 2 : 64)) --replicas "$nodes" >/dev/null || die "init"
healthy
(umask 077 && echo 'key AKIATEST secret-of-the-test *:owner' >"$work/keys" && head -c 32 /dev/urandom | base64 >"$work/master-key")
"$bin/catena-gateway" --keys "$work/keys" --encryption-keys "$work/master-key" --listen 127.0.0.1:8333 \
    --ready-fd 3 3>"$work/gateway.ready" 2>"$work/gateway.log" &
pid_of[gateway]=$!
until_true 60 "the gateway is ready" test -s "$work/gateway.ready"

PATH=$bin:$PATH PYTHONPATH=$here:$PYTHONPATH MOUNT_WORK=$work python3 "$@" || complain "python3 $*"
all_alive
for name in "${!pid_of[@]}"; do kill_9 "$name"; done
