# Completion for fish: what --help names, files, and the buckets of the cluster.
function __catena_options
    set -l words (commandline -opc)
    set -l commands (string match -v -- '-*' $words[2..])
    string match -q '*catena' $words[1]; or set commands
    $words[1] $commands[1] --help 2>/dev/null | string replace -rf '^ +(?:-[a-z], )?(--[a-z0-9-]+) *(.*)' '$1\t$2'
end
for program in catena catena-master catena-node catena-gateway catena-bench
    complete -c $program -n 'string match -q -- "-*" (commandline -ct)' -a '(__catena_options)'
end
complete -c catena -n __fish_use_subcommand -f -a "(catena --help | string replace -rf '^  ([a-z]+) +([A-Z].*)' '\$1\t\$2')"
complete -c catena -n '__fish_seen_subcommand_from append cat cp du get hold locate lock ls mirror mount mv presign put rb restore retention rm snapshot stat sync tail txn uploads versioning watch' \
    -a '(catena ls --timeout 1 2>/dev/null | string replace -r "\$" /)'
complete -c catena -n '__fish_seen_subcommand_from health' -f -a 'live ready started replicated'
complete -c catena -n 'test (commandline -opc)[-1] = snapshot' -f -a 'create ls rm lock diff restore schedule unschedule'
complete -c catena -n 'test (commandline -opc)[-1] = admin' -f -a "(catena admin --help | string replace -rf '^  ([a-z][a-z-]+) .*' '\$1')"
complete -c catena -n 'string match -q -- "bucket-*" (commandline -opc)[-1]' -f -a '(catena ls --timeout 1 2>/dev/null)'
complete -c catena -n 'contains -- bucket-coding (commandline -opc)[-2]' -f -a '4+2 6+3 8+2 12+4 off'
