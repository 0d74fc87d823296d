#!/usr/bin/env bash
# server.sh BIN CASE...: `catena server` on one host. The test has its own network and mounts, so it uses the default
# ports, and its commands can find no other server.
set -u
# shellcheck source=tests/lib/namespaces.sh
. "$(dirname "$0")/../../lib/namespaces.sh"
in_namespaces "-nm -rnm" "$@"
# shellcheck source=tests/integration/lib/daemons.sh
. "$(dirname "$0")/../lib/daemons.sh"
# shellcheck source=tests/integration/cli/server_mishaps.sh
. "$repository/tests/integration/cli/server_mishaps.sh"
# shellcheck source=tests/integration/cli/server_alarms.sh
. "$repository/tests/integration/cli/server_alarms.sh"
unset "${!CATENA_@}" "${!AWS_@}" NOTIFY_SOCKET STATE_DIRECTORY HTTP_PROXY http_proxy
export PATH=$bin:$PATH AWS_EC2_METADATA_DISABLED=true AWS_DEFAULT_REGION=us-east-1

# ---- helpers: each case runs in a directory of its own ----

launch() {
    "$@" >out 2>log &
    pid_of[server]=$!
}
await() { catena health -q "$1" --wait 60 || die "$(tail -n 5 log)"; }
serve() {
    launch catena server --chains 4 --buckets data "$@"
    await ready
}
crash() {
    kill -KILL "${pid_of[server]}"
    { wait "${pid_of[server]}"; } 2>/dev/null
}
must() { "$@" >/dev/null || complain "line ${BASH_LINENO[0]}: $*"; }
is() { [ "$2" = "$1" ] || complain "line ${BASH_LINENO[0]}: \"$2\" instead of \"$1\""; }
http() { curl -s -o /dev/null -w '%{http_code}' --max-time 30 "$@"; }
s3() { # ID:SECRET PATH CURL_OPTION...
    http --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -u "$1" "127.0.0.1:8333/$2" "${@:3}"
}
child() { sed -nE "s/.* event=process_started name=$1[-0-9]* pid=//p" log | tail -n 1; }
is_replaced() { [ "$(child "$1")" != "$2" ]; }
disk() { # DIR SIZE
    mkdir -p "$1"
    mount -t tmpfs -o "size=${2:-1g}" tmpfs "$1" || skip "tmpfs cannot be mounted here"
    mounts+=("$PWD/$1")
}
wipe() { find "$1" -mindepth 1 -delete; }
store_files() {
    mkdir -p files
    head -c 2000000 /dev/urandom | split -b 100000 - files/
    must catena cp -qr files catena:data/files
}
check_files() {
    rm -rf back
    { catena cp -qr catena:data/files back && diff -r files back; } || complain "line ${BASH_LINENO[0]}: data differs"
}

# ---- cases ----

case_bad_options() {
    refused 2 'directory is required' catena server
    refused 2 'CATENA_CHAINS.*a number' env CATENA_CHAINS=many catena server d
    refused 2 'HOST:PORT' catena server --s3-listen 9000 d
    refused 2 '8 to 128' env CATENA_ROOT_SECRET=short catena server d
    refused 2 'both set' env CATENA_ROOT_SECRET=a-long-secret CATENA_ROOT_SECRET_FILE=f catena server d
    refused 2 'absent' env CATENA_ROOT_SECRET_FILE=absent catena server d
    install -m 600 /dev/null empty
    refused 2 '8 to 128' catena server --root-secret-file empty d
    refused 2 'bucket "Photos"' catena server --buckets Photos d
    refused 2 'NAME:versioning' catena server --buckets photos:public d
    refused 2 'key 2 .*twice' env CATENA_ACCESS_KEYS='app secret-one *:read; app secret-two *:read' catena server d
    refused 2 'key 1 ' env CATENA_ACCESS_KEYS='app secret-one photos:all' catena server d
    refused 2 'manages this option' catena server --node-option id=3 d
    refused 2 'at least 16' catena server --peers 127.0.0.1 d
    refused 2 'at least 16' env CATENA_CLUSTER_SECRET=short catena server d
    refused 2 'not HOST or' catena server --peers a/b d
    refused 2 'advertise' catena server --advertise a/b d
    refused 2 '^catena: master.*settle' catena server --master-option settle=soon d
    refused 2 '^catena: node.*colour' catena server --node-option colour=red d
    refused 2 '^catena: gateway.*colour' env CATENA_GATEWAY_OPTIONS='region=x colour=red' catena server d
    refused 2 'sigv2 must be' catena server --gateway-option sigv2=maybe d
    refused 2 'absent cannot be opened: No such' env CATENA_GATEWAY_OPTIONS='tls-cert=absent tls-key=absent' catena server d
    refused 2 's3-listen and --admin-listen both use port 8334' catena server --s3-listen :8334 d
    refused 2 'cluster-port takes 7000 to 7002' catena server --s3-listen :7002 d
    refused 2 'metrics-listen takes 8332 to 8333' catena server --metrics-listen 0.0.0.0:8332 d
    must test ! -e d
}

case_warnings() {
    local link=tcp://127.0.0.1:8333
    CATENA_ROOT_SECERT=a-long-secret CATENA_SERVICE_HOST=127.0.0.1 CATENA_SERVICE_PORT_S3=8333 CATENA_PORT=$link \
        CATENA_PORT_8333_TCP_PROTO=tcp CATENA_CLUSTER_PORT=$link CATENA_ZONE=z CATENA_GATEWAY_OPTIONS=region=x \
        serve --replicas 3 --health-listen 127.0.0.2:8334 d
    is 1 "$(grep -c unknown_variable log)"
    must grep 'unknown_variable .*CATENA_ROOT_SECERT.* similar=CATENA_ROOT_SECRET$' log
    is 0 "$(grep -c a-long-secret log)"
    must grep 'level=warning event=too_few_disks .*set replicas 1' log
    must catena admin set replicas 1
    await replicated
    stop server
}

case_restarts() {
    local role pid check
    serve d --metrics-listen :8340
    store_files
    for role in node master gateway node; do
        pid=$(child "$role")
        kill -KILL "$pid"
        until_true 30 "the $role is restarted" is_replaced "$role" "$pid"
        await replicated
        check_files
    done
    await replicated
    for check in live ready started replicated; do is 200 "$(http "127.0.0.1:8335/health/$check")"; done
    is 404 "$(http 127.0.0.1:8335/health/other)"
    is "there are /health/live, /health/ready, /health/started, /health/replicated and /metrics" \
        "$(curl -s --max-time 30 127.0.0.1:8335/health/other)"
    is 200200 "$(http 127.0.0.1:8340/metrics)$(http 127.0.0.1:8341/metrics)"
    kill -HUP "${pid_of[server]}"
    for role in node master gateway; do until_true 30 "the $role reloads" grep -E "process=$role.* event=[a-z_]*reloaded" log; done
    is 4 "$(curl -s 127.0.0.1:8335/metrics | awk '/^catena_server_process_failures/ { n += $2 } END { print n }')"

    kill -STOP "$(child master)"
    until_true 30 "a hanging master is noticed" bash -c '! catena health'
    is 503200 "$(http 127.0.0.1:8335/health/ready)$(http 127.0.0.1:8335/health/live)"
    kill -CONT "$(child master)"
    await ready

    crash
    serve d
    check_files
    crash
    for role in node master gateway; do until_true 30 "the $role dies with the server" is_gone "$(child "$role")"; done
}

case_killed_early() {
    local event line
    mkfifo events
    for event in directory_added process_started founded node-registered chains-initialized access_key_created bucket_created; do
        rm -rf a b
        catena server --chains 4 --buckets data:object-lock --allow-same-disk a b >out 2>events &
        pid_of[server]=$!
        while read -r -t 60 line || die "no $event"; do [[ $line != *" event=$event "* ]] || break; done <events
        crash
        serve --buckets data:object-lock --allow-same-disk a b
        await replicated
        must catena put -q --legal-hold log data/log
        must status_is '(.nodes | length) == 2'
        stop server
    done
}

# The state after a crash between the creation of the chains and the node's first write.
forget_chains() {
    crash
    until_true 30 "the node is gone" flock -n d/node/catena.lock true
    rm -r d/node
    sed -i 's/"served": true/"served": false/' d/volume
}

case_chains_never_stored() {
    launch catena server --chains 4 d
    await ready
    forget_chains
    serve d && store_files
    say "with a bucket, this is data loss and needs an operator"
    forget_chains
    launch catena server d
    refused 1 'chains to serve' catena health --wait 10
    stop server
}

# As in a container: PID 1, a user without a home or a passwd entry, no environment, and only the volume writable.
case_pid_1() {
    local pid as_user=(setpriv --reuid 54321 --regid 54321 --clear-groups env -i)
    "${as_user[@]}" true 2>/dev/null || { skip_part "another user needs root" && return; }
    chmod 755 "$work"
    mkdir bin closed
    cp "$bin"/catena{,-master,-node,-gateway} bin
    refused 1 'user 54321 may not write.*chown' "${as_user[@]}" bin/catena server closed
    refused 1 'cannot create' "${as_user[@]}" bin/catena server closed/d
    disk d
    mkdir -m 700 d/lost+found
    # shellcheck disable=SC2016 # the inner shell expands them
    launch unshare -pf --mount-proc --kill-child bash -ec \
        'for m in / "$(stat -c %m /tmp)"; do mount -o remount,bind,ro "$m"; done; exec "$@"' - \
        setpriv --pdeathsig KILL "${as_user[@]:1}" bin/catena server --chains 4 --buckets data d
    must "${as_user[@]}" bin/catena health --wait 60
    must "${as_user[@]}" bin/catena put log data/log
    refused 2 'no masters' catena ls # another user's server is used only on request
    CATENA_SERVER=d must catena stat data/log
    pid=$(pgrep -P "${pid_of[server]}")
    kill -KILL "$(pgrep -P "$pid" catena-node)" # its worker becomes an orphan
    until_true 30 "the node has died" grep process_exited log
    CATENA_SERVER=d must catena stat data/log
    until_true 10 "no zombie is left" bash -c "! pgrep -P $pid -r Z"
    kill -TERM "$pid"
    must wait "${pid_of[server]}"
}

case_ports() {
    serve a
    refused 1 'in use by process' catena server a
    refused 1 '8333.*--s3-listen' catena server b
    refused 1 '8334.*--admin-listen' catena server --s3-listen :9000 b
    refused 1 '8335.*--health-listen' catena server --s3-listen off b
    must test ! -e b/volume
    refused 1 '^catena: .*7000.*--cluster-port' catena server --s3-listen off --health-listen off b
    must catena status --check
    stop server
    refused 1 '^catena: gateway cannot start' catena server --gateway-option audit-log=absent/log b
    serve b
    store_files
    stop server
    serve b --cluster-port 7100
    check_files
    stop server
}

case_stops() {
    local upload
    CATENA_ROOT_SECRET=a-long-secret serve d
    head -c 400000 /dev/urandom >slow
    s3 admin:a-long-secret data/slow -v -T slow -H 'Expect: 100-continue' --limit-rate 200k >answer 2>trace &
    upload=$!
    until_true 30 "the upload has begun" grep '100 Continue' trace
    stop server
    wait "$upload"
    is 200 "$(<answer)"

    launch catena server d
    await live
    stop server

    say "without a master, the gateway is not waited for"
    serve d --stop-timeout 10m
    kill -STOP "$(child master)" "$(child gateway)"
    kill -TERM "${pid_of[server]}"
    until_true 60 "the gateway is killed" is_gone "$(child gateway)"
    kill -CONT "$(child master)"
    must wait "${pid_of[server]}"

    serve d --stop-timeout 1s
    must catena stat data/slow
    kill -STOP "$(child node)"
    kill -TERM "${pid_of[server]}"
    wait "${pid_of[server]}"
    is 1 $?
    must grep 'longer than --stop-timeout' log
    until_true 30 "the hanging node is killed" is_gone "$(child node)"
}

case_discovery() {
    serve a
    pid_of[first]=${pid_of[server]}
    CATENA_SERVER=b serve b --buckets other --s3-listen off --health-listen off --cluster-port 7100
    refused 6 '2 servers.*CATENA_SERVER' catena ls
    CATENA_SERVER=b must catena ls other
    CATENA_SERVER=a refused 3 'other' catena ls other
    stop server
    CATENA_SERVER=b refused 6 'no catena server' catena ls
    CATENA_SERVER=off refused 2 'no masters' catena ls
    must catena ls data
    is 2 "$(catena version | grep -cE '^ *(master|node) +[0-9]')"
    stop first
}

# The manual's example, with a generated root key and the server's own certificates.
case_admin_api() {
    local example
    example=$(sed -n '/^    api() {/,/^$/p' "$repository/docs/reference/admin-api.md")
    serve d
    CATENA_ROOT_SECRET=$(sed -n 's/^secret: //p' out) must bash -ec "$example"
    must grep 'event=admin_change .*operation=CreateKey key="admin" target="app"' log
    if ip link add outside type veth peer name other 2>/dev/null; then
        ip addr add 192.0.2.1/24 dev outside && ip link set other up && ip link set outside up
        until_true 10 "share links get an address" bash -c "curl -s 127.0.0.1:8334/service | grep -F 192.0.2.1"
        ip link delete outside
    else
        skip_part "veth devices cannot be created here"
    fi
    refused 1 "needs an operator's certificate" catena-gateway --admin-api --certificate d/host/gateway.pem
    stop server
}

answers() { [ "$(http --aws-sigv4 aws:amz:us-east-1:s3 -u "$2" 127.0.0.1:8334/v1/keys)" = "$1" ]; }

case_admin_right() {
    local -x CATENA_ROOT_SECRET=root-secret CATENA_ACCESS_KEYS='app app-secret *:owner'
    serve d --master-option features-max=8
    must answers 403 admin:root-secret
    stop server
    serve d
    must catena admin set features 9
    until_true 30 "the root key gets the right without a restart" answers 200 admin:root-secret
    must answers 403 app:app-secret
    must catena admin key set app --expires 24h
    stop server
    serve d --gateway-option admin-api=false
    must answers 404 admin:root-secret
    stop server
}

case_keys() {
    local secret
    serve d
    secret=$(sed -n 's/^secret: //p' out)
    stop server
    (umask 077 && echo first-secret >root && printf '# comment\napp semi;colon data:write,kept:read\r\n' >keys)
    echo kept:object-lock >buckets
    CATENA_DIRS=d CATENA_ZONE='' CATENA_BUCKETS_FILE=buckets CATENA_ACCESS_KEYS_FILE=keys launch catena server
    await ready
    is "" "$(<out)"
    is 200 "$(s3 "admin:$secret" data)"
    is 200200 "$(s3 'app:semi;colon' data/x -T root)$(s3 'app:semi;colon' kept)"
    stop server

    CATENA_ROOT_SECRET_FILE=root CATENA_ACCESS_KEYS='app "next-secret" data:read' serve d
    is 2 "$(grep -c 'level=warning event=access_key_secret_replaced' log)"
    must grep 'level=warning event=access_key_grants_replaced id=app' log
    is 403200 "$(s3 "admin:$secret" data)$(s3 admin:first-secret kept)"
    is 403200 "$(s3 'app:semi;colon' data/x)$(s3 app:next-secret data/x)"
    is 403403 "$(s3 app:next-secret data/x -T root)$(s3 app:next-secret kept)"
    is 0 "$(grep -c next-secret "/proc/$(child gateway)/environ")"
    must catena admin key create other
    is "" "$(catena admin key revoke -q other 2>&1)"
    refused 0 'declared.*grants back' catena admin key grant app kept:read
    refused 0 'declared secret is valid again' catena admin key rotate app
    refused 0 'if the settings of a catena server declare' env CATENA_SERVER=off catena admin key rotate app \
        --masters 127.0.0.1:7000 --certificate d/host/operator.pem
    is 1 "$(curl -s --aws-sigv4 aws:amz:us-east-1:s3 -u admin:first-secret --json '{}' \
        127.0.0.1:8334/v1/keys/app/rotate | grep -c 'declared secret is valid again')"
    refused 0 'declared.*valid again' catena admin key revoke admin
    refused 0 'declared.*valid again' catena admin key revoke app
    stop server
    serve d
    is "" "$(<out)"
    stop server
}

case_complete_at_once() {
    local i
    for i in 1 2 3 4; do
        serve "$i" --s3-listen off
        must catena append -q - data/log <<<line
        must catena mb --object-lock kept
        stop server
    done
}

case_bad_directories() {
    disk a && disk b && disk readonly
    mount -o remount,ro readonly
    mkdir used && touch used/letter file && ln -s a link
    refused 1 'same disk' catena server one two
    refused 1 'overlap' catena server a link
    refused 1 'overlap' catena server one one/below
    refused 1 'other files, such as letter' catena server used
    is letter "$(ls used)"
    refused 1 'not a directory' catena server file
    refused 1 'below a file' catena server file/d
    refused 1 'read-only' catena server a readonly
    serve b && stop server
    serve a && store_files && stop server
    refused 1 'belongs to cluster' catena server a b
    cp -a a copy
    refused 1 'both hold node' catena server a copy
    truncate -s 20 copy/volume{,.copy}
    refused 1 'volume is corrupt' catena server copy
    rm copy/volume{,.copy}
    refused 1 'no file .volume' catena server copy
    serve a && check_files && stop server
}

has_replicas() { status_is "(.nodes | length) == $1 and all(.chains[]; .members | length == $1)" && catena status --check; }

case_disks_change() {
    disk a && disk b && disk c
    serve a && store_files && stop server
    say "added"
    serve b c a
    until_true 90 "three replicas" has_replicas 3
    stop server
    say "reordered"
    serve c a b && await replicated && check_files && stop server
    say "missing"
    serve a c && check_files && store_files
    refused 1 'all its replicas' catena health replicated
    stop server
    say "back"
    serve a b c && await replicated && check_files && stop server
    say "broken"
    echo garbage | tee c/node/identity >c/node/identity.copy
    serve a b c && check_files && stop server
    say "replaced"
    wipe c
    serve a b c && await replicated && check_files
    until_true 120 "the old node is gone" has_replicas 3
    stop server
}

case_disk_fails() {
    local gateway
    disk a && disk b && disk c
    serve a b c && await replicated && store_files
    say "a disk becomes read-only while the host runs, and is repaired"
    gateway=$(child gateway)
    mount --bind -o ro c c
    until_true 30 "the alarm" has_alarm 'runs without 1 of its 3 disks: .*/c: Read-only'
    check_files && store_files
    refused 1 'out of service' catena health replicated
    must umount c
    until_true 90 "the disk is back" has_replicas 3
    is "$gateway" "$(child gateway)"
    must catena mb later
    stop server

    say "the master's disk is read-only at the start"
    mount -o remount,ro a
    serve a b c && check_files && store_files
    must catena ls later
    until_true 30 "the alarm" has_alarm '/a: Read-only'
    refused 1 'out of service' catena health started
    mount -o remount,rw a
    until_true 90 "the disk is back" has_replicas 3

    say "the master's new disk fails while the host runs"
    must catena mb last
    mount --bind -o ro b b
    until_true 60 "the master moves again" grep 'master_moved from=.*/b" to=' log
    await ready && check_files
    must catena ls last
    must umount b
    until_true 90 "the disk is back" has_replicas 3
    stop server
}

case_not_mounted() {
    local units=/run/systemd/system
    disk shelf && disk b && mkdir a c && mount --bind shelf a
    serve a b && store_files && stop server
    say "the only master's disk: the host waits for it"
    umount a
    launch catena server a b
    until_true 30 "the reason" grep 'server_waiting.*/a is not mounted' log
    is "" "$(ls -A a)"
    mount --bind shelf a
    await ready && check_files && stop server
    umount a

    say "as systemd and containers show a bare mount point"
    mount --bind a a
    launch catena server a b
    until_true 30 "the reason" grep 'server_waiting.*/a is not mounted' log
    stop server
    umount a && mount --bind c a
    launch catena server a b
    until_true 30 "the reason" grep 'server_waiting.*/a is not mounted' log
    stop server
    umount a

    say "no disk is mounted"
    mount -t tmpfs tmpfs /run && mkdir -p "$units"
    printf '[Mount]\nWhere=%s\n' "$PWD/a" >"$units/disk.mount"
    refused 1 '/a is not mounted, although' catena server a
    umount /run
    if [ -f /etc/fstab ]; then
        echo "LABEL=disk $PWD/a/ ext4 nofail" >fstab
        mount --bind fstab /etc/fstab
        refused 1 '/a is not mounted, although' catena server a/below
        umount /etc/fstab
    fi
    is "" "$(ls -A a)$(ls -A c)"
}

case_subvolumes() {
    truncate -s 200M image && mkdir pool one
    { mkfs.btrfs -q image && mount -o loop image pool; } >/dev/null 2>&1 || { skip_part "btrfs cannot be mounted here" && return; }
    must btrfs subvolume create pool/1
    must btrfs subvolume create pool/2
    must mount -o subvol=1 "$(findmnt -nvo SOURCE pool)" one
    refused 1 'same disk' timeout 20 catena server pool/1 pool/2
    refused 1 'same disk' timeout 20 catena server one pool/2
    umount one pool
}

case_values_dirs() {
    disk ssd1 && disk ssd2 && disk hdd1 && disk shelf && mkdir hdd2 && mount --bind shelf hdd2
    refused 2 'name one for each' catena server --values-dirs hdd1 ssd1 ssd2
    refused 1 'same disk' catena server --values-dirs hdd1/x,hdd1/y ssd1 ssd2
    refused 1 'same disk' catena server --values-dirs hdd1,hdd2 ssd1/.x ssd1/.y
    local -x CATENA_VALUES_DIRS='hdd{1...2}'
    serve 'ssd{1...2}' && await replicated && store_files && stop server
    is "" "$(find ssd? -name '*.seg')"
    must compgen -G 'hdd2/values/*.seg'
    say "a hard disk is not mounted"
    umount hdd2
    serve ssd1 ssd2 && check_files
    until_true 30 "the alarm" has_alarm 'hdd2 is not mounted'
    is "" "$(ls -A hdd2)"
    say "an empty one is mounted, and then the right one"
    disk hdd2
    until_true 60 "the node says what to do" has_alarm 'ssd2 cannot start: .*values of this node are not in'
    mount --bind shelf hdd2
    until_true 90 "the disk is back" has_replicas 2
    stop server
    umount hdd2
}

case_node_removed() {
    serve --replicas 1 --allow-same-disk a b
    must catena admin node-drain 102 --wait
    must catena admin node-remove 102
    until_true 30 "the node has ended" grep 'process_exited name=node-102' log
    must catena health started
    refused 1 node-102 catena health replicated
    stop server
    serve --replicas 1 a b
    refused 1 node-102 catena health started
    say "it is taken back while it waits for its next start"
    until_true 60 "the pauses are long" grep 'process_exited name=node-102 .*restart_ms=6400' log
    refused 1 'node-102 to start.*refuses this node: node 102: it was drained.*empty directory.*node-undrain' catena health started
    grep -q 'event=halted err=WRONG_DISK text=.*node-undrain' log || complain "the log event has no remedy"
    sleep 3 # longer than a node that stands by takes between two requests
    must catena admin node-undrain 102
    await replicated
    must catena admin node-drain 102 --wait
    must catena admin node-remove 102
    stop server
    serve --replicas 1 a && await started && await replicated && stop server
}

case_master_lost() {
    disk a && disk b && disk c
    CATENA_ROOT_SECRET=a-long-secret serve a b c
    store_files && stop server
    refused 1 '--restore .*master.backup' catena server b c
    serve a b c && await replicated && check_files && stop server
    cp -a a former
    wipe a
    refused 1 '--restore .*master.backup' catena server a b c
    serve --restore b/master.backup a b c
    await replicated && check_files
    is 200 "$(s3 admin:a-long-secret data/files/aa)"
    stop server
    say "the disk with the former master returns"
    serve a b c && store_files && stop server
    serve former a b c && await replicated && check_files && stop server
    say "a restore beside a master says what to move aside"
    cp b/master.backup current
    serve --restore current a b c && stop server
    must grep 'restore_ignored directory=.*/a/master' log
    mv a/master a/master.old
    serve --restore current a b c && check_files && stop server
    must grep 'event=restored' log
}

case_rebuilt() {
    local root=admin:a-long-secret
    disk a && disk b && disk c
    refused 1 'needs a data directory of the cluster' catena server --rebuild-masters a b c
    refused 2 'exclude each other' catena server --rebuild-masters --restore file a b c
    CATENA_ROOT_SECRET=a-long-secret serve a b c && stop server
    cp -a a/master older
    serve a b c && store_files && must catena mb later && stop server

    say "the master was rolled back: its keys are kept"
    cp b/master.backup latest
    rm -r a/master && mv older a/master
    launch catena server --rebuild-masters a b c
    until_true 60 "the alarm" has_alarm 'S3 is closed.*2 of 2.*all access keys'
    check_files
    must catena admin restore-confirm --yes
    await ready
    until_true 30 "S3 is open" s3_answers 200 "$root" data/files/aa
    must test -e a/master/before-rebuild-1/store/CURRENT
    must cmp latest b/backups/before-restore-*.backup
    stop server

    say "the option is left over: it rebuilds nothing, also when the master's disk is not mounted"
    CATENA_REBUILD_MASTERS=true serve a b c
    must grep rebuild_ignored log
    is 200 "$(s3 "$root" data/files/aa)"
    stop server
    refused 1 'no directory holds the master' catena server --rebuild-masters b c
    serve a b c && await replicated && stop server

    say "the master's disk is lost: the rebuild waits for its node until that is given up"
    launch catena server --rebuild-masters b c
    until_true 60 "the node is named" grep 'node 101 is not connected.*without=' log
    stop server
    CATENA_ROOT_SECRET=a-long-secret serve --rebuild-masters --master-option without=101 b c
    check_files
    is 403 "$(s3 "$root" data/files/aa)"
    must catena admin restore-confirm --yes
    until_true 30 "S3 is open" s3_answers 200 "$root" data/files/aa
    stop server
    say "that disk returns"
    serve a b c && await replicated && check_files && stop server

    say "a backup of masters with a lower index does not destroy the stored one"
    serve d && stop server
    cp b/master.backup d/
    serve d && stop server
    must cmp b/master.backup d/backups/before-restore-*.backup
}

has_alarm() { catena status --json --timeout 5 | jq -r .alarms | grep -E "$1"; }
s3_answers() { [ "$(s3 "${@:2}")" = "$1" ]; } # STATUS ID:SECRET PATH

case_up_rebuilt() {
    local -x CATENA_MASTERS
    refused 1 'holds no cluster' catena up --dir c --rebuild-masters
    must catena up --dir c --chains 2
    CATENA_MASTERS=$(jq -r .masters c/cluster.json)
    must catena mb data
    store_files
    refused 1 'still runs' catena up --dir c --rebuild-masters
    must catena down --dir c
    rm -r c/master-[12]
    must catena up --dir c --rebuild-masters
    must has_alarm 'S3 is closed.*all access keys'
    is 3 "$(catena status --json | jq '.masters | length')"
    must catena admin restore-confirm --yes
    must catena down --dir c
    refused 1 'leave out the option' catena up --dir c --rebuild-masters
    must catena up --dir c
    must catena down --dir c
    rm -r c/master-?
    refused 1 'catena up --dir .* --rebuild-masters' catena up --dir c
    must catena down --dir c

    say "a rebuild that waits for a node says so, and is repeated without a stop"
    mv c/node-3 node-3 && touch c/node-3
    catena up --dir c --rebuild-masters --wait 3 2>said && die "the rebuild has not waited"
    must grep 'node 3 is not connected' said
    must test "$(wc -l <said)" -le 5
    refused 1 'is being rebuilt' catena up --dir c
    rm c/node-3 && mv node-3 c/node-3
    say "it is interrupted, and a plain start finishes it"
    catena up --dir c --rebuild-masters --wait 1ms 2>said && die "the rebuild has not ended early"
    until_true 60 "the master is rebuilt" test -e c/master-1/rebuilt
    must catena down --dir c
    must catena up --dir c
    is 3 "$(catena status --json | jq '.masters | length')"
    must test ! -e c/rebuilding
    check_files
    must catena admin restore-confirm --yes
    must catena status --check
    must catena down --dir c
}

flip() { # FILE...: changes a bit in the middle of each
    local file at
    for file in "$@"; do
        at=$(($(stat -c %s "$file") / 2))
        printf '%b' "\\$(printf %03o $(($(od -An -tu1 -j "$at" -N1 "$file") ^ 1)))" |
            dd of="$file" bs=1 seek="$at" conv=notrunc status=none
    done
}

# R138, R139.
case_damaged_files() {
    local small=(d/{volume,host/state,node/identity,master/founded}) before command harm
    serve d && store_files && stop server
    before=$(cat d/volume d/host/state && grep -h disk= d/{node,master}/identity)
    say "a flipped bit in each small file, and in the only master's log"
    flip "${small[@]}" d/host/*.pem d/master/store/*.log
    serve d && check_files
    until_true 10 "status has a notice" status_is '.notices | test("Master 101 repaired")'
    say "damage to both stores while the master runs"
    flip d/master/store{,.copy}/MANIFEST-*
    must catena admin scrub
    is 3 "$(grep -c event=store_rewritten log)"
    say "damage that cannot be repaired is an alarm, until it can"
    mkdir d/master/founded.new && flip d/master/founded
    refused 8 'master 101 cannot verify or repair' catena admin scrub
    must status_is '.is_healthy | not'
    rmdir d/master/founded.new
    must catena admin scrub
    healthy && stop server
    say "missing files"
    rm -r "${small[@]}" d/master/store
    serve d && check_files && stop server
    say "the master's identity, beside an intact store"
    for harm in flip rm; do "$harm" d/master/identity && serve d && stop server; done
    is "$before" "$(cat d/volume d/host/state && grep -h disk= d/{node,master}/identity)"
    say "both stores are damaged: one command"
    flip d/master/store{,.copy}/*.log
    refused 1 'may be lost. Start once with: catena server --restore' catena server d
    read -ra command <<<"$(sed -n 's/.*Start once with: //p' "$work/stderr" | tail -n 1)"
    launch "${command[@]}"
    await ready && check_files && stop server
    must test -e d/master.damaged/store/CURRENT
    say "a --restore that is left over restores nothing"
    rm d/master/store{,.copy}/CURRENT
    for _ in 1 2; do refused 1 'restore is ignored, because it was set before' "${command[@]}"; done
    must test ! -e d/master.damaged.1
}

metric() { curl -s "127.0.0.1:$1/metrics" "${@:3}" | grep -xE -- "$2"; } # PORT LINE CURL_OPTION...

case_backups() {
    local daily
    disk a && disk b
    CATENA_ROOT_SECRET=a-long-secret serve a b
    must metric 8335 'catena_server_backup_timestamp_seconds [0-9]{10}'
    store_files && stop server
    is 600 "$(stat -c %a b/master.backup b/backups/* | sort -u)"

    say "old backups go, a corrupt one is replaced, and a directory that fails holds up no other"
    rm -r a/backups b/backups/* && touch a/backups b/backups/mine b/backups/master-{1999,2999}-01-0{1..7}.backup
    truncate -s -1 b/master.backup
    serve a b
    must grep 'master_backup_failed.*/a' log
    must metric 8335 'catena_server_backup_timestamp_seconds 0'
    must catena admin backup-show b/master.backup
    daily=$(find b/backups -type f -size +0)
    is "$(echo "$daily" b/backups/master-2999-01-0{2..7}.backup b/backups/mine)" "$(echo b/backups/*)"
    until_true 30 "usage is measured" metric 8334 'catena_bucket_bytes\{bucket="data"\} 2000000'
    is "" "$(metric 8334 '.*"data".*' -H 'Host: rebound.example')"
    must catena mb later
    stop server

    say "a daily backup restores the master, and the latest one is kept"
    cp b/master.backup latest
    wipe a
    serve --restore "$daily" a b
    must cmp latest b/backups/before-restore-*.backup
    check_files
    is 200 "$(s3 admin:a-long-secret data/files/aa)"
    stop server
}

key_works() { [ "$(s3 "$1" data)" = 200 ]; }

case_addresses() {
    local host hosts=(127.0.0.1 '[::1]') allow='"Effect": "Allow", "Principal": "*", "Action": "s3:ListBucket"'
    printf '\xef\xbb\xbfa-long-secret\r\n' >secret && chmod 600 secret
    if [ -e /proc/sys/net/ipv6 ]; then echo 1 >/proc/sys/net/ipv6/bindv6only; else hosts=(127.0.0.1); fi
    [ "${#hosts[@]}" = 2 ] || skip_part "IPv6 is not available here"
    serve d --root-secret-file secret --metrics-listen :8340 --gateway-option audit-log=audit
    is 204 "$(s3 admin:a-long-secret 'data?policy=' -X PUT -d "{\"Statement\": [{$allow, \"Resource\": \"arn:aws:s3:::data\",
        \"Condition\": {\"IpAddress\": {\"aws:SourceIp\": [\"127.0.0.1\", \"::1\"]}}}]}")"
    for host in "${hosts[@]}"; do is 200200 "$(http "$host:8333/data")$(http "$host:8341/metrics")"; done

    say "a host name that is taken for a bucket, or is not"
    for host in gateway.localhost data.s3.example.com; do
        curl -s -o answer --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
            -u admin:a-long-secret -H "Host: $host" 127.0.0.1:8333/absent
        must grep "NoSuchBucket.*$host.*--domain" answer
    done

    say "a secret and a policy from Windows"
    printf '\xef\xbb\xbf{"Statement": [{"Effect": "Allow",\r"Action": "s3:*", "Resource": "*"}]}\r' >policy
    printf '\xef\xbb\xbf\r\nanother-secret\r\n' | catena admin key create typed --secret-stdin --policy policy >/dev/null
    until_true 60 "the key works" key_works typed:another-secret
    stop server
    must grep -F '"127.0.0.1"' audit
}

case_full_disk() {
    local i=0
    disk d 300m
    serve d && store_files
    head -c 8000000 /dev/urandom >large
    while catena put -q large "data/large/$i" 2>error; do i=$((i + 1)); done
    must grep -i space error
    stop server
    serve d --node-option purge-grace=1s && check_files
    must catena rm -qr data/large
    until_true 120 "puts work again" catena put large data/again
    stop server
}

for name in "${@:2}"; do
    say "$name"
    mkdir "$work/$name" && cd "$work/$name" || exit 1
    HOME=$PWD "case_$name"
done
