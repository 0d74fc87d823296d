#!/usr/bin/env bash
# second_site.sh BIN HELPERS CASE...: runs second_site.py in a network of its own, where it can use the manual's ports.
set -u
# shellcheck source=tests/lib/namespaces.sh
. "$(dirname "$0")/../../lib/namespaces.sh"
in_namespaces "-n -rn" "$@"
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
unset "${!CATENA_@}" "${!AWS_@}" NOTIFY_SOCKET HTTP_PROXY http_proxy
cd "$work" && umask 077
HOME=$work PATH=$bin:$2:$PATH python3 "$here/second_site.py" "${@:3}" || complain "second_site.py"
