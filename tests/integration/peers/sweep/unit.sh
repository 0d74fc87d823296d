# shellcheck shell=bash
# shellcheck disable=SC2154 # hosts.sh and daemons.sh set the variables
# Runs host `a` under the shipped systemd units, in a container that shares this machine's /usr. Source it after rig.sh,
# and call run_under_systemd before the host is added. The container stays up; `boot` and `shut_down` act on the service.

inside() { nsenter -t "$init" -a env -i PATH=/usr/local/bin:/usr/bin:/usr/sbin HOME=/ "$@"; }
save_log() { inside journalctl -o cat -u catena-server >"$work/a.log"; }

# The systemd of each cell needs control groups of its own.
make_control_groups() {
    local hierarchy own
    for hierarchy in /sys/fs/cgroup{,/unified,/systemd}; do
        [ -e "$hierarchy/cgroup.procs" ] || continue
        own=$(sed -n 's/^0:://p' /proc/self/cgroup)
        [ "$hierarchy" != /sys/fs/cgroup/systemd ] || own=$(sed -n 's/^[0-9]*:name=systemd://p' /proc/self/cgroup)
        mkdir "$hierarchy$own/${work##*/}" || skip "control groups cannot be created here"
        control_groups+=("$hierarchy$own/${work##*/}")
    done
}

end_container() {
    local status=$?
    if [ -n "$init" ]; then
        save_log
        inside journalctl -o cat >"$work/journal"
        kill -KILL "$init"
        wait "$container"
    fi
    [ ${#control_groups[@]} = 0 ] || find "${control_groups[@]}" -depth -type d -delete
    mounts+=("$work/a")
    return "$status"
}

# run_under_systemd PARENT [SETTING]: the host sees its disks in PARENT, and the server has a drop-in with that setting.
run_under_systemd() {
    local link
    command -v systemd-nspawn >/dev/null || skip "systemd-nspawn is not installed"
    root=$work/root disks_of_a=$1 init='' control_groups=()
    mkdir -p "$root"/{usr/lib,etc/catena,etc/systemd/system/catena-server.service.d,var/lib/catena} "$work/a"
    chown 990:990 "$root/var/lib/catena"
    for link in bin sbin lib lib64; do ln -s "usr/$link" "$root/$link"; done
    cp /usr/lib/os-release "$root/usr/lib/"
    tr -d - </proc/sys/kernel/random/uuid >"$root/etc/machine-id"
    printf '%s\n' root:x:0:0::/:/bin/sh catena:x:990:990::/var/lib/catena:/bin/false >"$root/etc/passwd"
    printf '%s\n' root:x:0: catena:x:990: >"$root/etc/group"
    cp "$repository"/tools/packaging/systemd/*.service "$root/etc/systemd/system/"
    printf '%s\n' '[Service]' "${2:-}" >"$root/etc/systemd/system/catena-server.service.d/override.conf"
    mount -t tmpfs run /run || die "mount" # for what systemd-nspawn leaves there
    # What is mounted here later reaches the service only as it would from a real host: by propagation.
    mount --bind "$work/a" "$work/a" || die "mount"
    mount --make-shared "$work/a"
    trap 'end_container; finish' EXIT
    make_control_groups
}

is_booted() { init=$(pgrep -x -P "$container" systemd) && inside systemctl is-active -q basic.target || ! sleep 0.3; }

start_container() {
    local group
    (
        for group in "${control_groups[@]}"; do echo "$BASHPID" >"$group/cgroup.procs"; done
        exec nsenter -t "${network_of[a]}" -n systemd-nspawn --quiet --directory="$root" --machine="catena-$$" \
            --hostname=a --register=no --keep-unit --link-journal=no --resolv-conf=off --timezone=off --console=passive \
            --bind-ro=/usr --bind-ro="$bin:/usr/local/bin" --bind-ro=/etc/hosts --bind-ro=/etc/nsswitch.conf \
            --bind="$work/a:$disks_of_a" --boot systemd.unit=basic.target
    ) </dev/null >"$work/container.log" 2>&1 &
    container=$!
    until_true 60 "systemd has booted" is_booted
}

eval "plain_$(declare -f boot)"
eval "plain_$(declare -f shut_down)"
eval "plain_$(declare -f at)"

boot() {
    local host
    for host in "$@"; do
        [ "$host" = a ] || { plain_boot "$host" && continue; }
        [ -n "$init" ] || start_container
        chown -f 990:990 "$work"/a/* # an operator gives each new disk to the server
        { env | grep ^CATENA_ && echo "CATENA_DIRS=$disks_of_a/1,$disks_of_a/2"; } >"$root/etc/catena/server.env"
        inside systemctl start --no-block catena-server || die "systemctl start"
    done
}

shut_down() {
    local host
    for host in "$@"; do
        [ "$host" = a ] || { plain_shut_down "$host" && continue; }
        inside systemctl stop catena-server
        [ "$(inside systemctl show --value --property Result catena-server)" = success ] || complain "a did not stop cleanly"
    done
}

at() { if [ "$1" = a ]; then inside catena "${@:2}"; else plain_at "$@"; fi; }

other_gateway_is_ready() { on a curl -sf --noproxy '*' 127.0.0.1:9333/_catena/health/ready || ! sleep 0.3; }
other_cluster_has_nodes() { inside catena status --masters 127.0.0.1:9000 | grep -c ' alive ' | grep -x 2 || ! sleep 0.3; }

# The other units form a cluster of their own on host a, whatever state its disks are in.
other_units_serve() {
    local masters='masters = 127.0.0.1:9000' units=(catena-{master,node,node@2,gateway}) etc=$root/etc/catena
    printf '%s\n' 'id = 1' 'dir = /var/lib/catena/master-1' 'listen = 127.0.0.1:9000' 'masters = 1=127.0.0.1:9000' \
        'bootstrap = true' "cluster = $cluster_uuid" >"$etc/master.conf"
    printf '%s\n' 'id = 1' 'dir = /var/lib/catena/node-1' 'listen = 127.0.0.1:9001' "$masters" >"$etc/node.conf"
    printf '%s\n' 'id = 2' 'dir = /var/lib/catena/node-2' 'listen = 127.0.0.1:9002' "$masters" >"$etc/node-2.conf"
    printf '%s\n' 'listen = 127.0.0.1:9333' 'admin-listen = 127.0.0.1:9334' "$masters" >"$etc/gateway.conf"
    inside systemctl start "${units[@]}" || die "systemctl start"
    until_true 60 "the other units have two nodes" other_cluster_has_nodes
    inside catena admin init --masters 127.0.0.1:9000 --chains 1 --replicas 2 || die "admin init"
    until_true 60 "the other units serve" other_gateway_is_ready
    inside systemctl stop "${units[@]}"
}
