#!/usr/bin/env bash
# chaos_campaign.sh BIN ARGUMENT...: a campaign of catena-chaos in which every promise holds. Its files stay only if one did not.
set -uo pipefail
. "$(dirname "$0")/../lib/skip.sh"
dir=$(mktemp -d "${TMPDIR:-/tmp}/chaos-campaign-XXXXXX")
"$1/catena-chaos" campaign --dir "$dir/rounds" "${@:2}" | tee "$dir/output" || exit 1
skips_of_chaos "$dir/rounds/report.txt"
rm -rf -- "$dir"
