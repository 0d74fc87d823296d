#!/usr/bin/env bash
# The floors of the node's state form one stack (chainnode/core/README.md, "What a floor sees"). The compiler keeps a file from
# the floors above it, but does not notice two floors on the same base, which would share memory.
set -u
. tests/style/sources.sh

# shellcheck disable=SC2016 # the variables are those of awk
sources '*.c' '*.h' | grep '^chainnode/core/' | xargs -r awk '
function complain(text) {
    print text
    bad = 1
}
/^struct cn_[a-z_]+ \{/ {
    name = $2
    opened = FNR
}
/^    struct cn_(core|chain)(_[a-z]+)? below;/ {
    if (FNR != opened + 1)
        complain(FILENAME ":" FNR ": `below` must be the first member of struct " name)
    if ($2 in above)
        complain(FILENAME ":" FNR ": struct " name " and struct " above[$2] " both stand on struct " $2 "; put one on the other")
    above[$2] = name
    floors[name] = FILENAME
}
match($0, /CN_(CORE|CHAIN)_FLOOR\([a-z]+,/) && $0 !~ /^#define CN_(CORE|CHAIN)_FLOOR/ {
    split(tolower(substr($0, RSTART, RLENGTH)), word, /[_(,]/)
    used["cn_" word[2] "_" word[4]] = FILENAME ":" FNR
}
END {
    for (name in floors)
        if (!(name in above) && name !~ /_top$/)
            complain(floors[name] ": nothing stands on struct " name ", so it is not allocated; make it `below` of the next floor")
    for (name in used)
        if (!(name in floors))
            complain(used[name] ": struct " name " is no floor; begin it with the floor below, as `below`")
    exit bad
}'
