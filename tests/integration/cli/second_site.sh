#!/usr/bin/env bash
# second_site.sh BIN HELPERS CASE...: runs second_site.py in a network of its own, where it can use the manual's ports.
set -u
# shellcheck source=tests/integration/lib/skip.sh
. "$(dirname "$0")/../lib/skip.sh"
if [ "${INSIDE:-}" != yes ]; then
    namespaces=-n
    unshare "$namespaces" true 2>/dev/null || namespaces=-rn
    unshare "$namespaces" true 2>/dev/null || no_namespaces
    INSIDE=yes exec unshare "$namespaces" "$0" "$@"
fi
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
ip link set lo up
unset "${!CATENA_@}" "${!AWS_@}" NOTIFY_SOCKET HTTP_PROXY http_proxy
cd "$work" && umask 077
HOME=$work PATH=$bin:$2:$PATH python3 "$here/second_site.py" "${@:3}" || complain "second_site.py"
