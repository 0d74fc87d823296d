#!/usr/bin/env bash
# Transactions and snapshots on one cluster under random pairs of faults. Chains are split in the first two rounds.
#
#   chaos_bank.sh BIN SECONDS [OPTION...]     OPTION: more options of catena-chaos run, such as --seed
set -uo pipefail
usage='usage: chaos_bank.sh BIN SECONDS [OPTION...]'
bin=${1:?$usage}
seconds=${2:?$usage}
faults=kill-client,kill-worker,chains-split,power-cut-all,kill-leader-and-node,pause-client,cut-link,disk-wiped
faults+=,masters-restored,pause-long,cut-halves,node-drained,power-cut-torn,split-client,kill-leader,cut-one-way
faults+=,kill-host,disk-hang,lose-packets,power-cut-host,delay-one-way,kill-all
output=$(mktemp)
trap 'rm -f -- "$output"' EXIT
"$(dirname "$0")/chaos.sh" "$bin" held --seconds "$seconds" --pairs --only "$faults" --workloads txn,snapshot \
    --pace 15 "${@:3}" | tee "$output" || exit

require() { # EXPRESSION WHAT
    grep -qE -- "$1" "$output" || { echo "FAILED: the run had no $2" >&2 && exit 1; }
}
require '^txn.bank: [1-9][0-9]* commits, [1-9][0-9]* reads and [1-9][0-9]* snapshots' "transfers, audits or snapshots"
require 'chains-split.* [0-9]+ to (9|[1-3][0-9])' "split"
