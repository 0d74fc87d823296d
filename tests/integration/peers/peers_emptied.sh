#!/usr/bin/env bash
# A disk is emptied under its running master and node. The host notices, and replaces what it held (R131).
#
#   peers_emptied.sh BIN
set -uo pipefail
# shellcheck source=tests/integration/peers/hosts.sh
. "$(dirname "$0")/hosts.sh"

add_host a 1 1G
add_host b 2 1G
add_host c 3 1G
boot a b c
ready a b c
settled a 3
write_batch a || die "a PUT failed"
masters=$(jq -c '[.masters[].id] | sort' "$work/status")

mkdir "$work/c/1/.removed" && mv "$work"/c/1/* "$work/c/1/.removed" && rm -rf "$work/c/1/.removed"
logs c 'event=directory_emptied'
logs c 'node/store was deleted'
await a "([.masters[].id] | sort) != $masters"
settled a 3
has_all_objects c

say "the host starts again with that disk"
shut_down c
boot c
ready c
settled a 3
only_one_cluster_was_created
shut_down a b c
