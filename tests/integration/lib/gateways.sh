# Gateways over a cluster of their own: a directory, a key file, a certificate, daemons that end with the test. Sourced with $1 =
# directory of the binaries; sets $bin, $here, $work, CATENA_MASTERS. Every wait is for a condition.
set -uo pipefail
bin=$(cd "$1" && pwd)
. "$(dirname "${BASH_SOURCE[0]}")/paths.sh"
. "$(dirname "${BASH_SOURCE[0]}")/skip.sh"
work=$(mktemp -d "${TMPDIR:-/tmp}/catena-s3-XXXXXX")
failures=0
unset CATENA_MASTERS AWS_PROFILE AWS_CA_BUNDLE SSL_CERT_FILE HTTP_PROXY HTTPS_PROXY http_proxy https_proxy
export AWS_EC2_METADATA_DISABLED=true

# Only who still runs: the number of a gateway that has ended may by now be that of another test's process.
finish() {
    for pid in $(jobs -pr); do kill "$pid" 2>/dev/null; done
    "$bin/catena" down --dir "$work/cluster" >/dev/null 2>&1 || true
    if [ "$failures" -eq 0 ]; then rm -rf -- "$work"; else echo "kept for a look: $work" >&2; fi
}
trap finish EXIT

complain() {
    failures=$((failures + 1))
    echo "FAILED: $*" >&2
}
section() { echo "== $1 (after $SECONDS s)"; }
# good COMMAND...: must succeed; its output is shown if it does not.
good() {
    timeout 100 "$@" >"$work/out" 2>&1 </dev/null || {
        if [ $? -eq 124 ]; then complain "not done after 100 s: $*"; else complain "$*"; fi
        tail -n 25 "$work/out" >&2
    }
}
bad() {
    timeout 30 "$@" >"$work/out" 2>&1 </dev/null
    local status=$?
    [ "$status" -ne 0 ] && [ "$status" -ne 124 ] || complain "should have failed ($status): $*"
}

"$bin/catena" up --dir "$work/cluster" --no-gateway --chains 8 >"$work/up.log" 2>&1 || {
    cat "$work/up.log" >&2
    failures=1
    exit 1
}
CATENA_MASTERS=$(jq -r .masters "$work/cluster/cluster.json")
export CATENA_MASTERS
(umask 077 && cat >"$work/keys" <<'KEYS'
# access key, secret, rights
key AKIATEST secret-of-the-test *:owner
key AKIAREAD secret-of-the-reader shared:read
KEYS
)
certificate() {
    openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj "/CN=$1" -keyout "$work/tls.key" -out "$work/tls.crt" >/dev/null 2>&1
}
certificate first

# start NAME OPTION...: sets pid, url and admin.
start() {
    local name=$1
    shift
    : >"$work/$name.ready"
    "$bin/catena-gateway" --keys "$work/keys" --listen 127.0.0.1:0 --admin-listen 127.0.0.1:0 --ready-fd 3 "$@" \
        3>"$work/$name.ready" 2>"$work/$name.log" &
    pid=$!
    for _ in $(seq 200); do
        grep -q '^ready' "$work/$name.ready" && break
        sleep 0.05
    done
    url=$(sed -n 's/.*address=\([^ ]*\) scheme=\([^ ]*\).*/\2:\/\/\1/p' "$work/$name.ready")
    admin=http://$(sed -n 's/.*admin=\([^ ]*\).*/\1/p' "$work/$name.ready")
    [ -n "$url" ] || { complain "$name did not start: $(cat "$work/$name.log")"; exit 1; }
}

# What the last check of a script says: how much it looked at.
tell() { tail -n "${1:-1}" "$work/out"; }
presign() { # URL METHOD KEY: an address for something in the bucket "shared"
    python3 -c "from s3_signer import Client
print(Client('$1', 'AKIATEST', 'secret-of-the-test').presign('$2', 'shared', '$3'))"
}
# Who is killed must not hold the only copy of anything.
restored() {
    "$bin/catena" up --dir "$work/cluster" --no-gateway >/dev/null 2>&1
    for _ in $(seq 240); do
        "$bin/catena" status --check >"$work/out" 2>&1 && return
        sleep 0.5
    done
    complain "the cluster does not get whole: $(cat "$work/out")"
}
node_pid() { jq "$(printf '.processes | map(select(.role == "node"))[%d].pid' "$1")" "$work/cluster/cluster.json"; }
verdict() {
    if [ "$failures" -eq 0 ]; then echo "good"; else echo "$failures failures" >&2; fi
    [ "$failures" -eq 0 ]
}
