#!/usr/bin/env bash
# Erasure coding as 4+2 on seven nodes, under random pairs of faults. A round of all faults takes six minutes.
#
#   chaos_coding.sh BIN SECONDS [OPTION...]     OPTION: more options of catena-chaos run, such as --seed or --tls
set -uo pipefail
usage='usage: chaos_coding.sh BIN SECONDS [OPTION...]'
bin=${1:?$usage}
seconds=${2:?$usage}
faults=holders-wiped,power-cut-coding,coding-changed,fragments-corrupt,holders-killed,node-drained,holder-full
faults+=,masters-restored,disk-wiped,chains-split,kill-leader-and-node,power-cut-coding,cut-link,node-replaced
faults+=,disk-older,pause-long,power-cut-torn,disk-rots,cut-halves,coding-changed,disk-hang,kill-worker,power-cut-host
faults+=,kill-cascade,split-client
output=$(mktemp)
trap 'rm -f -- "$output"' EXIT
"$(dirname "$0")/chaos.sh" "$bin" held --seconds "$seconds" --pairs --only "$faults" --coding \
    --workloads coding,snapshot,txn.rename --pace 10 "${@:3}" | tee "$output" || exit
grep -qE '^coding: [1-9][0-9]* stubs' "$output" || { echo "FAILED: the run coded nothing" >&2 && exit 1; }
