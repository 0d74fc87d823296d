#!/usr/bin/env bash
# A real Kubernetes with four nodes, in its rootless mode, inside private namespaces (README.md). WORK names a directory
# for its images and state, and PROGRAMS the directory that install.sh has filled.
#
#   cluster.sh up                     starts the control plane, DNS and the nodes; skips where a guard cannot hold
#   cluster.sh run COMMAND...         runs a command inside, where kubectl and helm work and Service names resolve
#   cluster.sh down                   stops everything; fails if a setting of the machine has changed
#   cluster.sh kill-node|start-node N from inside: cuts the node's link and kills its processes, or starts it again
set -euo pipefail
. "$(dirname "$0")/../../lib/namespaces.sh"
: "${WORK:?must name a directory}" "${PROGRAMS:?must name the directory of install.sh}"
self=$(readlink -f "$0")
state=$WORK/state
nodes=(1 2 3 4)
volumes_per_node=12 # a deleted claim does not free its volume
# Nothing inside sees the caller's proxies, credentials or Kubernetes configuration.
clean_environment=(env -i "WORK=$WORK" "PROGRAMS=$PROGRAMS" "KUBECONFIG=$state/kubeconfig" "HOME=$state/home" "TMPDIR=$state/tmp"
    "PATH=$PROGRAMS/bin:$PROGRAMS/debian/usr/bin:$PROGRAMS/debian/usr/sbin:/usr/sbin:/usr/bin:/sbin:/bin")

fail() {
    echo "$*" >&2
    exit 1
}

# await SECONDS COMMAND...
await() {
    local deadline=$((SECONDS + $1))
    until "${@:2}" >/dev/null 2>&1; do
        [ "$SECONDS" -lt "$deadline" ] || fail "not in time: ${*:2}"
        sleep 0.5
    done
}

child_of() { tr -d ' ' <"/proc/$1/task/$1/children"; }

# ---- the guards ----

# What the kubelet and kube-proxy change on a machine of their own.
machine_settings() {
    grep -sH . /proc/sys/vm/{overcommit_memory,panic_on_oom} /proc/sys/kernel/{panic,panic_on_oops,keys/root_max*} \
        /proc/sys/net/{ipv4/ip_forward,netfilter/nf_conntrack_max,bridge/bridge-nf-call-iptables} \
        /sys/module/nf_conntrack/parameters/hashsize || true
}

# enter_cgroup NAME: moves this shell into a child of its cgroup in every hierarchy, so that the caller's limits still
# apply. Prints the directories.
enter_cgroup() {
    local controller path parent memberships
    memberships=$(cat /proc/self/cgroup)
    while IFS=: read -r _ controller path; do
        controller=${controller#name=}
        parent=/sys/fs/cgroup/${controller:-unified}${path%/}
        mkdir -p "$parent/$1"
        echo "$parent/$1"
        case ,$controller, in
        *,cpuset,*) cp "$parent"/cpuset.{cpus,mems} "$parent/$1" ;;
        *,cpu,*) echo 4096 >"$parent/$1/cpu.shares" ;; # a hundred processes get the weight of four, not of one
        esac
        echo "$BASHPID" >"$parent/$1/cgroup.procs"
    done <<<"$memberships"
}

# The mapped root is still root to the files of /proc/sys, so only the read-only mount protects them. /proc/sys/net
# belongs to the network namespace.
mount_kernel_views() {
    local controller directory
    mount -t proc proc /proc
    mount --bind /proc/sys /proc/sys
    mount --bind /proc/sys/net /proc/sys/net
    mount -o remount,bind,ro /proc/sys
    mount -t sysfs sysfs /sys
    mount -o remount,bind,ro /sys
    mount -t tmpfs tmpfs /sys/fs/cgroup
    while IFS=: read -r _ controller _; do
        directory=${controller#name=}
        directory=/sys/fs/cgroup/${directory:-unified}
        mkdir "$directory"
        case $controller in
        '') mount -t cgroup2 cgroup2 "$directory" ;;
        name=*) mount -t cgroup -o "none,$controller" cgroup "$directory" ;;
        *) mount -t cgroup -o "$controller" cgroup "$directory" ;;
        esac
    done </proc/self/cgroup
    mount -t tmpfs tmpfs /run
    ip link set lo up
}

check_read_only() {
    local path
    for path in /proc/sys/vm/overcommit_memory /proc/sys/kernel/{panic,panic_on_oops} /sys/module /etc; do
        [ ! -w "$path" ] || fail "$path is writable"
    done
}

# For the control plane's namespace, through which the nodes route. Every link is the bridge or leads to a node.
check_no_route_out() {
    ip -json route | jq -e 'all(.dev == "switch" and .dst != "default")' >/dev/null || fail "a route leads out"
    ip -json link show up | jq -e 'all(.ifname // "lo" | test("^(lo|switch|port-[0-9])$"))' >/dev/null || fail "a link leads out"
}

check_no_privileged_pods() {
    local answer
    answer=$(inside kubectl run privileged --privileged --image localhost/pause:1 --dry-run=server 2>&1) || true
    [[ $answer == *'disallowed by cluster policy'* ]] || fail "the API server does not refuse a privileged pod: $answer"
}

# ---- the control plane ----

# Zeros keep it from resizing the machine's connection tracking.
kube_proxy() {
    kube-proxy --kubeconfig "$KUBECONFIG" --hostname-override "$1" --proxy-mode nftables --cluster-cidr 10.244.0.0/16 \
        --oom-score-adj 0 --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
}

isolate_control_plane() {
    local n resolver
    mount --make-rprivate /
    mount --bind "$WORK" "$WORK"
    mount_kernel_views
    mount -o remount,bind,ro /
    cd "$state"
    hostname control
    add_switch 10.200.0.1
    ip route add 10.96.0.0/16 dev switch
    for n in "${nodes[@]}"; do ip route add "10.244.$n.0/24" via "10.200.0.1$n"; done
    [ ! -e /proc/sys/net/bridge ] || echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables
    nft list ruleset
    printf '%s\n' 'nameserver 10.200.0.1' 'search svc.cluster.local cluster.local' 'options ndots:5' >resolv.conf
    resolver=$(realpath -m /etc/resolv.conf)
    [ -e "$resolver" ] || install -D /dev/null "$resolver" # a link into /run
    mount --bind resolv.conf "$resolver"
    check_read_only
    check_no_route_out
}

start_control_plane() {
    local token
    token=$(openssl rand -hex 16)
    echo "$token,admin,admin,system:masters" >tokens
    openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=kubernetes -keyout api.key -out api.crt \
        -addext subjectAltName=IP:10.200.0.1,IP:10.96.0.1
    openssl genrsa -out accounts.key 2048
    cat >"$KUBECONFIG" <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "https://10.200.0.1:6443", certificate-authority: $state/api.crt}}]
users: [{name: test, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test
END
    chmod 600 "$KUBECONFIG"
    etcd --data-dir /run/etcd >log/etcd 2>&1 &
    kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address 10.200.0.1 --allow-privileged=false \
        --service-cluster-ip-range 10.96.0.0/16 --tls-cert-file api.crt --tls-private-key-file api.key \
        --token-auth-file tokens --authorization-mode RBAC --kubelet-preferred-address-types InternalIP \
        --service-account-issuer https://kubernetes.default.svc.cluster.local --service-account-key-file accounts.key \
        --service-account-signing-key-file accounts.key >log/apiserver 2>&1 &
    await 300 kubectl get --raw /readyz
    kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 --root-ca-file api.crt \
        --service-account-private-key-file accounts.key --flex-volume-plugin-dir "$state/flex" >log/controllers 2>&1 &
    kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 >log/scheduler 2>&1 &
    kube_proxy n1 >log/proxy 2>&1 &
    # As kubeadm configures it, with its cache of 30 s, but nothing is forwarded.
    cat >Corefile <<END
.:53 {
    bind 10.200.0.1
    errors
    kubernetes cluster.local in-addr.arpa {
        kubeconfig $KUBECONFIG test
        ttl 30
    }
    cache 30
}
END
    coredns -conf Corefile >log/dns 2>&1 &
}

# Starts each node whose number arrives in the pipe.
serve_requests() {
    local n
    while read -r n <&3; do
        mkdir -p "n$n"/{lib,log,cni}
        (
            enter_cgroup "n$n" >/dev/null
            exec unshare --net --mount --uts --ipc --cgroup --pid --fork "$self" as-node "$n"
        ) >>"log/n$n" 2>&1 3<&- &
        echo "$!" >"n$n/pid"
        adopt_network "$n" "$!"
        plug_in "$n"
        check_no_route_out
    done 3<>requests
}

# ---- a node ----

run_node() {
    local n=$1 other image
    cd "$state/n$n"
    mount_kernel_views
    check_read_only
    hostname "n$n"
    mount --bind lib /var/lib
    mount --bind log /var/log
    mount --make-rshared /
    await 60 ip link set cable address "02:00:00:00:00:1$n" up # the same after a restart
    ip address add "10.200.0.1$n/24" dev cable
    ip route add default via 10.200.0.1
    for other in "${nodes[@]}"; do [ "$other" = "$n" ] || ip route add "10.244.$other.0/24" via "10.200.0.1$other"; done
    echo 1 >/proc/sys/net/ipv4/ip_forward
    cat >cni/pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [
    {"type": "ptp", "ipam": {"type": "host-local", "subnet": "10.244.$n.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
END
    cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs",
    "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.devmapper"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "$PROGRAMS/debian/usr/lib/cni", conf_dir = "$PWD/cni"}
END
    # With KubeletInUserNamespace, the kubelet goes on when it cannot change the machine's settings.
    cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: {KubeletInUserNamespace: true}
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
makeIPTablesUtilChains: false
clusterDNS: [10.200.0.1]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: /var/lib/flex
imageGCHighThresholdPercent: 100
evictionHard: {nodefs.available: 1Gi}
END
    containerd --config containerd.toml >>log/containerd 2>&1 &
    await 120 ctr version
    for image in "$WORK"/images/*.tar; do ctr -n k8s.io images import "$image"; done
    kubelet --config kubelet.yaml --kubeconfig "$KUBECONFIG" --node-ip "10.200.0.1$n" >>log/kubelet 2>&1 &
    kube_proxy "n$n" >>log/proxy 2>&1 &
    wait
}

# ---- from outside ----

inside() {
    local init
    init=$(child_of "$(cat "$state/pid")")
    nsenter --target "$init" --user --net --mount --pid --uts --ipc --cgroup --wd="$WORK" "${clean_environment[@]}" "$@"
}

local_volumes() {
    local n i
    echo '---
{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: local-disks},
 provisioner: kubernetes.io/no-provisioner, volumeBindingMode: WaitForFirstConsumer}'
    for n in "${nodes[@]}"; do
        for i in $(seq "$volumes_per_node"); do
            mkdir -p "$state/disks/n$n-$i"
            echo "---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: n$n-$i}, spec: {
 capacity: {storage: 500Gi}, accessModes: [ReadWriteOnce], storageClassName: local-disks, local: {path: $state/disks/n$n-$i},
 nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [n$n]}]}]}}}}"
        done
    done
}

is_isolated_or_gone() { [ -p "$state/requests" ] || ! kill -0 "$1"; }
has_user_namespace_or_is_gone() { [ ! "/proc/$1/ns/user" -ef /proc/self/ns/user ]; }

up() {
    local n pid
    mkdir "$state" "$state"/{log,tmp,home}
    machine_settings >"$state/settings"
    (
        enter_cgroup "catena-kubernetes-$$" >"$state/cgroups"
        exec setsid unshare --user "${clean_environment[@]}" "$self" as-root
    ) >"$state/log/control" 2>&1 </dev/null &
    pid=$!
    echo "$pid" >"$state/pid"
    await 60 has_user_namespace_or_is_gone "$pid"
    echo '0 0 65536' | tee "/proc/$pid"/{gid,uid}_map >/dev/null || true
    await 120 is_isolated_or_gone "$pid"
    [ -p "$state/requests" ] || skip "Kubernetes cannot be isolated here: $(grep -v '^ ' "$state/log/control" | tail -n 1)"

    await 300 inside kubectl get serviceaccount default
    check_no_privileged_pods
    for n in "${nodes[@]}"; do inside "$self" start-node "$n"; done
    local_volumes | inside kubectl create -f - >/dev/null
    await 300 inside kubectl get "${nodes[@]/#/node/n}"
    inside kubectl wait --for condition=Ready nodes --all --timeout 5m >/dev/null
    echo "Kubernetes is up after $SECONDS s"
}

# The cgroup, unlike a process id, cannot have passed to someone else. The end of the first process of the outer PID
# namespace ends all others.
down() {
    local directory changed
    [ -e "$state/cgroups" ] || return 0
    while read -r directory; do
        [ -d "$directory" ] || continue
        xargs -r kill -KILL <"$directory/cgroup.procs" 2>/dev/null || true
        await 120 find "$directory" -depth -type d -exec rmdir {} +
    done <"$state/cgroups"
    rm "$state"/{cgroups,pid}
    changed=$(machine_settings | grep -vxFf - "$state/settings") || true
    [ -z "$changed" ] || fail "these settings of the machine have changed, and were: $changed"
    echo "The machine's settings are unchanged"
}

case ${1:-} in
up) up ;;
run) inside "${@:2}" ;;
down) down ;;
start-node) echo "$2" >"$state/requests" ;;
kill-node)
    [ /proc/1/cwd -ef "$state" ] || fail "kill-node works only inside the cluster"
    ip link delete "port-$2" # first, so that no connection is closed
    kill -KILL "$(child_of "$(cat "$state/n$2/pid")")"
    ;;
as-root) # The capabilities arrive with the first exec after the ids are mapped.
    await 60 grep -q 65536 /proc/self/uid_map
    exec unshare --net --mount --uts --ipc --cgroup --pid --fork --kill-child "$self" as-control-plane
    ;;
as-control-plane)
    [ "$$" = 1 ] || fail "$1 is for cluster.sh itself"
    isolate_control_plane
    mkfifo requests
    start_control_plane
    serve_requests
    ;;
as-node)
    [ "$$" = 1 ] || fail "$1 is for cluster.sh itself"
    run_node "$2"
    ;;
*) fail "usage: cluster.sh up | run COMMAND... | down | kill-node N | start-node N" ;;
esac
