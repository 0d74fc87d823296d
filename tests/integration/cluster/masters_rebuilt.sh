#!/usr/bin/env bash
# The only master is lost without a backup, and later rolled back. `catena-master --rebuild` keeps every object, version,
# snapshot and lock, and S3 stays closed until the operator has set keys and policies again and confirms.
#
#   masters_rebuilt.sh BIN [OLD]     OLD: the programs of an earlier release, for a second gateway
set -uo pipefail
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
old=${2:-$bin}
command -v s3cmd >/dev/null || skip "s3cmd is not installed"

must() { "$catena" "$@" >"$work/out" 2>&1 || die "catena $*: $(cat "$work/out")"; }
shows() { grep -qE -- "$1" "$work/out" || complain "/$1/ is not in: $(cat "$work/out")"; }
logs() { until_true 60 "$1 logs /$2/" grep -E -- "$2" "$work/$1.log"; }
create_key() { must admin key create "$1" --secret-stdin --grant "$2" <<<"secret-of-$1"; }

start_gateway() { # NAME BIN OPTION...
    "$2/catena-gateway" --listen 127.0.0.1:0 --admin-listen 127.0.0.1:0 --ready-fd 3 "${@:3}" \
        3>"$work/$1.ready" 2>"$work/$1.log" &
    pid_of[$1]=$!
    until_true 30 "$1 is ready" grep -q '^ready' "$work/$1.ready"
    address_of[$1]=$(sed -n 's/.*address=\([^ ]*\) .*/\1/p' "$work/$1.ready")
}
s3() { # KEY ARGUMENT...
    no_proxy='*' s3cmd -c /dev/null --no-ssl --host "${address_of[gateway]}" --host-bucket "${address_of[gateway]}" \
        --region us-east-1 --access_key "$1" --secret_key "secret-of-$1" "${@:2}" >"$work/out" 2>&1
}
answers() { # STATUS GATEWAY KEY PATH CURL-OPTION...; the key "-" is anonymous
    local sign=()
    [ "$3" = - ] || sign=(--aws-sigv4 aws:amz:us-east-1:s3 -u "$3:secret-of-$3" -H x-amz-content-sha256:UNSIGNED-PAYLOAD)
    [ "$(curl -s -o "$work/out" -w '%{http_code}' --max-time 20 --noproxy '*' "${sign[@]}" "${@:5}" \
        "http://${address_of[$2]}/$4")" = "$1" ]
}
expect() { until_true 30 "$2 answers $1 to $3 for /$4" answers "$@"; }
says_closed() { answers 403 gateway "$@" && grep -q 'S3 is closed.*restore-confirm' "$work/out"; }
is_closed() { until_true 30 "/$2 is closed to $1" says_closed "$@"; }
document() { # PATH XML: the owner puts it
    expect 200 gateway OWNER "$1" -X PUT -H 'Content-Type: application/xml' --data-binary "$2" \
        -H "Content-MD5: $(printf %s "$2" | openssl md5 -binary | base64)"
}

master=("$bin/catena-master" --id 1 --dir "$work/master-1")
launch_master() { # in the background: it may wait for nodes
    "${master[@]}" --listen "${address_of[master-1]}" "$@" >"$work/master-1.log" 2>&1 </dev/null &
    pid_of[master-1]=$!
}
has_value() { # FILE OBJECT OPTION...
    rm -f "$work/got"
    { "$catena" get -q --timeout 30 "${@:2}" "$work/got" && cmp "$work/got" "$work/$1"; } || complain "${*:2} is not $1"
}
check_data() {
    has_value small shop/open
    has_value large coded/object
    has_value small vault/object
    has_value large vault/object --version "$first_version"
    has_value large shop@before/open
    refused 10 'lock' "$catena" snapshot rm shop before
    refused 10 'retained' "$catena" rm vault/object --version "$first_version"
}

found 1
for id in 1 2 3; do start_node "$id"; done
must admin init --chains 2
until_true 60 "the newest feature level" status_is '.features >= 10'
healthy
head -c 1500000 /dev/urandom >"$work/large"
echo small >"$work/small"
must mb shop
must mb coded
must mb --object-lock vault
must put "$work/large" shop/open
must snapshot create --lock 1d shop before
for key in open secret; do must put "$work/small" "shop/$key"; done
must put --retain compliance:1d "$work/large" vault/object
must ls --versions vault/object
read -r first_version _ < "$work/out"
must put "$work/small" vault/object
must put "$work/large" coded/object
must admin bucket-coding coded 2+1 --after 0 --wait
create_key OWNER '*:owner'
create_key APP 'shop:write'
echo 'key FILE secret-of-FILE *:owner' >"$work/keys"
chmod 600 "$work/keys"
start_gateway gateway "$bin" --keys "$work/keys"
start_gateway older "$old" --keys "$work/keys"
echo '{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:GetObject",
"Resource":"arn:aws:s3:::shop/secret"}]}' >"$work/policy"
s3 OWNER setpolicy "$work/policy" s3://shop || die "setpolicy: $(cat "$work/out")"
expect 403 gateway APP shop/secret
check_data

say "orders that are refused"
refused 2 'excludes' "${master[@]}" --rebuild --restore "$work/policy"
refused 1 'another process|in use|locked' "${master[@]}" --rebuild
stop master-1
mv "$work/master-1" "$work/lost"
refused 1 'needs --cluster' "${master[@]}" --rebuild
launch_master --rebuild --cluster "$(cat /proc/sys/kernel/random/uuid)"
logs master-1 'no node of cluster'
logs node-1 wrong_cluster
stop master-1

say "a missing node is named, and given up on an order"
stop node-3
launch_master --rebuild --cluster "$cluster_uuid"
logs master-1 'node 3 is not connected.*--without'
stop master-1
launch_master --rebuild --cluster "$cluster_uuid" --without 3
logs master-1 'event=rebuilt .*Set these again.*encryption'
until_true 60 "status has the alarm" status_is '.alarms | test("S3 is closed.*3 of 3 buckets")'
start_node 3
until_true 60 "the node is back" status_is 'all(.chains[]; .members | length == 3)'
check_data

say "S3 is closed, also to keys of a file and on older gateways"
create_key OWNER '*:owner'
create_key APP 'shop:write'
is_closed FILE shop/secret
is_closed OWNER shop/secret
is_closed APP shop/new -X PUT -d value
is_closed - shop/open
is_closed OWNER ''
is_closed OWNER another -X PUT
is_closed OWNER shop -X DELETE
is_closed OWNER 'vault?versioning=' -X PUT
is_closed APP 'shop?policy=' -X DELETE
is_closed - '' -d 'Action=GetCallerIdentity&Version=2011-06-15'
expect 403 older FILE shop/secret
s3 APP ls s3://shop && complain "s3cmd lists a closed bucket"
shows 'S3 is closed'

say "owners set policies and rules again, which opens nothing"
expect 404 gateway OWNER 'shop?policy='
s3 OWNER setpolicy "$work/policy" s3://shop || die "setpolicy: $(cat "$work/out")"
expect 200 gateway OWNER 'shop?policy='
shows shop/secret
document 'shop?publicAccessBlock=' '<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls>
</PublicAccessBlockConfiguration>'
document 'coded?lifecycle=' '<LifecycleConfiguration><Rule><ID>wrong</ID><Status>Enabled</Status><Filter><Prefix></Prefix>
</Filter><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>'
is_closed APP shop/open
expect 403 older FILE shop/open
refused 2 'is opened with' "$catena" admin restore-discard s3 --yes
must admin restore-discard lifecycle coded --yes
must admin restore-discard --yes # none of these names the policy, so it stays
must admin restore-discard policy --yes
must admin restore-discard all shop --yes
must admin restore-confirm
grep -q restore-discard "$work/out" && complain "the hint leads to a discard"
shows 'shop/secret'
shows 'WITHOUT a policy'
shows 'Set them first: access keys'
must admin restore-confirm s3 shop --yes
expect 200 gateway APP shop/open
is_closed OWNER coded/object
must admin restore-confirm --yes
healthy
for gateway in gateway older; do
    expect 200 "$gateway" OWNER coded/object
    expect 200 "$gateway" APP shop/open
    expect 403 "$gateway" APP shop/secret
done
expect 404 gateway OWNER 'coded?lifecycle='
until_true 30 "s3cmd lists the buckets" s3 OWNER ls

say "an option that is left over rebuilds nothing"
stop master-1
launch_master --rebuild --without 3
logs master-1 rebuild_ignored
healthy

say "a rebuild beside working masters is refused"
stop node-3
choose_addresses 2 2
start_node 3 --masters "$CATENA_MASTERS,${address_of[master-2]}"
healthy
refused 1 'follows other masters' "$bin/catena-master" --id 2 --dir "$work/master-2" --listen "${address_of[master-2]}" \
    --cluster "$cluster_uuid" --rebuild
healthy

say "a master that was rolled back is rebuilt on its own directory"
stop master-1
start_master 1
healthy
stop master-1
cp -a "$work/master-1" "$work/copy"
start_master 1
must admin key revoke APP
must mb later
must put "$work/large" later/object
healthy
stop master-1
rm -r "$work/master-1"
cp -a "$work/copy" "$work/master-1"
launch_master --rebuild
logs master-1 'event=rebuilt .*revoked later is back'
until_true 60 "status has the alarms" status_is '.alarms | test("S3 is closed.*4 of 4.*all access keys")'
cmp "$work/copy/identity" "$work/master-1/before-rebuild-1/identity" || complain "the old master is not kept"
[ -e "$work/master-1/before-rebuild-1/store/CURRENT" ] || complain "the old store is not kept"
check_data
has_value large later/object
is_closed FILE later/object
is_closed FILE '' # although the paused keys reach no gateway
is_closed FILE another -X PUT
must admin restore-confirm
shows '^    APP$'
shows shop/secret
must admin key revoke APP
must admin restore-confirm --yes
healthy
expect 200 gateway OWNER later/object
expect 403 gateway OWNER shop/secret
expect 403 gateway APP shop/open

say "nodes that were given up return with writes that the others have missed"
stop node-1
must put "$work/large" shop/secret
must put "$work/small" shop/missed
for process in master-1 node-2 node-3; do stop "$process"; done
mv "$work/master-1" "$work/lost-again"
launch_master --rebuild --cluster "$cluster_uuid" --without 2,3
start_node 1
logs master-1 restore_without
has_value small shop/secret
for id in 2 3; do start_node "$id"; done
until_true 60 "the nodes are back" status_is 'all(.chains[]; .members | length == 3) and (.alarms | test("set aside"))'
must admin recover
check_data
has_value small shop-recovered/missed
has_value large shop-recovered/secret
all_alive
say "done"
