#!/usr/bin/env bash
# Temporary credentials, issued by one gateway and used at another. `slow` runs what has to wait for a provider or for
# the AWS command line instead, in a network namespace, because the command line chooses its own STS endpoint.
# Usage: sts.sh BIN [slow]
. "$(dirname "$0")/../../lib/namespaces.sh"
[ "${2:-}" != slow ] || in_namespaces -rn "$@"
# shellcheck source=tests/integration/lib/gateways.sh
. "$(dirname "$0")/../lib/gateways.sh"
unset "${!AWS_@}"
export HOME=$work PATH=$bin:$PATH AWS_EC2_METADATA_DISABLED=true AWS_DEFAULT_REGION=us-east-1

echo '{"providers": {}, "role": {}}' >"$work/roles.json"
bad catena-gateway --check-options --sts-roles "$work/roles.json"
grep -q 'roles.json: .*providers and roles' "$work/out" || complain "a bad file of roles is not explained"
echo '{"providers": {}, "roles": {}}' >"$work/roles.json"
chmod 666 "$work/roles.json"
bad catena-gateway --check-options --sts-roles "$work/roles.json"
chmod 644 "$work/roles.json"

sed -i '/AKIATEST/s/$/ admin/' "$work/keys"
start other --admin-api --workers 4 --sigv2 all --audit-log "$work/other.audit"
export STS_OTHER=$url STS_ADMIN=$admin
start issuer --workers 4 --sigv2 all --audit-log "$work/issuer.audit" --sts-roles "$work/roles.json"
export STS_ISSUER=$url

if [ "${2:-}" != slow ]; then
    good /usr/bin/python3 "$here/sts_sessions.py"
    tell 1
else
    export STS_PIP=$repository/build/clients/pip
    [ -x "$STS_PIP/bin/aws" ] || skip "pip could not install the AWS command line"
fi
good /usr/bin/python3 "$here/sts_web.py" "${@:2:1}"
tell 1
# The beginnings of every session token and of every JWT.
! grep -l 'Y2F0ZW5hLXNlc3Npb24\|eyJ' "$work"/{issuer,other}.{log,audit} || complain "a log contains a token"
kill "$pid"
wait "$pid" || complain "the gateway does not stop cleanly"
verdict
