# Completion for fish: what --help names, files, and the buckets of the cluster.
function __catena_options
    set -l words (commandline -opc)
    set -l commands (string match -v -- '-*' $words[2..])
    string match -q '*catena' $words[1]; or set commands
    $words[1] $commands[1] --help 2>/dev/null | string replace -rf '^ +(?:-[a-z], )?(--[a-z0-9-]+) *(.*)' '$1\t$2'
end
function __catena_operations
    catena $argv --help | string replace -rf '^  ([a-z][a-z-]+) .*' '$1'
end
function __catena_takes_buckets
    set -l words (string match -v -- '-*' (commandline -opc))
    set -q words[2]; and test $words[2] != admin
    and catena $words[2] --help 2>/dev/null | string match -rq '^usage: .*(BUCKET|FROM|OPERATION)'
end
for program in catena catena-master catena-node catena-gateway catena-bench
    complete -c $program -n 'string match -q -- "-*" (commandline -ct)' -a '(__catena_options)'
end
complete -c catena -n __fish_use_subcommand -f -a "(catena --help | string replace -rf '^  ([a-z]+) +([A-Z].*)' '\$1\t\$2')"
complete -c catena -n __catena_takes_buckets -a '(catena ls --timeout 1 2>/dev/null | string replace -r "\$" /)'
complete -c catena -n '__fish_seen_subcommand_from health' -f -a '(__catena_operations health)'
complete -c catena -n 'test (commandline -opc)[-1] = snapshot' -f -a '(__catena_operations snapshot)'
complete -c catena -n 'test (commandline -opc)[-1] = admin' -f -a '(__catena_operations admin)'
complete -c catena -n 'string match -q -- "bucket-*" (commandline -opc)[-1]' -f -a '(catena ls --timeout 1 2>/dev/null)'
complete -c catena -n 'contains -- bucket-coding (commandline -opc)[-2]' -f -a '4+2 6+3 8+2 12+4 off'
