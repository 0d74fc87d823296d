#!/usr/bin/env bash
# Builds with the newest gcc, RocksDB and nng of conda-forge, and runs the unit tests and a few real clusters. The other
# libraries are this machine's. Everything stays in build-newest; delete that to get newer versions.
#
#   newest.sh [SEED]     with a seed, only a sample of the unit tests
set -euo pipefail
. "$(dirname "$0")/lib.sh"
needs micromamba
[ "$(uname -m)" = x86_64 ] || skip "this needs an x86-64 machine"
tree=$repository/build-newest
prefix=$tree/conda

wanted=$(packages_of newest)
if [ "$(cat "$tree/installed" 2>/dev/null)" != "$wanted" ]; then
    rm -rf "$tree"
    xargs micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge <<<"$wanted"
    echo "$wanted" >"$tree/installed"
fi
micromamba list --prefix "$prefix" | grep -E '^ *(gcc_impl\S+|rocksdb|nng) '

system=x86_64-linux-gnu
link="-Wl,-rpath,$prefix/lib -Wl,-rpath-link,$prefix/lib:/usr/lib/$system"
configure "$tree" -DCMAKE_C_COMPILER="$prefix/bin/x86_64-conda-linux-gnu-gcc" -DCMAKE_LIBRARY_ARCHITECTURE=$system \
    -DCMAKE_C_FLAGS="--sysroot=/ -B/usr/lib/$system -isystem $prefix/include -idirafter /usr/include/$system" \
    -DCMAKE_EXE_LINKER_FLAGS="$link" -DCMAKE_SHARED_LINKER_FLAGS="$link" \
    -DNNG_LIBRARY="$prefix/lib/libnng.so" -DROCKSDB_LIBRARY="$prefix/lib/librocksdb.so"

run_tests "$tree" -R '^(real_host|direct_reads|tls)$'
[ "$(ldd "$tree/bin/catena-node" | grep -cF -e "$prefix/lib/librocksdb" -e "$prefix/lib/libnng")" = 2 ] ||
    { echo "FAILED: catena-node does not use the new libraries" && exit 1; }
# Instruction counts belong to one compiler.
run_sample "$tree" "${1:-}" -L '^unit$' -LE '^long$' -E '^cost_instructions$'
