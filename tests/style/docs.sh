#!/usr/bin/env bash
# What is cited exists: rules, promises, cases and decisions, files, functions and headings. The manual has short lines
# and tells no story of how it came. Manual pages are well formed.
set -u
. tests/style/sources.sh
bad=0
complain() {
    echo "$*"
    bad=1
}
pages=$(ls ./*.md docs/*.md docs/*/*.md 2>/dev/null)

# cited NAME PATTERN STATED: a number that is not stated is a citation that nobody can look up.
cited() {
    local number
    for number in $(sources '*.c' '*.h' '*.md' '*.sh' | grep -v '^tests/style/' | xargs -r grep -ohP "$2" | grep -oE '[A-Z]*[0-9]+$' | sort -u); do
        [[ $'\n'$3$'\n' == *$'\n'$number$'\n'* ]] || complain "$1 $number is cited, but docs/ does not state it"
    done
}
protocol=docs/internals/protocol.md
cited "protocol rule" '\bR[1-9][0-9]{0,2}\b' "$(grep -oE '\*\*R[0-9]+\*\*' $protocol | tr -d '*')"
cited "promise" '\((promise )?[SL][1-9][0-9]?(?=[,;)])' "$(grep -oE '\*\*[SL][0-9]+\*\*' $protocol | tr -d '*')"
cited "case" '\bcases? [1-9][0-9]?\b(?!:)' "$(grep -oE '^\| [0-9]+ \|' $protocol | tr -d '| ')"
[ ! -e docs/internals/decisions.md ] ||
    cited "decision" '(\(|decisions? )D[1-9][0-9]{0,2}\b' "$(grep -oE '^### D[0-9]+' docs/internals/decisions.md | tr -d '# ')"

twice=$(grep -ohE '^### D[0-9]+' docs/internals/decisions.md 2>/dev/null | sort | uniq -d)
[ -z "$twice" ] || complain "docs/internals/decisions.md: two decisions have one number: $twice"
unmerged=$(sources '*' | xargs -r grep -nIE '^(<<<<<<<|>>>>>>>) ')
[ -z "$unmerged" ] || complain "$unmerged
    a merge has left both sides there"

# As GitHub makes them: "## What runs where?" is #what-runs-where.
headings() { sed -nE 's/^#+ //p' "$1" | tr 'A-Z' 'a-z' | sed -E 's/[^a-z0-9 _-]//g; s/ /-/g'; }
declare -A headings_of
has_heading() { # PAGE LINK
    [ -n "${headings_of[$1]+known}" ] || headings_of[$1]=$'\n'$(headings "$1")$'\n'
    [[ ${headings_of[$1]} == *$'\n'"${2#*#}"$'\n'* ]]
}

while IFS=: read -r file link; do
    case "$link" in http*) continue ;; esac
    target=${file%/*}/${link%%#*}
    [ -n "${link%%#*}" ] || target=$file
    if [ ! -e "$target" ]; then
        complain "$file: the link to $link leads nowhere"
    elif [[ $link == *#* ]] && ! has_heading "$target" "$link"; then
        complain "$file: $target has no heading for $link"
    fi
done < <({ ls ./*.md && sources '*.md'; } | xargs -r grep -oHE '\]\([^) ]+\)' | sed -E 's/:\]\(/:/; s/\)$//')

# Messages, comments, alerts and manual pages name a page by its path from the top.
while IFS=: read -r file link; do
    if [ ! -e "${link%%#*}" ]; then
        complain "$file: there is no ${link%%#*}"
    elif [[ $link == *#* ]] && ! has_heading "${link%%#*}" "$link"; then
        complain "$file: ${link%%#*} has no heading for $link"
    fi
done < <(sources '*' | grep -v '^tests/style/' | xargs -r grep -oHIE 'docs/[a-z0-9/-]+\.md(#[a-z0-9_-]+)?' | sort -u)

# A page names a function as `DIRECTORY/FILE.c:FUNCTION`. clang-format begins a definition in the first column.
while IFS=: read -r page file name; do
    grep -qszP "(?m)^([a-z_][^;={(\n]*[ *])?$name\([^;{]*\)\n\{" "$file" || complain "$page: $file does not define $name()"
done < <(sources '*.md' | xargs -r grep -oHE '`\w+/[a-z0-9_/]+\.[ch]:\w+`' | tr -d '`' | sort -u)

# The walk-through's other names are folders, or words of the node's core.
walkthrough=docs/internals/walkthrough.md
for name in $(grep -soE '`[a-z0-9_/.]+`' $walkthrough | tr -d '`' | sort -u); do
    [ -e "$name" ] || { [[ $name != */* ]] && grep -rqsE --include='*.h' "\b${name}[;(]" chainnode/core; } ||
        complain "$walkthrough: the source has no $name"
done

# Tables that tests write (between "begin" and "end") are as wide as they are.
for page in $pages; do
    awk -v page="$page" '
        /<!-- .*begin/ { generated = 1 }
        /<!-- .*end/ { generated = 0 }
        !generated && length($0) > 120 { print page ":" FNR ": " length($0) " columns; 120 are enough"; bad = 1 }
        END { exit bad }' "$page" || bad=1
done

# Today's product in the present tense; git knows the rest.
diary='(was|were) tried|last time|turned out|nowadays|used to be|at that time|(earlier|previous) (draft|version|build|hunt|attempt)|(version|build) before|sittings?|beside other work|[Cc]ommit [0-9a-f]{7,}|[Ww]e (found|tried|measured|noticed|decided)'
stories=$(grep -nE "\b($diary)\b" $(grep -v CHANGELOG <<<"$pages") /dev/null)
[ -z "$stories" ] || complain "$stories
    the manual says what is, not how it came"

# The protocol names every file of the node's core that deletes more than bookkeeping, or else its folder.
deleters=$(sed -n '/^### Everything that deletes data/,/^## /p' $protocol)
for file in $(sources '*.c' | grep '^chainnode/core/' | xargs -r grep -lP '(kv_batch_(single_)?delete(_range)?\((?!.*CN_FAMILY_META)|cn_rows_delete_some\()'); do
    name=${file#chainnode/core/}
    grep -qF -e "\`${name%.c}\`" -e "\`${name%/*}/\`" <<<"$deleters" ||
        complain "$file deletes data: name it and its permission in $protocol, \"Everything that deletes data\""
done

for page in docs/man/*.[1-8]; do
    [ -e "$page" ] || continue
    mandoc -T lint -W warning "$page" || bad=1
done
exit $bad
