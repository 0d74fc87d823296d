#!/usr/bin/env bash
# The API server accepts the chart with its defaults and with every value set, and the chart refuses wrong values.
#
#   chart_values.sh IMAGES KUBERNETES VERSION
set -uo pipefail
. "$(dirname "$0")/kubernetes.sh"
render=(helm template files "$chart" --set "image.repository=$image")

[ "$(grep -cxE "(version|appVersion): $3" "$chart/Chart.yaml")" = 2 ] || complain "Chart.yaml does not have the version $3"
helm lint --quiet --strict "$chart" --values "$here/all_values.yaml" || complain "helm lint fails"
refused 1 'No image is published' helm template files "$chart"
refused 1 'shorter release name' helm template "$(printf 'a%.0s' {1..50})" "$chart" --set "image.repository=$image"
refused 1 quorum "${render[@]}" --set hosts=2
refused 1 replicas "${render[@]}" --set replicas=3
refused 1 buckets "${render[@]}" --set 'buckets[0].name=No_Bucket'
refused 1 grants "${render[@]}" --set 'accessKeys[0].id=app,accessKeys[0].grants.uploads=all'
refused 1 claims "${render[@]}" --set sts.roles.app.provider=kubernetes,sts.roles.app.key=app
refused 1 sts.kubernetes.issuer "${render[@]}" --values "$here/all_values.yaml" --set sts.kubernetes.issuer=

for values in metrics.enabled=true metrics.serviceMonitor.enabled=true; do
    [[ $("${render[@]}" --set "$values") == *admin-api=false* ]] || complain "$values opens the admin API to other pods"
done
for values in metrics.enabled=false metrics.enabled=true,metrics.adminApi=true; do
    [[ $("${render[@]}" --set "$values") != *admin-api=false* ]] || complain "$values turns the admin API off"
done

start_control_plane
for option in --set=hosts={1,3} --kube-version=1.25.0 "--values=$here/all_values.yaml"; do
    "${render[@]}" "$option" | kubectl create --dry-run=server --validate=strict --warnings-as-errors -f - >/dev/null ||
        complain "the API server refuses the chart with $option"
done
