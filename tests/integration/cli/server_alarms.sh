# shellcheck shell=bash
# Cases of server.sh: slips and faults that leave every process running, and that the operator must be told of.

# certify FROM UNTIL [CHAIN_UNTIL]: a certificate for the S3 port, with dates in hours from now.
certify() {
    python3 - "$@" <<'END'
import datetime
import pathlib
import sys

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

key = serialization.load_pem_private_key(pathlib.Path("s3.key").read_bytes(), None)
name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "localhost")])
now = datetime.datetime.now(datetime.timezone.utc)
begin, *ends = (now + datetime.timedelta(hours=int(hours)) for hours in sys.argv[1:])
chain = [x509.CertificateBuilder(name, name, key.public_key(), 1, begin, end).sign(key, hashes.SHA256()) for end in ends]
pathlib.Path("s3.new").write_bytes(b"".join(each.public_bytes(serialization.Encoding.PEM) for each in chain))
pathlib.Path("s3.new").rename("s3.pem")
END
}

case_https_alarms() {
    openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out s3.key || die "no key"
    certify -2000 -1
    CATENA_GATEWAY_OPTIONS="tls-cert=$PWD/s3.pem tls-key=$PWD/s3.key" serve d
    until_true 30 "the warning" grep -q 'event=https_certificate .* expired on' log
    until_true 30 "the alarm" has_alarm 'HTTPS certificate of the gateway on .* expired on'
    catena status --check >/dev/null
    is 9 $?
    must catena health ready # a load balancer has no better host to choose
    say "a certificate for one day is no alarm while it is fresh"
    certify -1 23
    until_true 30 "the alarm ends" catena status --check
    certify -2000 2000 100
    until_true 30 "the chain's alarm" has_alarm 'HTTPS certificate .* expires on'
    certify 24 2000
    until_true 30 "the alarm" has_alarm 'HTTPS certificate .* is not valid before'
    stop server
}

# The gateway reports the cause at once, and the host that it has been unready for a while.
case_unready_alarm() {
    ln -s /dev/full audit
    CATENA_ROOT_SECRET=a-long-secret CATENA_GATEWAY_OPTIONS="audit-log=$PWD/audit audit-required=true" serve d
    must s3 admin:a-long-secret data/key -X PUT -d value
    until_true 30 "the gateway's alarm" has_alarm 'gateway on .* refuses requests: .*audit-log'
    until_true 90 "the host's alarm" has_alarm 'the server is not ready: it waits for .*audit log'
    ln -sfn audit.log audit
    kill -HUP "$(child gateway)"
    until_true 30 "the alarms end" catena status --check
    stop server
}

# troubleshooting.md, "Replace a disk", without a restart.
case_replaced_while_running() {
    disk a && disk b && disk c
    serve a b c && await replicated && store_files
    mount --bind -o ro c c
    until_true 30 "the alarm" has_alarm 'runs without 1 of its 3 disks'
    until_true 30 "the disk is free" umount -R c
    must umount c
    until_true 30 "the alarm" has_alarm '/c is not mounted'
    mount -t tmpfs -o size=1g tmpfs c
    until_true 90 "the new disk is filled" is_whole
    must status_is '[.nodes[].id] == [101, 102, 104]'
    check_files && stop server
}

# A drained disk that is no longer listed is not reported as lost.
case_drained_disk() {
    disk a && disk b && disk c && disk d
    serve a b c d && await replicated
    must catena admin node-drain 104 --wait
    stop server && serve a b c
    until_true 60 "the node is gone" status_is '[.nodes[].id] == [101, 102, 103]'
    until_true 30 "the log says so" grep -q 'event=lost_node_removed node=104' log
    stop server
    must test -s a/host/disks
    is "" "$(grep -l node_replaced {a,b,c}/host/disks)"
}

case_markers() {
    local override
    disk shelf && mkdir a && mount --bind shelf a
    serve a/data && stop server
    say "deleting the directory starts afresh"
    rm -r a/data
    serve a/data && store_files && stop server

    say "the only disk is not mounted"
    umount a
    refused 1 '/a is not mounted, but held .*/a/data .* first run rm' catena server a/data
    # shellcheck disable=SC2154 # daemons.sh sets it
    override=$(sed 's/.* first run //' "$work/stderr")
    is "" "$(ls -A a)"
    mount --bind shelf a
    serve a/data && check_files && stop server
    umount a

    say "the override"
    must eval "$override"
    serve a/data && stop server

    say "the cluster on the bare mount point does not end the guard"
    mount --bind shelf a
    serve a/data && check_files && stop server
    umount a
    is 0 "$(grep -c event=disk_not_mounted log)"
    serve a/data && stop server
    must grep 'event=disk_not_mounted marker=.*/mount-' log
    rm -r a/data
    refused 1 '/a is not mounted' catena server a/data

    say "without a place for markers, the server starts"
    rm -rf a/data
    mount --bind shelf a
    HOME=$PWD/absent serve a/data && stop server
    must test ! -e absent
    say "systemd's directory comes before the home"
    mkdir state
    STATE_DIRECTORY=$PWD/state serve a/data && stop server
    umount a
    refused 1 "rm '$PWD/state/" env STATE_DIRECTORY="$PWD/state" catena server a/data
}
