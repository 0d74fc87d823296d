#!/usr/bin/env bash
# Every kind of object, copied in every way (README.md). Usage: sweep.sh BIN COPY_OBJECT [OPTION...]
if [ "${CAN_MOUNT:-}" = "" ]; then
    CAN_MOUNT=no
    unshare --mount sh -c 'mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 probe /mnt 3<>/dev/fuse' 2>/dev/null &&
        CAN_MOUNT=yes exec unshare --mount "$0" "$@"
fi
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"

ports=$(for _ in $(seq 10); do free_port; done)
CAN_MOUNT=$CAN_MOUNT /usr/bin/python3 "$here/sweep.py" "$bin" "$2" "$work" "$ports" "${@:3}" ||
    complain "the copies and docs/reference/copies.md differ"
