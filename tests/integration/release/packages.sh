#!/usr/bin/env bash
# The Debian packages: made of what is built, complete, and able to work where they are unpacked.
#
#   packages.sh SOURCE BUILD
set -uo pipefail
source=$(cd "$1" && pwd)
build=$(cd "$2" && pwd)
set -- "$build/bin"
. "$(dirname "$0")/../lib/daemons.sh"
for command in cpack dpkg-shlibdeps; do
    command -v $command >/dev/null || skip "$command is not installed"
done
cpack --config "$build/CPackConfig.cmake" -B "$work/debs" >"$work/cpack.log" 2>&1 || die "cpack: $(tail "$work/cpack.log")"
root="$work/root"

# package NAME DEPENDS FILE...: it depends on that, and has these files below /usr, its licence and its changes.
package() {
    local name=$1 depends=$2 file
    local deb=("$work/debs/${name}"_*.deb)
    shift 2
    dpkg-deb -x "${deb[0]}" "$root" || die "there is no package $name"
    dpkg-deb -f "${deb[0]}" Depends | grep -- "$depends" >/dev/null || complain "$name does not depend on $depends"
    dpkg-deb -c "${deb[0]}" >"$work/list"
    for file in "$@" "share/doc/$name/copyright" "share/doc/$name/changelog.gz"; do
        grep -qE " \./usr/$file( |$)" "$work/list" || complain "$name lacks $file"
    done
    ! grep -v ' root/root ' "$work/list" || complain "files of $name belong to somebody"
    ! grep -E ' \./usr/local| \./tmp' "$work/list" || complain "files of $name are in a wrong place"
    rm -rf "$work/control" && dpkg-deb -e "${deb[0]}" "$work/control"
}
manual() { echo "share/man/man1/$1.1.gz"; }
package catena libnng1 bin/catena bin/catena-bench "$(manual catena)" share/bash-completion/completions/catena \
    share/zsh/vendor-completions/_catena share/fish/vendor_completions.d/catena.fish share/doc/catena/docs/guides/troubleshooting.md
package libcatena0 libnng1 'lib/.*libcatena.so.0'
package libcatena-dev 'libcatena0 (= ' include/catena.h 'lib/.*libcatena.a' 'lib/.*pkgconfig/catena.pc' \
    'lib/.*cmake/Catena/catena-config.cmake' 'lib/.*cmake/Catena/catena-config-version.cmake'
package catena-chaos catena-server bin/catena-chaos lib/catena/chaos-layer.so
package catena-mount libfuse3 bin/catena-mount "$(manual catena-mount)"
package catena media-types
package catena-mount media-types
! dpkg-deb -f "$work"/debs/catena_*.deb Depends | grep fuse || complain "the command line depends on FUSE"
servers="master node gateway"
package catena-server librocksdb share/catena/alerts.yml share/catena/dashboard.json $(for name in $servers; do
    echo "bin/catena-$name lib/systemd/system/catena-$name.service share/doc/catena/catena-$name.conf.example"
    manual "catena-$name"
done)

# Every page that a program, man page, unit or example names is installed, and so is every page and image that those link to.
pages=$root/usr/share/doc/catena
for name in catena-server catena-mount; do
    dpkg-deb -f "$work/debs/${name}"_*.deb Depends | grep -E '(^|, )catena(,|$)' >/dev/null || complain "$name can be installed without the manual"
done
for page in $(find "$root/usr" -type f ! -name '*.md' ! -name changelog.gz -exec zgrep -aohE 'docs/[a-z0-9/-]+\.md' {} + | sort -u); do
    [ -e "$pages/$page" ] || complain "$page is named, and no package has it"
done
(cd "$pages" && grep -roHP --include='*.md' '\]\(\K(?!https?:)[^)# ]+\.(md|png)' .) >"$work/links" || complain "the manual has no links"
while IFS=: read -r page link; do
    [ -e "$pages/$(dirname "$page")/$link" ] || complain "$page links to $link, and no package has it"
done <"$work/links"

for script in postinst prerm postrm; do
    sh -n "$work/control/$script" || complain "$script of catena-server"
done
for name in $servers; do
    unit="$root/usr/lib/systemd/system/catena-$name.service"
    grep -q "^ExecStart=/usr/bin/catena-$name --config /etc/catena/$name.conf\$" "$unit" || complain "$unit starts something else"
done
grep -q '^prefix=/usr$' "$root"/usr/lib/pkgconfig/catena.pc "$root"/usr/lib/*/pkgconfig/catena.pc 2>/dev/null ||
    complain "catena.pc has the prefix of another place"

# What they brought works, and the shell completes it.
"$root/usr/bin/catena" up --dir "$work/cluster" --masters 1 --nodes 1 --chains 2 --no-gateway >"$work/up.log" 2>&1 || die "$(cat "$work/up.log")"
CATENA_MASTERS=$(jq -r .masters "$work/cluster/cluster.json")
export CATENA_MASTERS
"$root/usr/bin/catena" mb photos >/dev/null && echo x | "$root/usr/bin/catena" put - photos/2024/cat.jpg >/dev/null || complain "put"
. "$root/usr/share/bash-completion/completions/catena"
# completes WANTED WORD...: the last word can become that.
completes() {
    local wanted=$1
    shift
    COMP_WORDS=("$root/usr/bin/catena" "$@") COMP_CWORD=$# COMPREPLY=()
    _catena "${COMP_WORDS[0]}"
    grep -qxF -- "$wanted" <<<"$(printf '%s\n' "${COMPREPLY[@]}")" || complain "$* does not become $wanted, but: ${COMPREPLY[*]}"
}
completes status st
completes --if-none-match put --if-n
completes unschedule snapshot un
completes replicated health rep
completes photos/ ls ph
completes photos/ txn get ph
completes photos/2024/ get photos/
completes photos/2024/cat.jpg get photos/2024/
"$root/usr/bin/catena" down --dir "$work/cluster" >/dev/null || complain "down"
[ "$failures" -eq 0 ] && say "ok: packages"
