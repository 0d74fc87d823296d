#!/usr/bin/env bash
# Health and metrics of masters and nodes (--admin-listen): a node that dies shows in them and ends showing, who does not serve
# says why, and the alerts and the dashboard ask for nothing that a running cluster does not tell.
# Usage: metrics.sh BIN
set -uo pipefail
. "$(dirname "$0")/../lib/daemons.sh"
monitoring="$repository/tools/packaging/monitoring"

# figure NAME LINE: a regular expression for a whole line.
figure() { page "$1" /metrics | grep -xE -- "$2" >/dev/null; }
cluster_figure() { # LINE: of the master that leads
    local master
    for master in master-1 master-2 master-3; do
        [ -n "${pid_of[$master]:-}" ] && page "$master" /metrics >"$work/$master.txt" &&
            grep -x 'catena_master_leading 1' "$work/$master.txt" >/dev/null && grep -xE -- "$1" "$work/$master.txt" >/dev/null && return
    done
    return 1
}
is_ready() { [ "$(page "$1" /health/ready)" = ready ]; }
is_not_ready() { page "$1" /health/ready | grep -E -- "$2"; }

# Options that cannot work.
refused 2 'admin-listen.*not HOST:PORT' "$bin/catena-node" --id 1 --dir "$work/none" --masters 127.0.0.1:1 --admin-listen nonsense
refused 2 'admin-listen.*not HOST:PORT' "$bin/catena-master" --id 1 --dir "$work/none" --admin-listen 9100

choose_addresses 1 3
list="" CATENA_MASTERS=""
for i in 1 2 3; do
    list+="${list:+,}$i=${address_of[master-$i]}"
    CATENA_MASTERS+="${CATENA_MASTERS:+,}${address_of[master-$i]}"
done
export CATENA_MASTERS

say "a process alone says what it lacks"
(cd "$work" && "$catena" cert authority --cluster "$cluster_uuid" && "$catena" cert issue master 1) >/dev/null 2>&1 || die "cert"
start_master 1 --bootstrap --masters "$list" --admin-listen 127.0.0.1:0 --certificate "$work/master-1.pem" --tls accept
until_true 10 "a master alone is not ready" is_not_ready master-1 'knows no leader'
[ "$(page master-1 /health/live)" = live ] || complain "a master alone does not live"
refused 1 'admin-listen: cannot listen on .*in use' "$bin/catena-node" --id 9 --dir "$work/none" --masters "$CATENA_MASTERS" \
    --admin-listen "$(admin_of master-1)"
for i in 2 3; do start_master "$i" --bootstrap --masters "$list" --admin-listen 127.0.0.1:0; done
for i in 1 2 3; do start_node "$i" --admin-listen 127.0.0.1:0; done
"$catena" admin init --chains 6 --replicas 3 >/dev/null || die "init"
healthy
for name in "${!pid_of[@]}"; do until_true 10 "$name is ready" is_ready "$name"; done

say "what is stored shows"
"$catena" mb kept >/dev/null && head -c 3000000 /dev/urandom >"$work/object" || die "no bucket"
"$catena" put "$work/object" kept/a >/dev/null && "$catena" get kept/a - >/dev/null || die "no object"
until_true 10 "the chains are whole" cluster_figure 'catena_cluster_chains\{state="whole"\} 6'
until_true 10 "a node has data" figure node-1 'catena_node_data_bytes [1-9][0-9]{6,}'
until_true 10 "writes are counted" figure node-1 'catena_node_store_sync_seconds_count [1-9][0-9]*'
until_true 10 "a node has a journal" figure node-1 'catena_node_journal_segments [1-9][0-9]*'
for part in block_cache memtables; do
    figure node-1 "catena_node_memory_bytes\{part=\"$part\"\} [1-9][0-9]*" || complain "the node's $part take no memory"
done
figure node-1 'catena_node_memory_bytes\{part="recent_records"\} 20971520' || complain "recent records lack 5/16 of the cache"
if ! grep -qaE '__[at]san_init' "$bin/catena-node"; then # a sanitizer has its own allocator
    figure node-1 'process_heap_allocated_bytes [1-9][0-9]{7,8}' || complain "the heap does not hold the node's caches"
fi

say "alerts and dashboard name what is told"
# A gateway too: they are about all three.
"$bin/catena-gateway" --listen 127.0.0.1:0 --admin-listen 127.0.0.1:0 --usage-interval 1s --audit-log "$work/audit.json" >"$work/gateway.log" 2>&1 &
pid_of[gateway]=$!
gateway_is_ready() { grep -E ' admin=127' "$work/gateway.log"; }
until_true 20 "the gateway is ready" gateway_is_ready
gateway_at() { sed -nE "s/.* $1=(127[^ ]*).*/\1/p" "$work/gateway.log" | head -n 1; }
curl -sS --noproxy '*' -o /dev/null "http://$(gateway_at address)/kept/a"
gateway_figure() { curl -sS --noproxy '*' "http://$(gateway_at admin)/metrics" >"$work/gateway.txt" && grep -xF "$1" "$work/gateway.txt"; }
until_true 30 "a bucket's usage shows" gateway_figure 'catena_bucket_bytes{bucket="kept"} 3000000'
until_true 30 "a quota is set" "$catena" admin bucket-quota kept --objects 7
"$catena" put -q "$work/object" kept/b || die "no second object"
until_true 30 "the usage follows" gateway_figure 'catena_bucket_objects{bucket="kept"} 2'
until_true 30 "the quota shows" gateway_figure 'catena_bucket_quota_objects{bucket="kept"} 7'
until_true 10 "there is no backup yet" cluster_figure 'catena_master_backup_timestamp_seconds 0'
"$catena" admin backup -q "$work/backup" || die "no backup"
has_backup() { for i in 1 2 3; do figure "master-$i" 'catena_master_backup_timestamp_seconds [0-9]{10}' && return; done; }
until_true 10 "the backup shows" has_backup
# The tests of these commands run them; here their metrics are taken from the generated reference.
sed -nE 's/^\| `(catena_(server|mirror)_[a-z_]+)` \| ([a-z]+) \|  \| (.*) \|$/# HELP \1 \4\n# TYPE \1 \3\n\1 0/p' \
    "$repository/docs/reference/metrics.md" >"$work/commands.txt"
for i in 1 2 3; do
    page "master-$i" /metrics >"$work/master-$i.txt"
    page "node-$i" /metrics >"$work/node-$i.txt"
done
python3 "$here/metrics_named.py" "$monitoring/alerts.yml" "$monitoring/dashboard.json" "$work"/*.txt || complain "metrics"
python3 "$here/metrics_documented.py" "$repository/docs/reference/metrics.md" "$work"/*.txt || complain "docs/reference/metrics.md"
if command -v promtool >/dev/null; then
    promtool check rules "$monitoring/alerts.yml" >"$work/promtool.log" || complain "$(cat "$work/promtool.log")"
    for file in "$work"/*.txt; do promtool check metrics <"$file" || complain "promtool on $file"; done
else
    skip_part "promtool is not installed"
fi

say "a node dies"
kill_9 node-3
until_true 20 "it is told as gone" cluster_figure 'catena_cluster_node_up\{node="3"\} 0'
until_true 20 "its chains are short" cluster_figure 'catena_cluster_chains\{state="short"\} 6'
cluster_figure 'catena_cluster_node_up\{node="2"\} 1' || complain "node 2 is told as gone"
start_node 3 --admin-listen 127.0.0.1:0
until_true 30 "it is told as back" cluster_figure 'catena_cluster_node_up\{node="3"\} 1'
until_true 60 "its chains are whole" cluster_figure 'catena_cluster_chains\{state="whole"\} 6'

say "no majority"
all_alive
kill_9 master-2
kill_9 master-3
until_true 20 "the last master is not ready" is_not_ready master-1 'knows no leader'
until_true 20 "a node without a lease is not ready" is_not_ready node-1 'has had no lease for [0-9]+ s'
[ "$(page node-1 /health/live)" = live ] || complain "a node without a lease does not live"
[ "$failures" -eq 0 ] && say "ok: metrics"
