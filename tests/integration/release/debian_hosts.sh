#!/usr/bin/env bash
# The Debian packages on three bare hosts: installed as docs/guides/install.md says, configured from their examples, and run as
# their units say. The cluster takes TLS only; files go in and out, through S3 too, and docs/example.c is built there.
#
#   debian_hosts.sh SOURCE [ROOT [PACKAGES]]
#
# Needs root, a Debian mirror and debootstrap. ROOT: a bare Debian 12 that is there already; it is copied. PACKAGES: a
# directory of packages, in place of new ones.
set -uo pipefail
source=$(cd "$1" && pwd)
bare=${2:-}
packages=${3:-}
set -- "$source"
. "$(dirname "$0")/../lib/daemons.sh"
. "$repository/tests/lib/namespaces.sh"
[ "$(id -u)" = 0 ] || skip "making hosts needs root"
for command in ip debootstrap cpack dpkg-shlibdeps; do
    command -v $command >/dev/null || skip "$command is not installed"
done
root=$work/root
declare -A unit_of

ends() { # every host with what runs there, then what every test leaves
    local name
    for name in "${!unit_of[@]}"; do kill -KILL -- "-${unit_of[$name]}" 2>/dev/null; done
    wait 2>/dev/null
    finish
}
trap ends EXIT

say "packages"
[ -z "$packages" ] || cp -r "$packages" "$work/debs"
[ -n "$packages" ] || (cd "$source" && tools/build-packages --out "$work/debs") >"$work/build.log" 2>&1 || die "build-packages: $(tail "$work/build.log")"

say "a bare Debian 12"
if [ -n "$bare" ]; then
    cp -a "$bare" "$root"
else
    debootstrap --variant=minbase bookworm "$root" http://deb.debian.org/debian >"$work/root.log" 2>&1 ||
        die "debootstrap: $(tail "$work/root.log")"
fi
cp -L /etc/resolv.conf "$root/etc/resolv.conf"
mkdir "$root/debs" && cp "$work"/debs/*.deb "$root/debs/"

inside() { env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root DEBIAN_FRONTEND=noninteractive chroot "$root" "$@"; }
install_packages() {
    inside apt-get install -y -q --no-install-recommends "$@" >>"$work/apt.log" 2>&1 || die "apt-get install $*: $(tail "$work/apt.log")"
}
inside apt-get update >"$work/apt.log" 2>&1 || die "apt-get update: $(tail "$work/apt.log")"
say "the packages are installed there"
install_packages $(cd "$root" && ls ./debs/catena_*.deb ./debs/catena-server_*.deb)
inside getent passwd catena >/dev/null || die "no user catena"
! inside find /etc/catena /var/lib/catena -mindepth 1 | grep . || complain "something was configured by itself"

say "three hosts"
new_network switch
add_switch
for host in 1 2 3; do
    new_host $host 10.0.0.$host
    mkdir -p "$work/host-$host/etc" "$work/host-$host/lib"
    chown --reference="$root/etc/catena" "$work/host-$host/etc"
    chmod --reference="$root/etc/catena" "$work/host-$host/etc"
    chown --reference="$root/var/lib/catena" "$work/host-$host/lib"
    chmod --reference="$root/var/lib/catena" "$work/host-$host/lib"
done

# on HOST COMMAND...: from here on also in the root, with the host's own /etc/catena and /var/lib/catena. $rights: options of setpriv.
on() {
    local host=$1
    shift
    nsenter -t "${network_of[$host]}" -n unshare --mount --propagation private bash -c '
        host=$1 root=$2 rights=$3
        shift 3
        mount --bind "$host/etc" "$root/etc/catena" && mount --bind "$host/lib" "$root/var/lib/catena" &&
            mount --bind /dev "$root/dev" && mount -t proc proc "$root/proc" && mount -t tmpfs tmpfs "$root/tmp" || exit 125
        # ProtectSystem=strict: only StateDirectory= and /tmp can be written.
        [ -z "$rights" ] || { mount --bind "$root" "$root/mnt" && mount -o remount,bind,ro "$root/mnt" &&
            mount --bind "$host/etc" "$root/mnt/etc/catena" && mount -o remount,bind,ro "$root/mnt/etc/catena" &&
            mount --bind "$host/lib" "$root/mnt/var/lib/catena" && mount --bind /dev "$root/mnt/dev" &&
            mount -t proc proc "$root/mnt/proc" && mount -t tmpfs tmpfs "$root/mnt/tmp" && root=$root/mnt || exit 125; }
        exec env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root ${CATENA_MASTERS:+CATENA_MASTERS="$CATENA_MASTERS"} \
            ${CATENA_CERTIFICATE:+CATENA_CERTIFICATE="$CATENA_CERTIFICATE"} \
            chroot "$root" ${rights:+setpriv $rights} "$@"' on "$work/host-$host" "$root" "${rights:-}" "$@"
}

# serve HOST NAME: what systemctl start catena-NAME does, by what the unit says: User, LimitNOFILE, Restart, ExecStart.
serve() {
    local host=$1 name=$2 unit="$root/usr/lib/systemd/system/catena-$2.service" user files delay start
    [ -e "$unit" ] || unit="$root/lib/systemd/system/catena-$2.service"
    says() { sed -nE "s/^$1=//p" "$unit"; }
    user=$(says User) files=$(says LimitNOFILE) delay=$(says RestartSec) start=$(says ExecStart)
    [ "$(says Restart) $(says StartLimitIntervalSec) $(says NoNewPrivileges)" = "always 0 true" ] || complain "$unit gives up"
    (
        export rights="--reuid $user --regid $user --init-groups --no-new-privs"
        unset CATENA_MASTERS CATENA_CERTIFICATE
        set -m
        { ulimit -n "$files" 2>/dev/null || ulimit -n "$(ulimit -Hn)"; while :; do
            on "$host" $start
            sleep "$delay"
        done; } >>"$work/$name-$host.log" 2>&1 </dev/null &
        echo $! >"$work/$name-$host.pid"
    )
    unit_of[$name-$host]=$(cat "$work/$name-$host.pid")
}
# configure HOST NAME EDIT...: the example with those edits (sed), as /etc/catena/NAME.conf.
configure() {
    local host=$1 name=$2
    shift 2
    sed -E "$@" "$root/usr/share/doc/catena/catena-$name.conf.example" >"$work/host-$host/etc/$name.conf"
}

say "certificates, and the examples edited"
masters=10.0.0.1:7000,10.0.0.2:7000,10.0.0.3:7000
inside sh -c 'mkdir /root/ca && cd /root/ca && catena cert authority && catena cert issue master 1 2 3 &&
    catena cert issue node 1 2 3 && catena cert issue gateway 1 && catena cert issue operator && catena cert issue client 1' \
    >"$work/cert.log" 2>&1 || die "catena cert: $(cat "$work/cert.log")"
for host in 1 2 3; do
    for name in master node; do
        cp "$root/root/ca/$name-$host.pem" "$work/host-$host/etc/$name.pem"
    done
    configure $host master -e "s/^id = .*/id = $host/; s/^advertise = .*/advertise = 10.0.0.$host:7000/" \
        -e 's/^# (bootstrap = ).*/\1true/; s/^# (certificate = )/\1/; s/^# (tls = )/\1/'
    configure $host node -e "s/^id = .*/id = $host/; s/^advertise = .*/advertise = 10.0.0.$host:7100/" \
        -e 's/^# (certificate = )/\1/; s/^# (tls = )/\1/'
done
cp "$root/root/ca/gateway-1.pem" "$work/host-1/etc/gateway.pem"
configure 1 gateway -e 's/^# (certificate = )/\1/'
for host in 1 2 3; do
    inside chown catena:catena /etc/catena
    chown "$(inside id -u catena):$(inside id -g catena)" "$work/host-$host"/etc/*.pem
done

say "masters and nodes start"
for host in 1 2 3; do serve $host master && serve $host node; done
export CATENA_MASTERS=$masters CATENA_CERTIFICATE=/root/ca/operator.pem
has_nodes() { on 3 catena status --json --timeout 5 | jq -e '[.nodes[] | select(.state == "alive")] | length == 3'; }
until_true 60 "three nodes" has_nodes
on 3 catena admin init --chains 16 --replicas 3 >/dev/null || die "init"
until_true 60 "the cluster is healthy" on 3 catena status --check
user=$(ps -o uid= -p "$(sed -nE 's/.* event=started .* pid=([0-9]+) .*/\1/p' "$work/node-1.log")")
[ "$((user))" -eq "$(inside id -u catena)" ] || complain "the node runs as user $user"

say "files go in and come out"
mkdir -p "$root/srv/in/dir" && head -c 5000000 /dev/urandom >"$root/srv/in/dir/large" && echo small >"$root/srv/in/small"
on 3 catena mb -q kept && on 3 catena cp -q -r /srv/in catena:kept/tree || complain "no copy in"
on 2 catena cp -q -r catena:kept/tree /srv/out && diff -r "$root/srv/in" "$root/srv/out" || complain "the copy differs"
CATENA_CERTIFICATE=/root/ca/client-1.pem on 2 catena ls kept >/dev/null || complain "a client is kept out"
CATENA_CERTIFICATE= on 2 catena ls --timeout 1 2>"$work/err" && complain "who has no certificate is let in"
grep 'only TLS is spoken there' "$work/err" >/dev/null || complain "it does not say why: $(cat "$work/err")"

say "a node that was killed comes back"
starts() { grep -c ' event=started ' "$work/node-2.log"; }
has_returned() { [ "$(starts)" -gt 1 ]; }
kill -KILL $(sed -nE 's/.* event=started .* pid=([0-9]+) supervisor=([0-9]+) .*/\1 \2/p' "$work/node-2.log")
until_true 60 "its unit has started it again" has_returned
until_true 90 "the cluster is healthy again" on 3 catena status --check

say "catena up there, and a shell that knows the masters and nothing else"
on 3 bash -c 'catena up --dir /srv/local --masters 1 --nodes 1 --chains 2 --no-gateway --tls-only >/srv/up.log || exit
    only=$(grep -o "CATENA_MASTERS=.*" /srv/up.log)
    env -i "$only" /usr/bin/catena mb -q mine && echo kept | env -i "$only" /usr/bin/catena put -q - mine/file &&
        [ "$(env -i "$only" /usr/bin/catena get mine/file -)" = kept ]
    result=$?
    catena down --dir /srv/local >/srv/down.log && exit $result' >"$work/local.log" 2>&1 || complain "catena up: $(cat "$work/local.log")"

say "S3"
on 3 catena admin key create TESTKEY --grant '*:owner' --json >"$work/key.json" || complain "no access key"
serve 1 gateway
s3() {
    nsenter -t "${network_of[2]}" -n curl -sS --fail --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 \
        -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
        --user "TESTKEY:$(jq -r .secret "$work/key.json")" "$@"
}
until_true 30 "the gateway answers" s3 http://10.0.0.1:8333/
s3 -T "$root/srv/in/dir/large" http://10.0.0.1:8333/kept/by-s3 || complain "no upload by S3"
s3 http://10.0.0.1:8333/kept/by-s3 | cmp - "$root/srv/in/dir/large" || complain "S3 returns something else"

say "a program of one's own"
install_packages gcc libc6-dev pkg-config $(cd "$root" && ls ./debs/libcatena*.deb)
cp "$source/docs/example.c" "$root/srv/"
inside sh -c 'cd /srv && cc -std=c11 -Wall -Wextra -Werror example.c -o example $(pkg-config --cflags --libs catena)' \
    >"$work/cc.log" 2>&1 || complain "docs/example.c: $(cat "$work/cc.log")"
[ "$(CATENA_CERTIFICATE=/root/ca/client-1.pem on 2 /srv/example | head -1)" = world ] || complain "the example does not say world"

say "units, removed again"
for name in "${!unit_of[@]}"; do kill -KILL -- "-${unit_of[$name]}"; done
wait 2>/dev/null
unit_of=()
inside apt-get remove -y -q catena-server >>"$work/apt.log" 2>&1 || complain "remove: $(tail "$work/apt.log")"
[ -d "$root/var/lib/catena" ] || complain "the data's directory was removed"
[ "$failures" -eq 0 ] && say "ok: packages on three hosts"
