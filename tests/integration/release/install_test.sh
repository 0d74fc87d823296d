#!/usr/bin/env bash
# cmake --install into an empty prefix; the programs run from there, the manual pages are there, docs/example.c builds with
# nothing but pkg-config against the shared and the static library, and both export catena_ names only.
#
#   install_test.sh SOURCE BUILD
set -uo pipefail
source=$(cd "$1" && pwd)
build=$(cd "$2" && pwd)
set -- "$build/bin"
. "$(dirname "$0")/../lib/daemons.sh"
prefix="$work/prefix"
cmake --install "$build" --prefix "$prefix" >"$work/install.log" 2>&1 || die "cmake --install: $(tail "$work/install.log")"
version=$(CATENA_MASTERS='' "$prefix/bin/catena" version --json | jq -r .release)
[ "$("$prefix/bin/catena-gateway" --version)" = "catena-gateway $version" ] || complain "catena-gateway --version"
for program in catena catena-master catena-node catena-bench catena-chaos catena-mount catena-salvage; do
    [ -x "$prefix/bin/$program" ] || complain "bin/$program is not installed"
    [ "$("$prefix/bin/$program" --version)" = "$program $version" ] || complain "$program --version"
    "$prefix/bin/$program" --help >/dev/null || complain "$program --help"
    find "$prefix/share/man" -name "$program.1*" | grep . >/dev/null || complain "the manual page of $program is not installed"
    grep -q "^\.Nm $program\$" "$source/docs/man/$program.1" || complain "docs/man/$program.1 is of something else"
done
command -v systemd-analyze >/dev/null || skip_part "systemd-analyze is not installed"
for program in catena-master catena-node catena-node@ catena-gateway catena-server; do
    [ -e "$prefix/share/doc/catena/$program.service" ] || complain "the unit of $program is not installed"
    compgen -G "$prefix/share/doc/catena/${program%@}.*.example" >/dev/null || complain "the example of $program is not installed"
    ! command -v systemd-analyze >/dev/null || {
        sed "s|/usr/local/bin|$prefix/bin|" "$prefix/share/doc/catena/$program.service" >"$work/$program.service"
        { systemd-analyze verify "$work/$program.service" 2>&1 || echo "Failed"; } >"$work/unit.log"
        ! grep -qE 'Unknown|Failed' "$work/unit.log" || complain "$program.service: $(cat "$work/unit.log")"
    }
done

library=$(dirname "$(find "$prefix" -name libcatena.a)")
export PKG_CONFIG_PATH="$library/pkgconfig"
pkg-config --exists catena || die "pkg-config does not find catena below the prefix"
flags=$(pkg-config --cflags catena)
# The flags are words. $extra: sanitizers, when the build has them.
extra=$(sed -nE 's/^CATENA_SANITIZE:[A-Z]+=(.+)$/-fsanitize=\1/p' "$build/CMakeCache.txt")
compiler=$(sed -nE 's/^CMAKE_C_COMPILER:[A-Z]+=//p' "$build/CMakeCache.txt") # each has its own sanitizer runtime
"$compiler" -std=c11 -Wall -Wextra -Werror $extra $flags "$source/docs/example.c" -o "$work/shared" \
    $(pkg-config --libs catena) 2>"$work/err" || complain "shared: $(cat "$work/err")"
mkdir "$work/static-only" && cp "$library/libcatena.a" "$work/static-only/"
"$compiler" -std=c11 $extra $flags "$source/docs/example.c" -o "$work/static" -L"$work/static-only" \
    $(pkg-config --static --libs catena | sed "s|-L$library||") 2>"$work/err" || complain "static: $(cat "$work/err")"
readelf -d "$work/shared" | grep -E 'NEEDED.*libcatena\.so\.0\]' >/dev/null || complain "the soname is not libcatena.so.0"
readelf -d "$work/static" | grep 'NEEDED.*libcatena' >/dev/null && complain "the static program needs the shared library"
echo '#include <catena.h>
int main(void) { return 0; }' >"$work/alone.cc"
clang++ $flags -c "$work/alone.cc" -o "$work/alone.o" || complain "catena.h is no C++"

# Every block of C in docs/reference/client.md compiles with the headers of the first, which is a program. The page's CMakeLists.txt
# builds that from a moved tree.
mkdir "$work/app" && cp -a "$prefix" "$work/moved"
awk -v dir="$work/app" '/^```$/ { file = "" } file { print >file }
    /^```c$/ { file = dir "/" (blocks++ ? "block" blocks ".c" : "app.c") }
    /^```cmake$/ { file = dir "/CMakeLists.txt" }' "$source/docs/reference/client.md"
grep '^#include' "$work/app/app.c" >"$work/app/headers.h"
cc -std=c11 -Wall -Wextra -Werror -fsyntax-only $flags -include "$work/app/headers.h" "$work"/app/*.c 2>"$work/err" ||
    complain "docs/reference/client.md: $(cat "$work/err")"
cat >>"$work/app/CMakeLists.txt" <<'CMAKE'
find_package(Catena 0.1 REQUIRED COMPONENTS static) # as projects for the first release ask
add_executable(app_static app.c)
target_link_libraries(app_static PRIVATE Catena::catena_static)
CMAKE
{ cmake -S "$work/app" -B "$work/app/build" -G Ninja -DCatena_ROOT="$work/moved" -DCMAKE_C_FLAGS="$extra" &&
    cmake --build "$work/app/build"; } >"$work/err" 2>&1 || complain "find_package: $(tail "$work/err")"
! grep -F "$prefix" "$work/app/build/build.ninja" || complain "the CMake package names the place where it was installed"

foreign=$(nm -D --defined-only "$library/libcatena.so" | awk '$2 != "A" { print $3 }' | grep -v '^catena_')
[ -z "$foreign" ] || complain "the shared library exports: $(head -5 <<<"$foreign")"
foreign=$(nm -g --defined-only "$library/libcatena.a" | awk 'NF == 3 { print $3 }' | grep -v '^catena_')
[ -n "$extra" ] || [ -z "$foreign" ] || complain "the static library exports: $(head -5 <<<"$foreign")"
[ "$(nm -D --defined-only "$library/libcatena.so" | grep -c ' T catena_')" -ge 20 ] || complain "hardly anything is exported"

"$prefix/bin/catena" up --dir "$work/cluster" --masters 1 --chains 4 >"$work/up.log" 2>&1 || die "$(cat "$work/up.log")"
CATENA_MASTERS=$(jq -r .masters "$work/cluster/cluster.json")
export CATENA_MASTERS
[ "$(LD_LIBRARY_PATH=$library "$work/shared" | head -1)" = world ] || complain "the example (shared) does not say world"
[ "$("$work/static" | tail -1)" = "somebody has the lock" ] || complain "the example (static): wrong lock"
for app in app app_static; do
    [ "$("$work/app/build/$app")" = world ] || complain "the first program of docs/reference/client.md ($app) does not say world"
done
"$prefix/bin/catena" down --dir "$work/cluster" >/dev/null || complain "down"
[ "$failures" -eq 0 ] && say "ok: install"
