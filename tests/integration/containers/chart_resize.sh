#!/usr/bin/env bash
# A release with its own Secret grows from one pod to three and to four, and shrinks to three, while a client writes.
#
#   chart_resize.sh IMAGES KUBERNETES
set -uo pipefail
. "$(dirname "$0")/kubernetes.sh"
start_kubernetes

say "one pod"
kubectl create secret generic mine --from-literal "root-secret=$AWS_SECRET_ACCESS_KEY" \
    --from-literal cluster-secret=a-long-cluster-secret >/dev/null
release --set "image.repository=$image,image.tag=latest,hosts=1,existingSecret=mine,buckets[0].name=uploads" \
    --set metrics.serviceMonitor.enabled=true
rolled_out
add_files first 20
upload "$(service)"
start_writer

say "three pods"
release --set hosts=3
rolled_out
wait_replicated catena-1 3

say "four pods"
: >"$work/events"
release --set hosts=4
rolled_out
wait_replicated catena-3 4
! grep ^stopping "$work/events" || complain "adding a pod restarted another"
scrape 15

say "three pods again"
refused 1 allowScaleDown helm upgrade --reuse-values catena "$chart" --set hosts=3
podman exec catena-0 catena admin node-drain catena-3 --wait >/dev/null || die "cannot drain catena-3"
release --set hosts=3,allowScaleDown=true
kubectl wait --for=delete pod/catena-3 --timeout 2m >/dev/null || die "catena-3 still runs"
podman exec catena-0 catena admin node-remove 401 >/dev/null || die "cannot remove the node of catena-3"
wait_replicated catena-0 3
stop_writer
verify "$(service)"
say "ok"
