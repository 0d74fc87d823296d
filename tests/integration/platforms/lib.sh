# shellcheck shell=bash
# For the tests that build Catena for another platform. JOBS limits how many compilers and tests run at a time.
. "$(dirname "${BASH_SOURCE[0]}")/../lib/paths.sh"
. "$(dirname "${BASH_SOURCE[0]}")/../lib/skip.sh"
jobs=${JOBS:-$(nproc)}

needs() {
    local command
    for command; do command -v "$command" >/dev/null || skip "$command is not installed"; done
}

packages_of() { "$repository/tools/install-packages" --list "$1"; }

# configure TREE OPTION...: warnings are errors. -Og compiles quickly, and is fast enough for an emulator.
configure() {
    cmake -S "$repository" -B "$1" -G Ninja -DCATENA_WERROR=ON -DCMAKE_C_FLAGS_RELEASE=-Og "${@:2}"
}

# run_tests TREE OPTION...: builds and runs the tests that these options of ctest select.
run_tests() {
    PYTHONPATH=$repository/tests/runner python3 -c '
import pathlib, sys, tree
build = pathlib.Path(sys.argv[1])
print(*tree.targets_for(build, tree.tests_of(build, sys.argv[2])))' "$1" "${*:2}" | xargs -r ninja -C "$1" -j "$jobs" -k 0
    ctest --test-dir "$1" -j "$jobs" --output-on-failure --no-tests=error "${@:2}"
    sed -n '/^SKIPPED: /p' "$1/Testing/Temporary/LastTest.log" # for tests/run to count
}

# run_sample TREE SEED OPTION...: the same for 25 of those tests, chosen by the seed. For all of them if the seed is empty.
run_sample() {
    local names
    if [ -z "$2" ]; then
        run_tests "$1" "${@:3}"
        return
    fi
    names=$(PYTHONPATH=$repository/tests/runner python3 -c '
import sys, tier, tree
print(*tier.sample(tree.tests_of(sys.argv[1], sys.argv[3]), 25, sys.argv[2]), sep="|")' "$1" "$2" "${*:3}")
    run_tests "$1" -R "^($names)\$"
}

# make_root SUITE OPTION...: a minimal Debian in $root, which is deleted when the test ends.
make_root() {
    [ "$(id -u)" = 0 ] || skip "systemd-nspawn needs root"
    needs mmdebstrap systemd-nspawn
    unshare --mount --pid --net --fork true || no_namespaces
    work=$(mktemp -d "${TMPDIR:-/tmp}/catena-platform-XXXXXX")
    root=$work/root
    trap 'rm -rf --one-file-system "$work"' EXIT
    mmdebstrap --quiet --variant=apt --dpkgopt=force-unsafe-io "${@:2}" "$1" "$root"
}

# in_root OPTION... COMMAND...: in a container on $root. The machine itself need not run systemd.
in_root() {
    systemd-nspawn --quiet --register=no --keep-unit --link-journal=no --console=pipe --machine="catena-$$" \
        --directory="$root" "$@" </dev/null
}
