#!/usr/bin/env bash
# Cross-compiles for arm64 and runs the unit tests under qemu-user. Debian's arm64 libraries are unpacked into
# build-arm64/sysroot, not installed. The emulator does not reproduce arm64's weaker memory ordering.
#
#   arm64.sh [SEED]      with a seed, only a sample of the tests
set -euo pipefail
. "$(dirname "$0")/lib.sh"
needs mmdebstrap aarch64-linux-gnu-gcc qemu-aarch64
tree=$repository/build-arm64
sysroot=$tree/sysroot

wanted=$(packages_of build | grep -x 'lib.*-dev' | paste -sd,),check
if [ "$(cat "$tree/installed" 2>/dev/null)" != "$wanted" ]; then
    rm -rf "$tree" && mkdir "$tree"
    mmdebstrap --quiet --variant=extract --architectures=arm64 --include="$wanted" bookworm "$sysroot"
    # Absolute links would lead to this machine's files.
    find "$sysroot" -type l -lname '/*' | while read -r link; do ln -sfn "$sysroot$(readlink "$link")" "$link"; done
    echo "$wanted" >"$tree/installed"
fi

export PKG_CONFIG_SYSROOT_DIR=$sysroot PKG_CONFIG_LIBDIR=$sysroot/usr/lib/aarch64-linux-gnu/pkgconfig
# The default processor has pointer authentication and SVE, which are very slow to emulate.
export QEMU_LD_PREFIX=$sysroot QEMU_CPU=neoverse-n1 CK_TIMEOUT_MULTIPLIER=10
configure "$tree" -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=aarch64 -DCMAKE_C_COMPILER=aarch64-linux-gnu-gcc \
    -DCMAKE_SYSROOT="$sysroot" -DCMAKE_FIND_ROOT_PATH_MODE_{LIBRARY,INCLUDE}=ONLY -DCMAKE_FIND_ROOT_PATH_MODE_PROGRAM=NEVER \
    -DCMAKE_CROSSCOMPILING_EMULATOR=qemu-aarch64

ninja -C "$tree" -j "$jobs" -k 0 catena catena-{master,node,gateway,mount}
# These start other arm64 programs, which needs binfmt_misc, or create a namespace, which qemu's own threads may prevent.
impossible='cost_instructions|chaos_disk|test_client_example|test_kv_full_disk'
# Each test case is a new process, for which qemu translates RocksDB or OpenSSL again. test_kv_view still covers RocksDB.
slow='test_kv_(rocksdb|torn|values.*|rebuild|clone|ranges|rotten|divided|.*journal|journal_(checkpoint|held))|fault_store_.*'
slow+='|test_transport_tls|.*_(random|walk)|cm_(jobs|patience)|chain_.*'
run_sample "$tree" "${1:-}" -L '^unit$' -LE '^long$' -E "^($impossible|$slow)\$"
