# shellcheck shell=bash disable=SC2034 # the scripts that source this file use the variables
# A Kubernetes control plane for one test: etcd, the API server and the controllers. pod_runner.py runs its pods.
# Sourced with $1 as for engine.sh, and $2 = the directory of install_kubernetes.sh.
. "$(dirname "$0")/engine.sh"
[ -x "$2/bin/kube-apiserver" ] || skip "micromamba could not install Kubernetes"
export PATH=$2/bin:$PATH HOME=$work KUBECONFIG=$work/kubeconfig
chart=$repository/tools/packaging/helm/catena

# start_control_plane [OPTION...]: the options are for the API server.
# shellcheck disable=SC2120 # most callers have none
start_control_plane() {
    openssl ecparam -genkey -name prime256v1 -noout -out "$work/accounts.key"
    echo 'test-token,test,1,system:masters' >"$work/tokens.csv"
    etcd --data-dir /run/etcd >"$work/etcd.log" 2>&1 &
    kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address 127.0.0.1 --advertise-address 192.0.2.1 \
        --cert-dir "$work/api" --token-auth-file "$work/tokens.csv" --service-cluster-ip-range 198.51.100.0/24 \
        --service-account-issuer https://127.0.0.1:6443 --service-account-key-file "$work/accounts.key" \
        --service-account-signing-key-file "$work/accounts.key" "$@" >"$work/api.log" 2>&1 &
    install -m 0600 /dev/stdin "$KUBECONFIG" <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "https://127.0.0.1:6443", certificate-authority: $work/api/apiserver.crt}}]
users: [{name: test, user: {token: test-token}}]
contexts: [{name: test, context: {cluster: test, user: test, namespace: storage}}]
current-context: test
END
    until_true 180 "the API server is ready" paced kubectl get --raw /readyz
    kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
        --controllers statefulset,disruption,serviceaccount,garbagecollector,endpoint >"$work/controllers.log" 2>&1 &
    kubectl proxy --port 8001 >"$work/proxy.log" 2>&1 &
    # The Prometheus Operator's own definition is not at hand, so this one accepts any fields.
    kubectl create -f - >/dev/null <<END || die "cannot prepare the cluster"
apiVersion: v1
kind: Namespace
metadata: {name: storage, labels: {pod-security.kubernetes.io/enforce: restricted, pod-security.kubernetes.io/warn: restricted}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: servicemonitors.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: ServiceMonitor, plural: servicemonitors}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
END
    until_true 60 "the controllers run" api serviceaccounts/default
}
api() { curl -sS --fail-with-body "http://127.0.0.1:8001/api/v1/namespaces/storage/$1" "${@:2}"; }

start_kubernetes() {
    start_control_plane
    load_native_image
    python3 "$here/pod_runner.py" http://127.0.0.1:8001 storage "$work" &
}

# release HELM_OPTION...: installs the chart, or changes some of its values.
release() {
    helm upgrade --install --reuse-values catena "$chart" "$@" >>"$work/helm.log" || die "helm upgrade $* failed"
}
has_rollout_ended() {
    grep ^failed "$work/events" || curl -sS http://127.0.0.1:8001/apis/apps/v1/namespaces/storage/statefulsets/catena |
        jq -e '.status.observedGeneration == .metadata.generation and .status.currentRevision == .status.updateRevision
            and .status.readyReplicas == .spec.replicas'
}
rolled_out() {
    until_true 240 "the rollout ends" paced has_rollout_ended
    ! grep ^failed "$work/events" || die "a container failed"
}
secret() { api "secrets/$1" | jq -r --arg entry "$2" '.data[$entry] | @base64d'; }
address() { api "pods/$1" | jq -er .status.podIP; }
# endpoints SERVICE PORT_NAME: the lines "POD ADDRESS:PORT" to which the Service sends connections.
endpoints() {
    api "endpoints/$1" | jq -r --arg name "$2" \
        '.subsets[]? | (.ports[] | select(.name == $name).port) as $port | .addresses[]? | "\(.targetRef.name) \(.ip):\($port)"'
}
service() { endpoints catena s3 | shuf -n 1 | cut -d ' ' -f 2; }
has_endpoints() { [ "$(endpoints catena s3 | wc -l)" = "$1" ]; }

# Adds objects through the Service, without retries, until stop_writer.
start_writer() {
    local i
    mkdir -p "$work/tree/written"
    for i in $(seq 2000); do
        [ ! -e "$work/stop-writer" ] || break
        echo "$i" >"$work/tree/written/$i"
        s3 -T "$work/tree/written/$i" "http://$(service)/uploads/tree/written/$i" || exit 1
        sleep 0.5
    done &
    writer=$!
}
stop_writer() {
    touch "$work/stop-writer"
    wait "$writer" || die "a PUT through the Service failed"
    say "$(find "$work/tree/written" -type f | wc -l) PUTs through the Service, none failed"
}

# scrape COUNT: the ServiceMonitor selects this many targets, and each has metrics.
scrape() {
    local monitor selected port pods target
    monitor=$(kubectl get servicemonitor catena -o json)
    selected=$(kubectl get services -o name -l "$(jq -r '.spec.selector.matchLabels | to_entries | map(join("=")) | join(",")' <<<"$monitor")")
    jq -r '.spec.endpoints[] | "\(.port) \((.relabelings[] | select(.action == "keep").regex) // ".*")"' <<<"$monitor" |
        while read -r port pods; do endpoints "${selected#*/}" "$port" | grep -E "^$pods "; done >"$work/targets"
    [ "$(wc -l <"$work/targets")" = "$1" ] || complain "the ServiceMonitor does not have $1 targets: $(cat "$work/targets")"
    while read -r _ target; do
        curl -sS --fail --max-time 30 "http://$target/metrics" | grep ^catena_ >/dev/null || complain "$target has no metrics"
    done <"$work/targets"
}
