#!/usr/bin/env bash
# An encryption key is retired, and every version stays readable. s3_rekey.py has the checks.
# Usage: s3_rekey.sh BIN [OLDER_BIN]. With OLDER_BIN, the third gateway is that of an earlier release.
# shellcheck source=tests/integration/lib/gateways.sh
. "$(dirname "$0")/../lib/gateways.sh"
released=${2:-$bin}

umask 077
for name in old new other; do openssl rand -hex 32 >"$work/$name"; done
cat "$work/new" "$work/old" >"$work/both"
urls=()
for name in old new; do
    start "$name" --encryption-keys "$work/$name" --workers 16
    urls+=("$url")
done
bin=$released start released --encryption-keys "$work/new" --workers 4
good python3 "$(dirname "$0")/s3_rekey.py" "$bin/catena" "$work" "${urls[@]}" "$url"
tell
verdict
