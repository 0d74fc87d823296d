#!/bin/sh
# `helm test`: every pod passes the health check `replicated`, and an object can be written, read and deleted through
# the Service. templates/test.yaml sets the variables.
set -eu

for pod in $PODS; do
    printf '%s: ' "$pod"
    curl -sS --fail-with-body --max-time 10 "http://$pod:8335/health/replicated"
done

# A gateway's certificate rarely has the Service's name, so it is not checked. The secret itself is never sent.
scheme=http
if curl -s --insecure --max-time 10 -o /dev/null "https://$SERVICE/"; then scheme=https; fi
read -r unique </proc/sys/kernel/random/uuid
bucket=$scheme://$SERVICE/helm-test-$unique
secret=$(printf %s "$ROOT_SECRET") # without the newline at the end of a file

# s3 METHOD URL [CURL_OPTION...]
s3() {
    echo "$1 $2" >&2
    answer=$(curl -sS --fail-with-body --insecure --max-time 60 --aws-sigv4 aws:amz:us-east-1:s3 \
        --user "$ROOT_KEY:$secret" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -X "$@") && return
    echo "$answer" >&2
    return 1
}

s3 PUT "$bucket" -H 'Content-Length: 0'
trap 's3 DELETE "$bucket/object" && s3 DELETE "$bucket" || exit 1' EXIT
s3 PUT "$bucket/object" -H 'Content-Type: text/plain' --data-binary "$unique"
s3 GET "$bucket/object"
[ "$answer" = "$unique" ] || {
    echo "the object was written as $unique, and read as $answer" >&2
    exit 1
}
