#!/usr/bin/env bash
# `catena import` into a cluster of its own.
#
#   cli_import.sh BIN SCRIPT ARGUMENT...
. "$(dirname "$0")/../lib/gateways.sh"
(umask 077 && openssl rand -hex 32 >"$work/encryption-keys")
start gateway --encryption-keys "$work/encryption-keys"
PYTHONPATH=$PYTHONPATH:$repository/tools/bench python3 "$here/$2" "$bin/catena" "${url#http://}" "$work" "${@:3}" ||
    complain "$2"
verdict
