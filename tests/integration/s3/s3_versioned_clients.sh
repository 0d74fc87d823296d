#!/usr/bin/env bash
# Programs that people use with versions and locks, over a real cluster. Those that are not in PATH are named and left
# out. Usage: s3_versioned_clients.sh BIN [CLIENT...]
. "$(dirname "$0")/../lib/gateways.sh"

start target # only a place for mc to name
(umask 077 && echo "target hook $admin" >"$work/targets")
start one --notify-targets "$work/targets"
export AWS_ACCESS_KEY_ID=AKIATEST AWS_SECRET_ACCESS_KEY=secret-of-the-test AWS_REGION=us-east-1 AWS_DEFAULT_REGION=us-east-1
export AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null
s3api() { aws --endpoint-url "$url" s3api "$@"; }
rc() { rclone --config /dev/null --s3-provider Minio --s3-env-auth --s3-endpoint "$url" --retries 1 "$@"; }
refused() { ! "$@"; }
mkdir "$work/source" && head -c 6000000 /dev/urandom >"$work/source/data" && echo note >"$work/source/note"

versioned() {
    s3api create-bucket --bucket "$1"
    s3api put-bucket-versioning --bucket "$1" --versioning-configuration Status=Enabled
}
# remove BUCKET Versions|DeleteMarkers: by their ids.
remove() {
    s3api list-object-versions --bucket "$1" | jq "{Objects: [.$2[] | {Key, VersionId}]}" >doomed
    s3api delete-objects --bucket "$1" --bypass-governance-retention --delete file://doomed
}
# What somebody does who has the owner's key.
wipe() {
    rc delete ":s3:$1"
    remove "$1" Versions | jq -e '.Errors | length > 0'
}

try_restic() {
    export RESTIC_PASSWORD=secret RESTIC_REPOSITORY=s3:$url/restic
    s3api create-bucket --bucket restic --object-lock-enabled-for-bucket
    s3api put-object-lock-configuration --bucket restic \
        --object-lock-configuration 'ObjectLockEnabled=Enabled,Rule={DefaultRetention={Mode=COMPLIANCE,Days=1}}'
    restic --no-cache init
    restic --no-cache backup "$work/source"
    wipe restic
    refused restic --no-cache snapshots
    remove restic DeleteMarkers
    restic --no-cache --no-lock restore latest --target back
    diff -r "$work/source" "back$work/source"
}

try_rclone() {
    versioned rclone
    echo one >file && rc copyto file :s3:rclone/file
    between=$(date -u +%FT%T.%NZ)
    echo second >file && rc copyto file :s3:rclone/file
    old=$(rc --s3-versions lsf :s3:rclone | grep file-v)
    [ "$(rc --s3-versions cat ":s3:rclone/$old")" = one ]
    [ "$(rc --s3-version-at "$between" cat :s3:rclone/file)" = one ]
    rc backend cleanup-hidden :s3:rclone
    [ "$(rc --s3-versions lsf :s3:rclone)" = file ]
    rc purge :s3:rclone
    refused s3api head-bucket --bucket rclone
}

try_terraform() {
    export CHECKPOINT_DISABLE=1 TF_CLI_CONFIG_FILE=/dev/null
    versioned state
    cat >main.tf <<END
terraform {
  backend "s3" {
    bucket                      = "state"
    key                         = "main.tfstate"
    region                      = "us-east-1"
    endpoints                   = { s3 = "$url", sts = "$url", iam = "$url" }
    use_path_style              = true
    use_lockfile                = true
    skip_credentials_validation = true
    skip_requesting_account_id  = true
    skip_metadata_api_check     = true
  }
}
variable "word" {}
output "word" { value = var.word }
END
    terraform init
    terraform apply -auto-approve -var word=first
    first=$(s3api head-object --bucket state --key main.tfstate | jq -r .VersionId)
    terraform apply -auto-approve -var word=second
    [ "$(terraform output -raw word)" = second ]
    s3api copy-object --bucket state --key main.tfstate --copy-source "state/main.tfstate?versionId=$first"
    [ "$(terraform output -raw word)" = first ]
}

try_mc() {
    export MC_HOST_c=http://$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY@${url#http://}
    mc mb c/undo
    mc version enable c/undo
    mc version info --json c/undo | jq -e '.versioning.status == "Enabled"'
    echo one >file && mc cp file c/undo/
    echo two >file && mc cp file c/undo/
    mc rm c/undo/file
    mc undo --last 2 c/undo/file
    [ "$(mc cat c/undo/file)" = one ]
    mc mb --with-lock c/worm
    refused mc version suspend c/worm
    mc retention set --default governance 1d c/worm
    mc cp file c/worm/
    mc retention set governance 2d c/worm/file
    mc retention info --json c/worm/file | jq -e '.mode == "GOVERNANCE"'
    id=$(mc stat --json c/worm/file | jq -r .versionID)
    refused mc rm --version-id "$id" c/worm/file
    mc legalhold set c/worm/file
    mc legalhold info --json c/worm/file | jq -e '.legalhold == "ON"'
    mc retention clear c/worm/file
    refused mc rm --bypass --version-id "$id" c/worm/file
    mc legalhold clear c/worm/file
    mc rm --version-id "$id" c/worm/file
    mc event add c/worm arn:aws:sqs:::hook --event put,delete --suffix .jpg
    mc event ls --json c/worm | jq -e '.suffix == ".jpg"'
    mc event rm c/worm arn:aws:sqs:::hook --event put,delete --suffix .jpg
    mc rb c/worm
    mc mb --with-lock c/mirror
    mc cp --retention-mode compliance --retention-duration 1d --legal-hold on "$work/source/data" c/mirror/
    mc retention info --json c/mirror/data | jq -e '.mode == "COMPLIANCE"'
    refused mc rb --force c/mirror
    mc cat c/mirror/data | cmp - "$work/source/data"
}

export MC_CONFIG_DIR=$work/mc MC_UPDATE=off MINIO_UPDATE=off
is_there() { # Midnight Commander has the name of MinIO's client.
    command -v "$1" >/dev/null && { [ "$1" != mc ] || grep -c minio "$(command -v mc)" >/dev/null; }
}
clients=${*:2}
for client in ${clients:-restic rclone terraform mc}; do
    is_there "$client" || { skip_part "$client is not installed" && continue; }
    section "$client"
    mkdir "$work/in-$client"
    # Not in a condition, where -e would not count.
    (set -ex; cd "$work/in-$client"; "try_$client") >"$work/out" 2>&1 </dev/null
    [ $? -eq 0 ] || complain "$client: $(tail -n 12 "$work/out")"
done
verdict
