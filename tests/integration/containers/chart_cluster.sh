#!/usr/bin/env bash
# Three pods of the chart: declared buckets and keys, metrics, a rolling upgrade, evictions, and a new install on old volumes.
#
#   chart_cluster.sh IMAGES KUBERNETES
set -uo pipefail
. "$(dirname "$0")/kubernetes.sh"
start_kubernetes
cat >"$work/values.yaml" <<END
image: {repository: $image, tag: latest}
volumes: {count: 2}
extraEnv: [{name: CATENA_ALLOW_SAME_DISK, value: "1"}]
buckets: [{name: uploads}, {name: documents, versioning: true}, {name: audit, objectLock: true}]
accessKeys: [{id: app, grants: {uploads: write, "doc*": read}}, {id: backup, grants: {"*": read}}]
metrics: {serviceMonitor: {enabled: true}}
END
as_key() { AWS_ACCESS_KEY_ID=$1 AWS_SECRET_ACCESS_KEY=$(secret catena "key-$1") s3 -o /dev/null -w '%{http_code}' "${@:2}" 2>/dev/null; }
evict() { api "pods/$1/eviction" --json '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "'"$1"'"}}' 2>&1; }
probe() {
    local host
    host=$(address "$1") && curl -s --fail-with-body --max-time 10 "http://$host:8335$2"
}
has_no_pods() { api pods | jq -e '.items == []'; }
is_pending() { api "pods/$1" | jq -e '.status.phase == "Pending"'; }

say "install"
release --values "$work/values.yaml"
rolled_out
wait_replicated catena-0 6
AWS_SECRET_ACCESS_KEY=$(secret catena root-secret)
add_files first 20
upload "$(service)"
s3 "http://$(service)/documents?versioning=" | grep Enabled >/dev/null || complain "documents has no versioning"
s3 "http://$(service)/audit?object-lock=" | grep Enabled >/dev/null || complain "audit has no object lock"
[ "$(as_key app -T "$0" "http://$(service)/uploads/a")" = 200 ] || complain "app cannot write to uploads"
[ "$(as_key app -T "$0" "http://$(service)/documents/a")" = 403 ] || complain "app can write to documents"
[ "$(as_key backup "http://$(service)/uploads/a")" = 200 ] || complain "backup cannot read"

say "the targets of the ServiceMonitor"
scrape 15

say "a rolling upgrade waits for a pod that has not caught up"
start_writer
podman tag $image $image:next
podman exec catena-0 catena admin set repair-rate 1MiB >/dev/null || die "cannot slow resyncs down"
: >"$work/events"
touch "$work/hold-catena-2"
release --set image.tag=next
until_true 120 "catena-2 has stopped" paced is_pending catena-2
head -c 100M /dev/urandom >"$work/tree/missed" # a resync of 100 s, until the limit is lifted
upload "$(service)"
grep -q 'disruption budget' <<<"$(evict catena-0)" || die "a second pod can be evicted"
refused 1 'only 2 of 3 pods' helm upgrade --reuse-values catena "$chart"
rm "$work/hold-catena-2"
until_true 180 "catena-2 serves" paced probe catena-2 /health/ready
readiness=$(api pods/catena-2 | jq -r '.spec.containers[0].readinessProbe.httpGet.path')
grep -q 'catch up' <<<"$(probe catena-2 "$readiness")" || die "the readiness probe does not wait for the resync"
grep -q 'disruption budget' <<<"$(evict catena-0)" || die "a second pod can be evicted during the resync"
podman exec catena-0 catena admin set repair-rate 0 >/dev/null || die "cannot lift the limit"
rolled_out
stop_writer
printf 'stopping catena-%s\nstarted catena-%s\nready catena-%s\n' 2 2 2 1 1 1 0 0 0 | diff - "$work/events" ||
    complain "the pods were not replaced one at a time"
[ "$(secret catena root-secret)" = "$AWS_SECRET_ACCESS_KEY" ] || complain "the upgrade changed a secret"
refused 1 quorum helm upgrade --reuse-values catena "$chart" --set hosts=1

say "one pod is evicted; the other two serve after an uninstall and a new install"
touch "$work/hold-catena-0"
until_true 30 "catena-0 is evicted" paced evict catena-0
until_true 120 "catena-0 has stopped" paced is_pending catena-0
verify "$(service)"
helm uninstall catena >/dev/null || die "helm uninstall failed"
until_true 120 "the pods are gone" paced has_no_pods
release --values "$work/values.yaml"
until_true 120 "two pods are ready" paced has_endpoints 2
verify "$(service)"

say "the evicted pod returns with empty volumes"
rm -r "$work"/claims/data-?-catena-0 "$work/hold-catena-0"
rolled_out
wait_replicated catena-0 6
verify "$(address catena-0):8333"
say "ok"
