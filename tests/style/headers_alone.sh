#!/usr/bin/env bash
# Every header compiles alone, with both compilers: nobody has to know what to include before it.
set -u
. tests/style/sources.sh
work=$(mktemp -d)
trap 'rm -rf -- "$work"' EXIT
# Unused static functions and macros are what headers are made of.
flags="-std=c11 -D_GNU_SOURCE -I$PWD -Wall -Wextra -Wconversion -Wstrict-prototypes -Wundef -Werror -Wno-unused-function"

sources '*.h' | while read -r header; do echo "#include \"$header\"" >"$work/${header//\//-}.c"; done

# check COMMAND: runs it on batches of those files. clang-check is clang's front end for many files in one process;
# starting clang for each would take most of the time.
check() {
    find "$work" -name '*.c' | xargs -r -P "$(nproc)" -n 100 sh -c "$1" - ||
        { echo "the headers above do not compile alone with ${1%% *}" && return 1; }
}
bad=0
check "gcc $flags -fsyntax-only \"\$@\"" || bad=1
check "clang-check \"\$@\" -- $flags" || bad=1
exit "$bad"
