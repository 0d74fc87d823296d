#!/usr/bin/env bash
# The style checks can fail: each planted fault below must be refused by its check, and a clean tree by none.
set -u
here=$PWD
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
bad=0

# plant CHECK PATH LINE...: a tree of that one file must be refused.
plant() {
    local check=$1 path=$2
    shift 2
    fresh
    mkdir -p "$tree/$(dirname "$path")"
    printf '%s\n' "$@" >"$tree/$path"
    if (cd "$tree" && "tests/style/$check.sh" >/dev/null 2>&1); then
        echo "$check.sh does not notice in $path: $*"
        bad=1
    fi
}

fresh() {
    rm -rf "${tree:?}"/*
    mkdir -p "$tree/tests" "$tree"/docs/{guides,reference,internals}
    cp -r "$here/tests/style" "$tree/tests/style"
    cp "$here/.clang-format" "$tree/"
    echo '- **R1** is stated.' >"$tree/docs/internals/protocol.md"
    echo '### D1 is stated' >"$tree/docs/internals/decisions.md"
    touch "$tree/README.md"
}

fresh
for check in layers circles floors headers_alone banned files docs limits; do
    (cd "$tree" && "tests/style/$check.sh") || {
        echo "$check.sh refuses a clean tree"
        bad=1
    }
done

# rules EXPECTED BUG CODE EXCUSE: the one line of base/planted.h, of a source and of unplanted.txt.
rules() {
    fresh
    mkdir -p "$tree/base" "$tree/tests/planted"
    echo "$2" >"$tree/base/planted.h"
    echo "$3" >"$tree/base/a.c"
    echo "$4" >"$tree/tests/planted/unplanted.txt"
    (cd "$tree" && tests/style/rules.sh >/dev/null 2>&1)
    [ $? = "$1" ] || { echo "rules.sh does not exit with $1 for: ${*:2}" && bad=1; }
}
rules 0 'X(A, "R1, case 2", "chain", "broken")' 'PLANTED(A)' ''
rules 0 '' '' 'R1 base/a.c a reason'
rules 1 'X(A, "R12", "chain", "broken")' 'PLANTED(A)' ''
rules 1 'X(A, "R1", "chain", "broken")' 'PLANTED(AB)' ''
rules 1 'X(A, "R1", "chain", "broken")' 'PLANTED(A)' 'R1 base/a.c a reason'
rules 1 '' '' 'R1 base/a.c'

# excuses EXPECTED LISTED CODE: the simulator counts the excuse A. Its page lists LISTED, and a source has CODE.
excuses() {
    rules 0 '' '' 'R1 base/a.c a reason'
    mkdir -p "$tree/tests/sim/check"
    echo '    X(A)' >"$tree/tests/sim/check/excuses.h"
    echo "| \`$2\` | accepted | R1 |" >"$tree/tests/sim/excuses.md"
    echo "$3" >"$tree/tests/sim/a.c"
    (cd "$tree" && tests/style/rules.sh >/dev/null 2>&1)
    [ $? = "$1" ] || { echo "rules.sh does not exit with $1 for: ${*:2}" && bad=1; }
}
excuses 0 A 'excuse_use(EXCUSE_A)'
excuses 1 B 'excuse_use(EXCUSE_A)'
excuses 1 A 'excuse_use(EXCUSE_AB)'

plant layers base/a.c '#include "wire/messages.h"'
plant layers chainnode/core/a.c '#include "config_master/core/cm_core.h"'
plant layers chainnode/core/a.c '#include <time.h>'
plant layers placement/a.h '#include <stdio.h>'
plant layers base/a.h '#include <pthread.h>'
plant layers chainnode/io/a.c '#include <nng/nng.h>'
plant layers client/io/a.c '#include <rocksdb/c.h>'
plant layers tools/catena/a.c '#include "base/store/value_log/value_log.h"'
plant layers tools/catena/a.c '#include "tools/bench/b.h"'
plant layers tools/gateway/http/a.c '#include "tools/gateway/s3/route.h"'
plant layers tools/gateway/s3/a.c '#include "tools/gateway/http/http.h"'
plant layers tools/gateway/s3/a.c '#include "tools/gateway/state/gateway.h"'
plant layers tools/gateway/s3/a.c 'catena_close(client);'
plant layers tools/gateway/a.c '#include <sys/socket.h>'
plant layers base/a.c '#include "a.h"'
# circle STATEMENT TOP GROUND [DIRECTORY]: high() calls low(), whose body is the statement; the files on each of two floors.
circle() {
    local directory=${4:-chainnode/core}
    fresh
    mkdir -p "$tree/$directory"
    (
        cd "$tree/$directory" || exit
        printf '%s\n' '/* Above. */' "#include \"$directory/low.h\"" 'int high(int a)' '{' '    return low(a);' '}' >high.c
        printf '%s\n' 'int low(int a);' >low.h
        printf '%s\n' "#include \"$directory/low.h\"" 'int low(int a)' '{' "    $1" '}' >low.c
        printf '%s\n' "| floor | files | what |" '|---|---|---|' "| top | $2 | |" "| ground | $3 | |" '' >README.md
    )
    (cd "$tree" && tests/style/circles.sh >/dev/null 2>&1)
}
circle 'return a; /* high(a) */' high low || { echo "circles.sh refuses files in order" && bad=1; }
! circle 'return a > 9 ? a : high(a + 1);' 'high, low' '' || { echo "circles.sh does not notice a circle" && bad=1; }
for directory in tools/gateway chainnode/io config_master/io config_master/server wire/transport; do
    ! circle 'return a > 9 ? a : high(a + 1);' 'high, low' '' $directory || { echo "circles.sh does not notice a circle in $directory" && bad=1; }
done
! circle 'return a;' low high || { echo "circles.sh does not notice a call upwards" && bad=1; }
! circle 'return a;' high '' || { echo "circles.sh does not notice a file without a floor" && bad=1; }
! circle 'return a;' high 'low, gone' || { echo "circles.sh does not notice a file that is gone" && bad=1; }

# folders TOP BOTTOM: upper/high.c calls lower/low.c; the two folders are listed as floors in this order.
folders() {
    fresh
    mkdir -p "$tree"/tools/mount/{upper,lower}
    printf '%s\n' 'int high(int a)' '{' '    return low(a);' '}' >"$tree/tools/mount/upper/high.c"
    printf '%s\n' 'int low(int a)' '{' '    return a;' '}' >"$tree/tools/mount/lower/low.c"
    printf '%s\n' "| floor | files |" '|---|---|' "| $1/ | * |" "| $2/ | * |" '' >"$tree/tools/mount/README.md"
    (cd "$tree" && tests/style/circles.sh >/dev/null 2>&1)
}
folders upper lower || { echo "circles.sh refuses folders in order" && bad=1; }
! folders lower upper || { echo "circles.sh does not notice a call into a higher folder" && bad=1; }

# sees FROM TO: a file of one folder of the node's core includes the state of another.
sees() {
    fresh
    mkdir -p "$tree"/chainnode/core/{upper,lower}
    echo '/* Not empty. */' | tee "$tree"/chainnode/core/{upper,lower}/{a.c,structs.h} >/dev/null
    echo "#include \"chainnode/core/$2/structs.h\"" >"$tree/chainnode/core/$1/a.c"
    printf '%s\n' "| floor | files |" '|---|---|' '| upper/ | a, structs |' '| lower/ | a, structs |' '' >"$tree/chainnode/core/README.md"
    (cd "$tree" && tests/style/circles.sh chainnode/core >/dev/null 2>&1)
}
sees upper lower || { echo "circles.sh refuses the state of a lower floor" && bad=1; }
! sees lower upper || { echo "circles.sh does not notice the state of a higher floor" && bad=1; }

floor() { printf '%s\n' "struct cn_core_$1 {" "${@:3}" "    struct $2 below;" '};'; }
stack=$(floor a cn_core && floor top cn_core_a && echo '#define CN_A(core) CN_CORE_FLOOR(a, core)')
fresh
mkdir -p "$tree/chainnode/core" && echo "$stack" >"$tree/chainnode/core/structs.h"
(cd "$tree" && tests/style/floors.sh) || { echo "floors.sh refuses one stack" && bad=1; }
plant floors chainnode/core/structs.h "$(floor a cn_core && floor b cn_core && floor top cn_core_a && floor b_top cn_core_b)"
plant floors chainnode/core/structs.h "$(floor a cn_core)"
plant floors chainnode/core/structs.h "$(floor top cn_core '    int before;')"
plant floors chainnode/core/structs.h "$stack" '#define CN_B(core) CN_CORE_FLOOR(b, core)'

fresh
mkdir -p "$tree/base" && touch "$tree"/base/file_{1..33}.c
! (cd "$tree" && tests/style/files.sh >/dev/null 2>&1) || { echo "files.sh does not notice a crowded folder" && bad=1; }

# program COMMANDS OPTION: a catena with these commands, each of which has that option.
program() {
    cat >"$tree/bin/catena" <<END
#!/bin/sh
printf 'usage: catena %s\n\nDo it.\n\n' "\$1"
[ "\$1" != --help ] || printf '  %s  Do it\n' $1
printf '\nOptions:\n'
[ "\$1" = --help ] || echo '  $2'
END
    chmod +x "$tree/bin/catena"
}
# options TEXT: the manual says this about a program that has --force.
options() {
    echo "$1" >"$tree/docs/guides/a.md"
    (cd "$tree" && tests/style/options.sh bin >/dev/null 2>&1)
}
fresh
mkdir -p "$tree"/{bin,docs/man,tools/reference,tools/packaging/etc}
program mb '--force  now'
options '`--force`' || { echo "options.sh refuses a manual that is right" && bad=1; }
! options '`--now`' || { echo "options.sh does not notice an option that is gone" && bad=1; }
! options '    catena mb --now' || { echo "options.sh does not notice such an option in an example" && bad=1; }

generate() { "$here/tools/reference/options.py" --root "$tree" --bin "$tree/bin" "$@" 2>&1; }
printf '%s\n\n' '# Commands' '@man catena' '## catena mb' '@help catena mb' >"$tree/tools/reference/cli.txt"
printf '%s\n' '[a]' 'command = "catena mb"' 'head = "#"' 'active.force = "true"' >"$tree/tools/reference/examples.toml"
{ generate && generate --check; } || { echo "options.py refuses the files that it has written" && bad=1; }
program mb '--force  later'
[ "$(generate --check | grep -c 'out of date')" = 3 ] || { echo "options.py does not notice a changed help" && bad=1; }
! generate --check >/dev/null || { echo "options.py --check passes files that are out of date" && bad=1; }
program mb '--now  now'
! generate >/dev/null || { echo "options.py does not notice an example of an option that is gone" && bad=1; }
program 'mb rb' '--force  now'
! generate >/dev/null || { echo "options.py does not notice a command without a section" && bad=1; }

plant headers_alone base/a.h 'size_t length;'
plant banned wire/a.c 'int f(char *a) { return atoi(a); }'
plant banned tests/unit/a.c 'void f(void) { sleep(1); }'
plant banned client/core/a.c 'void *f(void) { return malloc(1); }'
plant files base/a.c "$(yes '/* */' | head -n 801)"
plant files base/a.c "/* TO""DO: this */"
plant files base/a.h '#ifndef WRONG_H' '#define WRONG_H' '#endif'
plant docs base/a.c '/* R9 */'
plant docs base/a.c '/* (D99) */'
plant docs base/a.c '/* (S99) */'
plant docs base/a.c '/* case 99 */'
plant docs docs/a.md '[link](nowhere.md)'
plant docs docs/a.md '[link](internals/protocol.md#nowhere)'
plant docs base/a.c '/* See docs/guides/nowhere.md. */'
plant docs base/a.c '/* See docs/internals/protocol.md#nowhere. */'
plant docs docs/a.md "$(printf 'word %.0s' {1..30})"
plant docs docs/a.md 'A faster way was tried.'
plant docs docs/a.md 'Commit 0c86541 has no scrub.'
plant docs docs/a.md '<<<''<<<< HEAD'
plant docs docs/internals/decisions.md '### D1 is stated' '### D1 is stated again'
# walks NAME: the walk-through names this. The source defines put(), and only declares and calls get().
walks() {
    fresh
    mkdir -p "$tree/chainnode/core"
    printf '%s\n' 'int get(void);' 'static int put(int a,' '               int b)' '{' '    return get();' '}' >"$tree/chainnode/core/a.c"
    echo '    int durable;' >"$tree/chainnode/core/a.h"
    echo "\`$1\`" >"$tree/docs/internals/walkthrough.md"
    (cd "$tree" && tests/style/docs.sh >/dev/null 2>&1)
}
for name in chainnode/core/a.c:put chainnode/core durable; do
    walks $name || { echo "docs.sh refuses $name, which exists" && bad=1; }
done
for name in chainnode/core/a.c:get chainnode/core/a.c:ut chainnode/core/b.c:put chainnode/io settled; do
    ! walks $name || { echo "docs.sh does not notice that $name is gone" && bad=1; }
done
plant limits docs/reference/limits.md '| key | 1,024 | `BOUND_KEY_BYTES` |'
plant format base/a.c 'int  a ;'
plant docs docs/man/a.1 '.Dd x' '.Nonsense'

# The linters. Their tree has one exempt file of each language, each with a fault, and a build that compiles nothing.
bad_c='int f(int a) { return a == a; }'
bad_shell='rm $1'
bad_python='def f(a): return b'
lint_tree() {
    fresh
    cp "$here"/{.clang-tidy,.shellcheckrc,.ruff.toml,.mypy.ini} "$tree/"
    mkdir -p "$tree"/{build,base,tools}
    ln -s "$here/build/linters" "$tree/build/linters"
    echo '[]' >"$tree/build/compile_commands.json"
    echo "$bad_c" >"$tree/base/old.c"
    echo "$bad_shell" >"$tree/tools/old.sh"
    echo "$bad_python" >"$tree/tools/old.py"
    printf '%s\n' 'at most 4' base/old.c tests/style/sources.sh tools/old.py tools/old.sh >"$exempt"
    find "$tree/tests/style" -name '*.sh' ! -name sources.sh -delete
}
exempt=$tree/tests/style/lint_exempt.txt
lint() { (cd "$tree" && tests/style/lint.py "$@" 2>&1); }

# refused WORDS ARGUMENT...: lint.py fails and says these words, so it fails for the reason that is meant.
refused() {
    local output
    if output=$(lint "${@:2}") || [[ $output != *"$1"* ]]; then
        echo "lint.py ${*:2} does not fail with \"$1\": $output"
        bad=1
    fi
}
accepted() { lint "$@" || { echo "lint.py $* refuses a tree that is right" && bad=1; }; }

# finds LINTER WORDS PATH LINE...: the linter refuses a new file.
finds() {
    lint_tree
    printf '%s\n' "${@:4}" >"$tree/$3"
    refused "$2" "$1"
}

lint_tree
echo 'def f(a): return a' >"$tree/tests/untyped.py"
for linter in exempt clang-tidy analyzer shellcheck ruff mypy; do accepted $linter; done

finds clang-tidy misc-redundant-expression base/new.c "$bad_c"
finds clang-tidy misc-redundant-expression tools/old.c "$bad_c" # the name of an exempt file is not enough
finds clang-tidy misc-redundant-expression base/new.h "static inline $bad_c"
echo '#include "base/new.h"' >"$tree/base/new.c"
refused misc-redundant-expression clang-tidy
finds analyzer core.NullDereference base/new.c 'int f(int *a) { return a ? 0 : *a; }'
finds shellcheck SC2086 tests/new.sh '#!/bin/bash' "$bad_shell"
finds shellcheck SC2086 tools/new '#!/usr/bin/env bash' "$bad_shell"
finds ruff F821 tests/new.py "$bad_python"
finds ruff F821 tools/new '#!/usr/bin/env python3' "$bad_python"
finds mypy no-untyped-def tools/new.py 'def f(a): return a'

# An exempt file gets clang's warnings unless it is compiled.
lint_tree
printf '[{"directory": "%s", "file": "%s", "command": "clang -Wall -Werror -o old.o -c %s"}]' \
    "$tree/build" "$tree/base/old.c" "$tree/base/old.c" >"$tree/build/compile_commands.json"
refused tautological-compare warnings
touch -d tomorrow "$tree/build/old.o"
accepted warnings

lint_tree
rm "$tree/build/linters"
refused 'is not installed' ruff
echo tests/style/lint.py >>"$exempt"
refused 'at most 4' exempt

# The list follows a committed move, one that is only staged, and a deletion.
lint_tree
in_tree() { git -C "$tree" -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false "$@" >/dev/null 2>&1; }
in_tree init && in_tree add base tools && in_tree commit -m old
in_tree mv base/old.c base/moved.c && in_tree rm tools/old.py && in_tree commit -m moved
in_tree mv base/moved.c tools/moved.c
refused 'base/old.c does not exist' exempt
accepted exempt --update
[ "$(paste -s "$exempt")" = $'at most 3\ttests/style/sources.sh\ttools/moved.c\ttools/old.sh' ] ||
    { echo "lint.py exempt --update does not follow git: $(cat "$exempt")" && bad=1; }
exit $bad
