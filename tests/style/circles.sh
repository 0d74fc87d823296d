#!/usr/bin/env bash
# circles.sh [DIRECTORY...]: files build on each other in one direction. A file and its header are one; it stands above
# those that it includes or calls. Where that goes round in a circle, nothing can be read, tested or changed by itself.
# If the directory's README.md has a table "| floor | files |", top floor first, no file uses a floor above its own.
# A floor whose name ends in / is that subfolder: its files are named without it, and * stands for all of them.
set -u
. tests/style/sources.sh
[ $# -gt 0 ] || set -- base/store chainnode/core chainnode/io chainnode/salvage client/core client/io config_master/core \
    config_master/io config_master/server tools/catena tools/chaos tools/gateway tools/mount tools/catena/salvage wire/transport
floors_only=tools/chaos # its tables of workloads and faults are in a circle with their entries
bad=0
for directory in "$@"; do
    floors=$(sed -n '/^| floor | files |/,/^$/p' "$directory/README.md" 2>/dev/null | tail -n +3)
    # shellcheck disable=SC2086 # names without spaces
    files=$(sources '*.c' '*.h' | grep "^$directory/") || continue
    # Twice: who offers what, then who uses it.
    awk -v directory="$directory" -v floors="$floors" -v floors_only="$floors_only" '
BEGIN {
    rows = split(floors, row, "\n")
    for (i = 1; i <= rows; i++) {
        split(row[i], cell, "|")
        gsub(/^ +| +$/, "", cell[2])
        if (cell[2] != "") {
            floor++
            folder = directory "/" (cell[2] ~ /\/$/ ? cell[2] : "")
        }
        count = split(cell[3], list, /[, ]+/)
        for (j = 1; j <= count; j++)
            if (list[j] == "*")
                floor_of_folder[folder] = floor
            else if (list[j] != "")
                floor_of[folder list[j]] = floor
    }
}
function unit(path) { sub(/\.[ch]$/, "", path); return path }
# The line without comments and strings.
function code(line, at) {
    gsub(/"([^"\\]|\\.)*"/, "", line)
    if (in_comment) {
        if (!(at = index(line, "*/")))
            return ""
        line = substr(line, at + 2)
        in_comment = 0
    }
    while (at = index(line, "/*")) {
        if (!index(substr(line, at + 2), "*/")) {
            in_comment = 1
            return substr(line, 1, at - 1)
        }
        line = substr(line, 1, at - 1) " " substr(line, at + 1 + index(substr(line, at + 2), "*/") + 2)
    }
    return line
}
function edge(from, to, why) {
    if (from == to || (from, to) in reason)
        return
    reason[from, to] = why
    if (from in floor_of && to in floor_of && floor_of[from] > floor_of[to]) {
        print why ", which is on a higher floor (" directory "/README.md)"
        bad = 1
    }
    uses[from] = uses[from] " " to
    units[from]
    units[to]
}
FNR == 1 {
    mine = unit(FILENAME)
    in_comment = in_body = 0
    pass = seen[FILENAME]++ ? 2 : 1
    known[mine]
    for (folder in floor_of_folder)
        if (index(mine, folder) == 1)
            floor_of[mine] = floor_of_folder[folder]
}
pass == 2 && /^[ \t]*#[ \t]*include[ \t]*"/ {
    split($0, part, "\"")
    if (unit(part[2]) in known)
        edge(mine, unit(part[2]), FILENAME " includes " part[2])
    next
}
FILENAME !~ /\.c$/ { next }
{ line = code($0) }
# clang-format puts the name of a function where its line begins, and its brackets into the first column.
/^[a-z][^;={]*\(/ && !in_body { match(line, /[A-Za-z0-9_]+\(/); name = substr(line, RSTART, RLENGTH - 1); is_own = /^static/ }
/^\{/ {
    in_body = 1
    if (pass == 1 && !is_own)
        home[name] = mine
    if (pass == 1 && is_own)
        is_static[mine, name]
}
/^\}/ { in_body = 0 }
in_body && pass == 2 {
    while (match(line, /[A-Za-z_][A-Za-z0-9_]*\(/)) {
        called = substr(line, RSTART, RLENGTH - 1)
        is_member = RSTART > 1 && substr(line, RSTART - 1, 1) ~ /[.>]/
        if (called in home && !is_member && !((mine, called) in is_static))
            edge(mine, home[called], FILENAME ":" FNR " calls " called "()")
        line = substr(line, RSTART + RLENGTH)
    }
}
END {
    for (name in known)
        if (rows && !(name in floor_of)) {
            print name ": on no floor of " directory "/README.md"
            bad = 1
        }
    for (name in floor_of)
        if (!(name in known)) {
            print directory "/README.md names " name ", which does not exist"
            bad = 1
        }
    if (directory == floors_only)
        exit bad
    # Whoever uses nobody that is left goes; circles stay, and what stands on them.
    do {
        removed = 0
        for (from in units) {
            count = split(uses[from], list, " ")
            for (i = 1; i <= count && !(list[i] in units); i++)
                ;
            if (i > count) {
                delete units[from]
                removed = 1
            }
        }
    } while (removed)
    for (start in units)
        break
    if (start == "")
        exit bad
    for (at = start; !(at in step); at = next_unit) {
        step[at]
        count = split(uses[at], list, " ")
        for (i = 1; !(list[i] in units); i++)
            ;
        next_unit = list[i]
    }
    print "a circle:"
    start = at
    do {
        count = split(uses[at], list, " ")
        for (i = 1; !(list[i] in units); i++)
            ;
        print "    " reason[at, list[i]]
        at = list[i]
    } while (at != start)
    print "    instead: move what two of them need into a file below both"
    exit 1
}' $files $files || bad=1
done
exit $bad
