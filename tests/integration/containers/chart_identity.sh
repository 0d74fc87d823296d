#!/usr/bin/env bash
# With the chart's roles, `catena server` accepts service account tokens of a real API server, and only the right ones.
# No pod runs: the script writes the files that the kubelet would project, and replaces the API server's name.
#
#   chart_identity.sh BIN KUBERNETES
set -uo pipefail
. "$(dirname "$0")/kubernetes.sh"

start_control_plane --authorization-mode RBAC
helm template files "$chart" --values "$here/all_values.yaml" --show-only templates/sts.yaml | kubectl create -f - >/dev/null
mkdir "$work/sts"
kubectl get configmaps -o jsonpath='{.items[*].data.roles\.json}' |
    sed "s|kubernetes.default.svc|127.0.0.1:6443|; s|/sts/|$work/sts/|g" >"$work/sts/roles.json"
cp "$work/api/apiserver.crt" "$work/sts/ca.crt"
kubectl create token default >"$work/sts/token"
kubectl create serviceaccount app >/dev/null

CATENA_STS_ROLES=$work/sts/roles.json CATENA_BUCKETS=uploads CATENA_ACCESS_KEYS='app secret-of-the-app uploads:write' \
    HOME=$work "$1/catena" server --s3-listen 127.0.0.1:8333 "$work/data" >"$work/server.log" 2>&1 &
server=$!
CATENA_SERVER=$work/data until_true 120 "the server is ready" paced "$1/catena" health ready

# assume ACCOUNT AUDIENCE EXPECTED: the response contains this text.
assume() {
    kubectl create token "$1" --audience "$2" |
        curl -sS -o "$work/response" -d Action=AssumeRoleWithWebIdentity -d RoleArn=arn:aws:iam::catena:role/app \
            --data-urlencode WebIdentityToken@- http://127.0.0.1:8333/
    grep -q "$3" "$work/response" || complain "the token of $1 for $2 got: $(cat "$work/response")"
}
assume default catena AccessDenied
assume app another-service InvalidIdentityToken
assume app catena 'system:serviceaccount:storage:app.*<SessionToken>'
kill "$server"
wait "$server"
