#!/usr/bin/env bash
# Writes the images that the nodes import to DIRECTORY, without a registry or a container engine.
#
#   images.sh DIRECTORY BIN RELEASED_BIN
#
#   localhost/catena:current, localhost/catena:released   the programs of BIN and RELEASED_BIN
#   localhost/curl:1                                      this machine's curl and sh, for `helm test`
#   localhost/pause:1                                     holds the namespaces of each pod
set -euo pipefail
. "$(dirname "$0")/../lib/paths.sh"
mkdir -p "$1"
images=$(cd "$1" && pwd)
root=$images/root

# pack NAME CONFIG: turns $root into an image.
pack() {
    local parts=$images/parts digest
    mkdir "$parts"
    chmod 755 "$root"
    tar -C "$root" --numeric-owner -cf "$parts/layer.tar" .
    digest=$(sha256sum <"$parts/layer.tar" | cut -c1-64)
    jq -n --argjson config "$2" --arg layer "sha256:$digest" \
        '{architecture: "amd64", os: "linux", config: $config, rootfs: {type: "layers", diff_ids: [$layer]}}' >"$parts/config.json"
    jq -n --arg name "localhost/$1" '[{Config: "config.json", RepoTags: [$name], Layers: ["layer.tar"]}]' >"$parts/manifest.json"
    tar -C "$parts" -cf "$images/${1/:/-}.tar" manifest.json config.json layer.tar
    rm -r "$parts" "$root"
}

# catena_image TAG BIN: as the last two stages of the Containerfile make it.
catena_image() {
    install -D -t "$root/usr/bin" "$2"/catena{,-master,-node,-gateway}
    "$repository/tools/packaging/container/assemble" amd64 "$root"
    pack "catena:$1" '{"Entrypoint": ["catena"], "Cmd": ["server", "/data"], "User": "10001:10001", "Env": ["PATH=/usr/bin"],
        "Volumes": {"/data": {}}}'
}

umask 022
catena_image current "$2"
catena_image released "$3"

for file in /bin/sh /usr/bin/curl $(ldd /bin/sh /usr/bin/curl | grep -oP '/\S+(?= \()'); do install -D "$file" "$root$file"; done
pack curl:1 '{"Env": ["PATH=/usr/bin:/bin"]}'

mkdir "$root"
gcc -static -Os -xc -o "$root/pause" - <<'END'
#include <signal.h>
#include <unistd.h>
int main(void) { signal(SIGTERM, _exit); for (;;) pause(); }
END
pack pause:1 '{"Entrypoint": ["/pause"], "User": "65535:65535"}'
