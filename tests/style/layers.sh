#!/usr/bin/env bash
# Include lines follow the edges of layers.txt; cores see neither time, network, disk nor threads; each foreign library
# is seen by one layer only (its errors are translated there).
set -u
. tests/style/sources.sh

sources '*.c' '*.h' | xargs -r awk '
BEGIN {
    while ((getline line < "tests/style/layers.txt") > 0) {
        if (line ~ /^#/ || line == "")
            continue
        count = split(line, word, /[ \t]+/)
        prefix[++rows] = word[1]
        layer_of_row[rows] = word[2]
        known[word[2]] = 1
        for (i = 3; i <= count; i++)
            allowed[word[2], word[i]] = 1
    }
    # A pure layer needs no more of the C library than this.
    pure_list = "stdarg.h stdalign.h stdatomic.h stdbool.h stddef.h stdint.h stdlib.h string.h limits.h inttypes.h"
    split(pure_list, list, " ")
    for (i in list)
        pure_header[list[i]] = 1
    split("wire placement raft cm_plan cm_core cm_server cn_core cn_salvage cl_core api history", list, " ")
    for (i in list)
        pure[list[i]] = 1
    only["nng/"] = "wire_transport"
    only["cbor"] = "wire_codec"
    only["rocksdb/"] = "store"
    only["xxhash"] = "base"
    only["isa-l"] = "base"
    only["check.h"] = "tests"
    # In the gateway only the HTTP engine has sockets.
    split("sys/socket.h sys/epoll.h poll.h netdb.h netinet/ arpa/ openssl/ssl", socket_headers, " ")
    split("gw_text gw_s3 gw_explain gateway", list, " ")
    for (i in list)
        no_sockets[list[i]] = 1
}
function layer(path, i) {
    for (i = 1; i <= rows; i++)
        if (index(path, prefix[i]) == 1)
            return layer_of_row[i]
    return "unknown"
}
function complain(text) {
    print FILENAME ":" FNR ": " text
    bad = 1
}
FNR == 1 { mine = layer(FILENAME) }
mine == "gw_s3" && /catena_[a-z_]+\(/ { complain("the formats of S3 are pure: they know types of the library, and call nothing of it") }
/^[ \t]*#[ \t]*include[ \t]*"/ {
    split($0, part, "\"")
    other = part[2]
    if (mine == "tests" || mine == "api") # public headers are installed side by side
        next
    if (other !~ /\//) {
        complain("\"" other "\": name the path from the top, so that the line shows the layer")
        next
    }
    theirs = layer(other)
    if (theirs == mine)
        next
    if (theirs == "unknown")
        complain("\"" other "\": no such layer")
    else if (!allowed[mine, theirs] && !allowed[mine, "*"])
        complain("\"" other "\": layer " mine " may not include layer " theirs " (tests/style/layers.txt)")
}
/^[ \t]*#[ \t]*include[ \t]*</ {
    header = $0
    sub(/^[^<]*</, "", header)
    sub(/>.*/, "", header)
    for (start in only)
        if (index(header, start) == 1 && mine != only[start] && mine != "tests")
            complain("<" header ">: only layer " only[start] " sees this library")
    for (i in socket_headers)
        if (index(header, socket_headers[i]) == 1 && no_sockets[mine])
            complain("<" header ">: layer " mine " has no sockets, tools/gateway/http has")
    if ((pure[mine] || (mine == "base" && FILENAME ~ /\.h$/)) && !pure_header[header])
        complain("<" header ">: layer " mine " is pure: time, randomness and input come as arguments")
}
END { exit bad }'
status=$?

# Tools that stand beside each other share nothing but tools/shared: each sees its own folder, that one and the public header.
# Two parts of the command line must agree with the gateway, and so use the libraries of it that layers.txt names.
crossed=$(sources '*.c' '*.h' | grep '^tools/' | xargs -r grep -nH '#include "tools/' |
    grep -vE '^tools/catena/(admin|import)/[^:]*:[0-9]+:#include "tools/gateway/(explain|s3|text)/' |
    awk -F'[:/"]' '{ split($0, a, /"/); split(a[2], other, "/"); if (other[2] != $2 && other[2] != "shared") print }')
if [ -n "$crossed" ]; then
    echo "$crossed"
    echo "    a tool includes files of another tool"
    status=1
fi
exit $status
