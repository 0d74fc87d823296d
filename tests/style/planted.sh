#!/usr/bin/env bash
# planted.sh BUILD: nothing that is shipped contains a planted bug (base/planted.h).
set -u
export LC_ALL=C # grep is far slower in other locales
build=${1:?usage: planted.sh BUILD}
bad=0
seen=0
for file in "$build"/bin/* "$build"/lib/libcatena.* "$build"/lib/libcatena_*.a; do
    [ -f "$file" ] || continue
    seen=$((seen + 1))
    grep -qaE 'planted_|a MARK of an older epoch' "$file" || continue # nm is slow
    # The selector, or a sentence of the list: enum names may stand in debug information.
    if { nm -a "$file" 2>/dev/null; nm -D "$file" 2>/dev/null; } | grep 'planted_\(bug\|select\)' >/dev/null ||
        grep -qa 'a MARK of an older epoch is believed' "$file"; then
        echo "$file has planted bugs in it: build what is shipped without CATENA_PLANTED"
        bad=1
    fi
done
if [ "$seen" -eq 0 ]; then
    echo "$build holds nothing that could be checked: build it first"
    bad=1
fi
exit $bad
