#!/usr/bin/env bash
# Installs the Debian packages in a container, boots its systemd without a network, and runs systemd_guest.sh there.
#
#   systemd.sh BIN          needs root and a Debian mirror
set -euo pipefail
. "$(dirname "$0")/lib.sh"
needs cpack dpkg-shlibdeps
make_root "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" --include=systemd,curl
cpack --config "$1/../CPackConfig.cmake" -D 'CPACK_COMPONENTS_ALL=client;server' -B "$root/debs"
in_root --setenv=DEBIAN_FRONTEND=noninteractive sh -c \
    'apt-get update -qq && apt-get install -qq --no-install-recommends /debs/*.deb >/dev/null'

cp "$here/systemd_guest.sh" "$root/guest.sh"
has_nowait=yes
python3 -c 'import os; os.preadv(0, [bytearray(1)], 0, os.RWF_NOWAIT)' <"$root/guest.sh" 2>/dev/null || has_nowait=no
[ $has_nowait = yes ] || skip_part "TMPDIR does not support direct reads"
cat >"$root/etc/systemd/system/guest.service" <<UNIT
[Unit]
SuccessAction=poweroff
FailureAction=poweroff
[Service]
ExecStart=/guest.sh $has_nowait
RuntimeMaxSec=300
StandardOutput=file:/guest.log
UNIT
in_root --private-network --boot systemd.unit=guest.service
cat "$root/guest.log"
grep -qx 'ok: all units' "$root/guest.log"
