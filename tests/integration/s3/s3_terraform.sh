#!/usr/bin/env bash
# OpenTofu or Terraform with the AWS provider applies terraform/main.tf, finds no drift, changes the tags and destroys
# all of it. Needs `tofu` or `terraform` in PATH, and the provider in a local mirror: CATENA_TF_MIRROR, or else
# PREFIX/plugins beside PREFIX/bin, where conda-forge's packages opentofu and terraform-provider-aws put them.
# It runs in a network namespace of its own, so nothing can reach AWS. Usage: s3_terraform.sh BIN
# shellcheck disable=SC2154 # lib/gateways.sh sets the variables
. "$(dirname "$0")/../../lib/namespaces.sh"
program=$(command -v tofu || command -v terraform) || skip "neither tofu nor terraform is installed"
mirror=${CATENA_TF_MIRROR:-$(dirname "$program")/../plugins}
[ -d "$mirror/registry.terraform.io/hashicorp/aws" ] || skip "$mirror has no AWS provider: set CATENA_TF_MIRROR"
mirror=$(cd "$mirror" && pwd)
in_namespaces -rn "$@"
# shellcheck source=/dev/null
. "$(dirname "$0")/../lib/gateways.sh"

start target # only an address for the notifications to name
(umask 077 && echo "target hook $admin" >"$work/targets" && openssl rand -hex 32 >"$work/encryption-keys")
start one --notify-targets "$work/targets" --encryption-keys "$work/encryption-keys" --website-listen 127.0.0.1:0
[ -n "$url" ] || exit 1
website=http://$(sed -n 's/.*website=\([^ ]*\).*/\1/p' "$work/one.ready")

export AWS_ACCESS_KEY_ID=AKIATEST AWS_SECRET_ACCESS_KEY=secret-of-the-test AWS_ENDPOINT_URL=$url
export AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null AWS_MAX_ATTEMPTS=3
export CHECKPOINT_DISABLE=1 TF_IN_AUTOMATION=1 TF_INPUT=0 TF_CLI_CONFIG_FILE=$work/cli.tfrc TF_VAR_endpoint=$url
cat >"$work/cli.tfrc" <<CONFIG
provider_installation {
  filesystem_mirror {
    path = "$mirror"
  }
}
CONFIG
mkdir "$work/module" && cp "$here/terraform/main.tf" "$work/module"

tf() {
    section "$*"
    timeout 400 "$program" -chdir="$work/module" "$@" -no-color >"$work/out" 2>&1 </dev/null || {
        complain "$*: $(tail -n 60 "$work/out")"
        exit 1
    }
    grep -E '^(Apply complete|Destroy complete|No changes|- Installed)' "$work/out"
}
visit() { curl -s -m 30 -H 'Host: site.localhost' -w ' %{http_code} %header{location}' "$website$1"; }

export TF_VAR_tags='{team="data", "cost center"="7", old="1"}'
tf init
tf apply -auto-approve
tf plan -detailed-exitcode
[ "$(visit /)" = "welcome 200 " ] || complain "the index: $(visit /)"
[ "$(visit /old/a)" = " 301 /new/a" ] || complain "the routing rule: $(visit /old/a)"
[ "$(visit /moved)" = " 301 /index.html" ] || complain "the object's redirect: $(visit /moved)"

export TF_VAR_tags='{team="web", new="2"}'
tf apply -auto-approve
tf plan -detailed-exitcode
tf destroy -auto-approve
[ -z "$("$bin/catena" ls)" ] || complain "the bucket is left"
grep 'status=5' "$work/one.log" && complain "the provider asked for something that the gateway refuses"
verdict
