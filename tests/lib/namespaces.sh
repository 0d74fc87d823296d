# shellcheck shell=bash
# How tests in shell make hosts: network namespaces on one switch, without a route to anywhere else.
# shellcheck source=tests/integration/lib/skip.sh
. "$(dirname "${BASH_SOURCE[0]}")/../integration/lib/skip.sh"
declare -A network_of # for each host, a process in its network

# in_namespaces WAYS "$@": starts the script again in a network of its own, or skips it. Each word of WAYS has options of
# unshare, and the first that works is used: with "-nm -rnm", a test gets its own mounts too, and needs no root.
in_namespaces() {
    local way
    if [ "${INSIDE:-}" = yes ]; then
        ip link set lo up || exit 1
        return
    fi
    for way in $1; do
        if unshare "$way" ip link set lo up 2>/dev/null; then INSIDE=yes exec unshare "$way" "$0" "${@:2}"; fi
    done
    no_namespaces
}

# on HOST COMMAND...
on() { nsenter -t "${network_of[$1]}" -n "${@:2}"; }

# adopt_network HOST PID: of a process that is about to unshare its network. The wait also ends if the process does.
adopt_network() {
    network_of[$1]=$2
    while [ "/proc/$2/ns/net" -ef /proc/self/ns/net ]; do sleep 0.01; done
}

# new_network HOST: it lasts until the script ends.
new_network() {
    setpriv --pdeathsig KILL unshare -n --wd / sleep infinity &
    disown $!
    adopt_network "$1" $!
}

# The switch is in the script's own network. A script that stays in the machine's must first call `new_network switch`.
at_switch() { nsenter -t "${network_of[switch]:-$$}" -n "$@"; }

# add_switch [ADDRESS...]: with the addresses at which hosts reach the script. Its MAC address does not follow its ports.
add_switch() {
    local address
    at_switch ip link add switch up address 02:00:00:00:00:01 type bridge || no_namespaces
    for address; do at_switch ip address add "$address/24" dev switch; done
}

# plug_in HOST [ADDRESS...]: links the host's device "cable" to the switch's "port-HOST".
plug_in() {
    local address
    at_switch ip link add "port-$1" up master switch type veth peer name cable netns "${network_of[$1]}" || no_namespaces
    on "$1" sh -c 'ip link set lo up && ip link set cable up'
    for address in "${@:2}"; do on "$1" ip address add "$address/24" dev cable; done
}

# new_host HOST [ADDRESS...]
new_host() { new_network "$1" && plug_in "$@"; }

# set_link HOST up|down: the host notices, as when its cable is pulled.
set_link() { at_switch ip link set "port-$1" "$2"; }

# set_switch up|down: no host notices. Packets vanish, as they do on their way through a real network.
set_switch() { at_switch ip link set switch "$1"; }
