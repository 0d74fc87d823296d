# shellcheck shell=bash disable=SC2034 # the scripts that source this file use the variables
# A private Podman for one test, in network and mount namespaces of its own, and S3 checks that the tests share.
# Sourced with $1 = the directory with the images of build.sh.
. "$(dirname "$0")/../../lib/namespaces.sh"
[ "$(id -u)" = 0 ] || skip "running containers needs root"
in_namespaces -nm "$@"
. "$(dirname "$0")/../lib/daemons.sh"
images=$1
image=localhost/catena

# Podman keeps locks and network state in these, whatever its configuration says.
mount -t tmpfs tmpfs /run && mount -t tmpfs tmpfs /dev/shm || exit 1
export CONTAINERS_STORAGE_CONF=$work/storage.conf CONTAINERS_CONF=$work/containers.conf
export DISABLE_HC_SYSTEMD=true # the tests run the health check themselves
cat >"$CONTAINERS_STORAGE_CONF" <<END
[storage]
driver = "vfs"
graphroot = "$work/storage"
runroot = "/run/storage"
END
cat >"$CONTAINERS_CONF" <<END
[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_backend = "netavark"
network_config_dir = "$work/networks"
END

remove_containers() {
    local status=$? name
    for name in $(jobs -pr); do kill -KILL "$name"; done
    wait
    for name in $(podman ps --all --format '{{.Names}}'); do podman logs "$name" >>"$work/$name.log" 2>&1; done
    podman rm --all --force --time 0 >/dev/null
    return "$status"
}
trap 'remove_containers 2>/dev/null; finish' EXIT

load_image() { podman load --quiet --input "$images/$1.tar" >/dev/null || die "cannot load the image for $1"; }
load_native_image() { load_image "$(dpkg --print-architecture)"; }

# paced COMMAND...: for until_true, which would otherwise keep a CPU busy starting podman or kubectl.
paced() { "$@" || ! sleep 1; }
wait_healthy() { until_true 120 "$1 passes the image's health check" paced podman healthcheck run "$1"; }
has_status() { podman exec "$1" catena status --json --timeout 5 | jq -e "$2"; }
# wait_replicated CONTAINER NODES: until the cluster is healthy with three masters and three replicas.
wait_replicated() {
    until_true 180 "a healthy cluster of $2 nodes" paced has_status "$1" \
        "(.masters | length) == 3 and (.nodes | length) == $2 and all(.chains[]; .replicas == 3) and ([.degraded[] | numbers] | add) == 0"
}

unset http_proxy https_proxy HTTP_PROXY HTTPS_PROXY AWS_PROFILE AWS_SESSION_TOKEN
export AWS_ACCESS_KEY_ID=admin AWS_SECRET_ACCESS_KEY=a-long-root-secret AWS_DEFAULT_REGION=us-east-1
export AWS_EC2_METADATA_DISABLED=true AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null

# s3 CURL_ARGUMENT...: one signed request.
s3() {
    curl -sS --fail --max-time 60 --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
        --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" "$@"
}

# add_files DIRECTORY COUNT: adds small files to $work/tree, and one that needs a multipart upload.
add_files() {
    mkdir -p "$work/tree/$1"
    head -c "$(($2 * 5000))" /dev/urandom | split -b 5000 - "$work/tree/$1/small-"
    head -c 9M /dev/urandom >"$work/tree/$1/large"
}
sync_up() { aws --endpoint-url "http://$1" s3 sync --no-progress "$work/tree" s3://uploads/tree; }
upload() { sync_up "$1" >"$work/upload.log" || die "aws s3 sync to $1 failed"; }
download() {
    rm -rf "$work/copy"
    aws --endpoint-url "http://$1" s3 sync --only-show-errors s3://uploads/tree "$work/copy" || die "aws s3 sync from $1 failed"
}
verify() {
    download "$1"
    diff -r "$work/tree" "$work/copy" || die "the objects at $1 differ from the files"
}
