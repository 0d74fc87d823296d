# shellcheck shell=bash
# How a test says that it cannot run here. tests/run counts and names these skips (tests/runner/tally.py).

# skip REASON: ends the test.
skip() {
    echo "SKIPPED: $*"
    exit 77
}

# skip_part REASON: the test goes on without one of its checks.
skip_part() { echo "SKIPPED: $*"; }

no_namespaces() { skip "network namespaces are not allowed here"; }

# skips_of_chaos FILE: repeats each skip in the output of catena-chaos as one of this test.
skips_of_chaos() {
    sed -nE 's/^(.* )?Skipped( in some round)?: (.*)\.$/\3/p' "$1" | sed 's/); /)\n/g' | sort -u | sed 's/^/SKIPPED: /'
}
