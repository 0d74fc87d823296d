# Completion for bash: what --help names, files, and names in the cluster.
_catena() {
    local current=${COMP_WORDS[COMP_CWORD]} command= word edit
    [[ $1 != *catena ]] || for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
        [[ $word == -* ]] || { command=$word && break; }
    done
    if [[ $current == -* ]]; then
        mapfile -t COMPREPLY < <(compgen -W "$("$1" $command --help 2>/dev/null |
            sed -nE 's/^ +(-[a-z], )?(--[a-z0-9-]+).*/\2/p')" -- "$current")
    elif [[ $1 == *catena && -z $command ]]; then
        mapfile -t COMPREPLY < <(compgen -W "$("$1" --help | sed -nE 's/^  ([a-z]+) +[A-Z].*/\1/p')" -- "$current")
    elif [[ $command == health || $command =~ ^(admin|snapshot)$ && ${COMP_WORDS[COMP_CWORD-1]} == "$command" ]]; then
        COMPREPLY=($(compgen -W "$("$1" $command --help | sed -nE 's/^  ([a-z][a-z-]+) .*/\1/p' | sort -u)" -- "$current"))
    elif [[ $command == admin && ${COMP_WORDS[COMP_CWORD-1]} == bucket-* ]]; then
        COMPREPLY=($(compgen -W "$("$1" ls --timeout 1 2>/dev/null)" -- "$current"))
    elif [[ $command == admin && ${COMP_WORDS[COMP_CWORD-2]} == bucket-coding ]]; then
        COMPREPLY=($(compgen -W '4+2 6+3 8+2 12+4 off' -- "$current"))
    else
        mapfile -t COMPREPLY < <(compgen -f -- "$current")
        if [[ -n $command && $command != admin && $("$1" $command --help 2>/dev/null | sed -n 1p) =~ BUCKET|FROM|OPERATION ]]; then
            # Buckets first; then what is in one, a directory at a time.
            word= edit='s|$|/|'
            [[ $current != */* ]] || { word=${current%%/*} && edit="s|^|$word/|"; }
            mapfile -t -O ${#COMPREPLY[@]} COMPREPLY < <("$1" ls --timeout 1 --limit 1000 ${word:+"$current"} 2>/dev/null | sed "$edit" |
                while IFS= read -r word; do [[ $word != "$current"* ]] || printf '%s\n' "$word"; done)
        fi
        [[ ${COMPREPLY[0]} != */ ]] || compopt -o nospace 2>/dev/null
    fi
}
complete -o filenames -F _catena catena catena-master catena-node catena-gateway catena-bench
