# Sourced by the commands in this folder, in the repository's directory: packages, and programs if there are none yet.
[[ " $* " != *" --help "* && " $* " != *" -h "* ]] || return 0
tools/install-packages bench >&2
if [ ! -x build/bin/catena-bench ]; then
    echo "Building into build/ (a few minutes)" >&2
    log=$(mktemp)
    if ! { cmake --preset release -DCATENA_TESTS=OFF && cmake --build --preset release; } >"$log" 2>&1; then
        grep -E -A 10 'error:|FAILED|Error' "$log" | head -n 60 >&2 || tail -n 40 "$log" >&2
        echo "the build failed: $log" >&2
        exit 1
    fi
    rm -f "$log"
fi
