#!/usr/bin/env bash
# No source file is longer than 800 lines, no folder has more than 32 C files, none sounds unfinished, each header has
# the guard of its path, and no script that may keep a process in the background substitutes another.
set -u
. tests/style/sources.sh
bad=0
complain() {
    echo "$*"
    bad=1
}

while read -r lines file; do
    [ "$lines" -le 800 ] || complain "$file: $lines lines; the limit is 800: is there a second thing in it?"
done < <(sources '*.c' '*.h' '*.sh' '*.py' | xargs -r wc -l | grep -v ' total$')

while read -r count folder; do
    [ "$count" -le 32 ] || complain "$folder: $count C files; the limit is 32: make subfolders by subject"
done < <(sources '*.c' | sed 's|/[^/]*$||' | sort | uniq -c)

while read -r line; do
    complain "$line: finish it, or say in docs/ why it is not there"
done < <(sources '*.c' '*.h' '*.sh' '*.txt' '*.md' | grep -v '^tests/style/' |
    xargs -r grep -nHwE 'TODO|FIXME|XXX' | cut -c1-120)

# CATENA_..., ends with the file's name, and no other header has it.
guards=$(sources '*.h' | xargs -r grep -hE '^#ifndef CATENA_' | sort | uniq -d)
[ -z "$guards" ] || complain "two headers have the same include guard: $guards"
declare -A is_guarded
while IFS=: read -r file guard; do
    name=${file##*/}
    name=${name//[.-]/_}
    [[ $guard != *_"${name^^}" ]] || is_guarded[$file]=yes
done < <(sources '*.h' | xargs -r grep -HE '^#define CATENA_[A-Z0-9_]*$')
while read -r file; do
    name=${file##*/}
    name=${name//[.-]/_}
    name=${name^^}
    [ -n "${is_guarded[$file]:-}" ] || [ "$file" = client/include/catena.h ] ||
        complain "$file: the include guard should be CATENA_..._$name"
done < <(sources '*.h')

# Bash 5.2 can reap the child of <(...) before it has noted it, and then takes it for running. When process ids have gone
# round and a command gets the same one, the script waits for that command as long as any other child lives.
while read -r line; do
    complain "$line: process substitution can hang bash for good; use a pipe or a file"
done < <({ sources '*.sh' && grep -rIl '^#!.*bash' tools tests; } | grep -E '^(tools|tests/(integration|lib))/' |
    sort -u | xargs -r grep -nHE '(^|[ =])[<>]\(' | cut -c1-120)

exit $bad
