#!/usr/bin/env bash
# docs/reference/limits.md says what the source says: each of its rows ends with the constant that its number is taken from.
set -u
. tests/style/sources.sh
page=docs/reference/limits.md
[ -e "$page" ] || exit 0
bad=0

# "5 GiB" -> 5368709120, "3 s" -> 3000000: in bytes, microseconds or pieces.
number_of() {
    local digits=${1%% *} unit=
    digits=${digits//,/}
    [[ $1 == *' '* ]] && unit=${1#* }
    case "$unit" in
    '') echo "$digits" ;;
    KiB) echo $((digits << 10)) ;;
    MiB) echo $((digits << 20)) ;;
    GiB) echo $((digits << 30)) ;;
    ms) echo $((digits * 1000)) ;;
    s) echo $((digits * 1000000)) ;;
    min) echo $((digits * 60000000)) ;;
    h) echo $((digits * 3600000000)) ;;
    days) echo $((digits * 86400000000)) ;;
    *) echo "unit $unit" ;;
    esac
}

constants=$(sources '*.c' '*.h' | grep -v '^tests/' |
    xargs -r grep -ohE '(#define [A-Z0-9_]+ +|\b[A-Z][A-Z0-9_]+ = )[0-9(][0-9a-zA-Z ()*<+]*' |
    sed -E 's/^#define ([A-Z0-9_]+) +/\1 = /; s/([0-9])[uUlL]+/\1/g' | sort -u)

declare -A values_of
while read -r name _ value; do
    [ -z "$name" ] || values_of[$name]+=${values_of[$name]:+$'\n'}$value
done <<<"$constants"

while IFS='|' read -r _ what limit name _; do
    name=${name//[ \`]/}
    read -r limit <<<"$limit"
    found=${values_of[$name]:-}
    if [[ -z $found || $found == *$'\n'* ]]; then
        echo "$page: the source should have one number for $name, and has: ${found:-none}"
        bad=1
        continue
    fi
    found=$((found))
    case "$name" in
    *_MS) found=$((found * 1000)) ;;
    *_SECONDS | SIGV4_EXPIRES_MAX) found=$((found * 1000000)) ;;
    esac
    if [ "$(number_of "$limit")" != "$found" ]; then
        echo "$page:$what: $limit, but $name is $found in the source"
        bad=1
    fi
done < <(grep -E '^\|.*\| `[A-Z0-9_]+` \|$' "$page")
exit $bad
