# shellcheck shell=bash
# The runner and the oracle of the host sweep (README.md). A half defines list_cells and then sources this file with its
# own arguments. That returns only in the process of a single cell, which has its own namespaces and its name in $cell.

# run_cells BIN OPTION...: prints a line for each cell, and then the table.
run_cells() {
    local bin=$1 only='' sample=0 seed=${CATENA_SEED:-1} jobs=3 logs name status=0
    shift
    while [ $# -gt 0 ]; do
        case $1 in
        --list) list_cells && exit ;;
        --only) only=$2 ;;
        --sample) sample=$2 ;;
        --seed) seed=$2 ;;
        --jobs) jobs=$2 ;;
        *) echo "usage: $0 BIN [--list] [--only PATTERN] [--sample N] [--seed N] [--jobs N]" >&2 && exit 2 ;;
        esac
        shift 2
    done
    logs=$(mktemp -d "${TMPDIR:-/tmp}/catena-host-sweep-XXXXXX")
    list_cells | grep -E -- "$only" | while read -r name; do echo "$(md5sum <<<"$seed $name") $name"; done |
        sort | awk -v n="$sample" 'n == 0 || NR <= n { print $NF }' >"$logs/cells"
    [ -s "$logs/cells" ] || { echo "no cell matches $only" >&2 && rm -r "$logs" && exit 2; }
    if declare -F share_setup >/dev/null; then share_setup; else cat; fi <"$logs/cells" >"$logs/runs"
    while read -r name; do
        [ "$(jobs -pr | wc -l)" -lt "$jobs" ] || wait -n
        run_cell "$bin" "$name" "$logs/${name//\//_}.log" | tee -a "$logs/results" &
    done <"$logs/runs"
    wait
    echo "$(wc -l <"$logs/cells") of $(list_cells | wc -l) cells, seed $seed"
    sed -E 's,/[^ ]*,,; s/ [0-9]+ ms$//' "$logs/results" | sort | uniq -c
    sed -nE 's/.* ([0-9]+) ms$/\1/p' "$logs/results" | sort -n | awk '{ ms[NR] = $1 }
        END { if (NR) print "first put after", ms[int((NR + 1) / 2)], "ms (median),", ms[NR], "ms (slowest)" }'
    ! grep -q ' skipped$' "$logs/results" || status=77
    grep -sh '^SKIPPED: ' "$logs"/*.log | sort -u
    ! grep -q ' FAILED$' "$logs/results" || status=1
    if [ "$status" = 1 ]; then echo "the logs of the failed cells are in $logs"; else rm -r "$logs"; fi
    exit "$status"
}

# run_cell BIN NAME LOG: a NAME such as x/a,b stands for the cells x/a and x/b, which run in one process.
run_cell() {
    local status name words ends=${2##*/}
    timeout 1200 "$0" "$1" --cell "$2" >"$3" 2>&1 </dev/null
    status=$?
    for name in ${ends//,/ }; do
        name=${2%/*}/$name
        words=$(sed -n "s,^outcome of $name: ,,p" "$3")
        # A process that fails although all its cells have an outcome has failed after them.
        [ "$status" = 0 ] || [ "$(grep -c '^outcome of ' "$3")" -lt "$(wc -w <<<"${ends//,/ }")" ] || words=
        [ "$status" != 77 ] || words=skipped
        echo "$name ${words:-FAILED}"
    done
    [ "$status" != 0 ] || rm "$3"
}

[ "${2:-}" = --cell ] || run_cells "$@"
# shellcheck disable=SC2034 # for the half
cell=$3
# shellcheck source=tests/integration/peers/hosts.sh
. "$(dirname "${BASH_SOURCE[0]}")/../hosts.sh"

mkdir "$work/elsewhere" "$work/beneath"
export HOME=$work/elsewhere TMPDIR=$work/elsewhere CATENA_CHAINS=6
cd "$work/elsewhere" || die "cd"

# form_cluster HOST...: with two disks each, and objects.
form_cluster() {
    local host number=0
    for host in "$@"; do add_host "$host" $((++number)) 1G 1G; done
    CATENA_PEERS=$(IFS=, && echo "$*")
    boot "$@"
    ready "$@"
    settled "$1" $(($# * 2))
    write_batch "$1" || die "a PUT failed"
}

# The cell's word in the table.
outcome() { echo "outcome of $cell: $*"; }

# serves HOST...: each reads every object and accepts new ones, without an operator.
serves() {
    local host
    for host in "$@"; do
        until_true 90 "$host accepts writes" write_batch "$host" --max-time 10
        has_all_objects "$host"
    done
}

status_begins_with() {
    at "$1" status --timeout 3 2>&1 | head -n 12 >"$work/first-lines"
    grep -qE -- "$2" "$work/first-lines" || ! sleep 0.5
}

# names_cause HOST PATTERN...: the first lines of its status match each pattern.
names_cause() {
    local pattern deadline=$((SECONDS + 60))
    for pattern in "${@:2}"; do
        until status_begins_with "$1" "$pattern"; do
            [ "$SECONDS" -lt "$deadline" ] || die "status does not begin with /$pattern/: $(<"$work/first-lines")"
        done
    done
}

# No file lies beneath a mount point, beside one, or in the servers' working, home and temporary directory.
wrote_only_to_disks() {
    local strays
    mount --bind "$work" "$work/beneath" || die "mount" # without the mounts below it
    strays=$(cd "$work/beneath" && find elsewhere "${!network_of[@]}" ! -type d)
    umount "$work/beneath"
    [ -z "$strays" ] || complain "written outside the disks: $strays"
}
