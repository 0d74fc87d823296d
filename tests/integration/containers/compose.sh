#!/usr/bin/env bash
# Runs a Compose file of tools/packaging/container, unchanged, with docker-compose on Podman's Docker API.
#
#   compose.sh IMAGES one-host|three-containers|three-hosts
set -uo pipefail
. "$(dirname "$0")/engine.sh"
load_native_image
example=$2
cp "$repository/tools/packaging/container/$example/compose.yaml" "$work/"
cd "$work" || exit 1
cat >.env <<END
CATENA_ROOT_SECRET=$AWS_SECRET_ACCESS_KEY
CATENA_BUCKETS=uploads
CATENA_ZONE=zone-of-the-file
CATENA_CLUSTER_SECRET=a-long-cluster-secret
CATENA_PEERS=192.0.2.1,192.0.2.2,192.0.2.3
END

start_engine() { # HOST [COMMAND_PREFIX...]
    "${@:2}" podman system service --time 0 "unix:///run/$1.sock" >"$work/engine-$1.log" 2>&1 &
    until_true 30 "the engine of $1 listens" test -S "/run/$1.sock"
}
compose() { # HOST ARGUMENT...
    docker-compose --host "unix:///run/$1.sock" --project-name "$1" "${@:2}" 2>>"$work/compose.log" ||
        die "docker-compose ${*:2}: $(tail -n 5 "$work/compose.log")"
}
container() { compose "$1" ps -q "$2"; }
# wait_for_cluster HOST SERVICE: asks that host's engine, because `podman exec` takes its own network for the host's.
wait_for_cluster() {
    local id
    id=$(container "$@")
    CONTAINER_HOST=unix:///run/$1.sock wait_healthy "$id"
    CONTAINER_HOST=unix:///run/$1.sock wait_replicated "$id" 3
}

one_host() {
    start_engine host
    refused 1 CATENA_ROOT_SECRET env CATENA_ROOT_SECRET= docker-compose --host unix:///run/host.sock config
    compose host up -d
    wait_healthy "$(container host catena)"
    upload 127.0.0.1:8333
    say "down and up"
    compose host down
    compose host up -d
    wait_healthy "$(container host catena)"
    verify 127.0.0.1:8333
}

three_containers() {
    start_engine host
    compose host up -d
    wait_for_cluster host catena-1
    upload 127.0.0.1:8333
    say "one container is killed"
    compose host kill catena-1
    add_files degraded 20
    upload 127.0.0.1:8433
    verify 127.0.0.1:8533
    say "down and up"
    compose host down
    compose host up -d
    wait_for_cluster host catena-1
    verify 127.0.0.1:8333
}

# Each host is a network namespace with an engine of its own.
three_hosts() {
    local i
    add_switch 192.0.2.254
    for i in 3 2 1; do
        new_host "host$i" "192.0.2.$i"
        start_engine "host$i" nsenter -t "${network_of[host$i]}" -n
        compose "host$i" up -d
    done
    wait_for_cluster host1 catena
    upload 192.0.2.1:8333
    say "the first host loses its volume"
    compose host1 down --volumes
    add_files degraded 20
    upload 192.0.2.2:8333
    compose host1 up -d
    wait_for_cluster host1 catena
    say "it has replaced its master and replicas, so another host may fail"
    compose host2 kill
    verify 192.0.2.1:8333
}

docker-compose config >config.yaml || die "the file is not valid"
for setting in 'CATENA_ZONE: zone-of-the-file' 'max-size: '; do
    [ "$(grep -c "$setting" config.yaml)" = "$(grep -c ' image: ' config.yaml)" ] || complain "a service lacks $setting"
done
add_files first 20
case "$example" in
one-host) one_host ;;
three-containers) three_containers ;;
three-hosts) three_hosts ;;
esac
say "ok"
