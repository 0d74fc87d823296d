#!/usr/bin/env bash
# The manual names the options that the programs have (--help), and no others: manual pages, example configurations,
# docs/reference/cli.md, and the defaults in docs/reference/limits.md.
#
#   options.sh BIN
set -u
bin=$1
known=$(mktemp)
daemons=/dev/null # pages of catena speak of their options too
trap 'rm -f "$known"' EXIT
bad=0
complain() {
    echo "$*"
    bad=1
}

# help PROGRAM [COMMAND]: rows of options, "-f --force" or "--force".
help() { "$bin/$1" ${2:+"$2"} --help | sed -nE 's/^ +(-[a-z]), (--[a-z0-9-]+).*/\1 \2/p; s/^ +(--[a-z0-9-]+).*/\1/p'; }
long_options() { grep -oE -- '(^|[^-a-z0-9])--[a-z][a-z0-9-]+' | grep -oE -- '--.*' | sort -u; }
# In mdoc "Fl f , -force" is -f, --force, and "Fl rf" is -r -f.
mdoc_options() {
    grep -E '\bFl\b' | grep -oE '(Fl| ,) -?[a-z][a-z0-9-]*' |
        awk '$2 ~ /^-/ { print "-" $2; next } { for (i = 1; i <= length($2); i++) print "-" substr($2, i, 1) }' | sort -u
}

# compare WHAT HELP TEXT OPTIONS: TEXT has each row of HELP, in one of its forms, and OPTIONS are among them.
compare() {
    local short long option
    while read -r short long; do
        grep -qE -- "(^|[^-a-z0-9])(${short}${long:+|$long})([^-a-z0-9]|$)" <<<"$3" || complain "$1 lacks ${long:-$short}"
    done <<<"$2"
    for option in $(grep -oE -- '--.*' <<<"$4"); do
        grep -qE -- "(^| )$option\$" - "$daemons" <<<"$2" || complain "$1 has $option, which the program does not know"
    done
}

for program in catena-master catena-node catena-gateway catena-bench catena-chaos catena-mount; do
    [ -x "$bin/$program" ] || continue
    options=$(help $program)
    # Only commands of catena-chaos have options.
    [ $program != catena-chaos ] ||
        options=$(for command in run campaign check s3; do help $program $command | grep -vE -- '--(help|version)'; done && help $program load)
    [ -n "$options" ] || complain "$program --help shows no options"
    echo "$options" >>"$known"
    page=$(mdoc_options <docs/man/$program.1)
    compare "docs/man/$program.1" "$options" "$page" "$page"

    example=tools/packaging/etc/$program.conf.example
    [ -e "$example" ] || continue
    keys=$(sed -nE 's/^(# )?([a-z][a-z0-9-]+) =( .*)?$/--\2/p' "$example")
    options=$(grep -vwE -- '--(help|version|config|check-options|ready-fd|foreground-single|lifecycle-day)' <<<"$options")
    compare "$example" "$options" "$keys" "$(grep -vx -- --ready-fd <<<"$keys")"

    # What an option is without being set, as the program says it.
    while read -r option default; do
        sed -n "/^## $program\$/,/^## /p" docs/reference/limits.md | grep -F "| \`$option\` | $default |" >/dev/null ||
            complain "docs/reference/limits.md: the default of $program $option is $default"
    done < <("$bin/$program" --help |
        awk '/^  --/ { option = $1 } match($0, /\(default [^ ()]+\)$/) { print option, substr($0, RSTART + 9, RLENGTH - 10) }' |
        grep -vE -- '^--(ready-fd|lifecycle-day) ')
done

daemons=$known
common='--(masters|certificate|timeout|json|quiet|help)'
for command in $("$bin/catena" --help | awk '/^  [a-z]+ +[A-Z]/ { print $1 }'); do
    options=$(help catena "$command")
    echo "$options" >>"$known"
    # up makes masters; elsewhere --masters says where they are.
    [ "$command" = up ] && own=$(grep -vE -- '--(certificate|timeout|json|quiet|help)$' <<<"$options") ||
        own=$(grep -vE -- "$common\$" <<<"$options")
    section=$(awk -v start="### catena $command" '/^###? / { inside = $0 == start } inside' docs/reference/cli.md)
    [ -n "$section" ] || complain "docs/reference/cli.md lacks catena $command"
    compare "docs/reference/cli.md, catena $command," "$options" "$section $(grep -vxF -- "$own" <<<"$options")" "$(long_options <<<"$section")"
    section=$(awk -v start="^[.]It Cm $command( |\$)" '/^[.]It Cm |^[.]Sh/ { inside = 0 } $0 ~ start { inside = 1 } inside' docs/man/catena.1)
    [ -n "$section" ] || complain "docs/man/catena.1 lacks $command"
    section=$(mdoc_options <<<"$section")
    compare "docs/man/catena.1, $command," "$options" "$section $(grep -vxF -- "$own" <<<"$options")" "$section"
done

# Elsewhere: `--option`, and lines that run one of the programs. Two pages are about other programs.
# Options of Docker, Buildah, Helm, rclone and systemctl.
echo --build-arg --build-context --env-file --format --no-block --no-cache --platform --rm --s3-no-check-bucket --set >>"$known"
for page in README.md $(ls docs/*/*.md | grep -vE 'testing|s3-clients'); do
    for option in $({ grep -oE -- '`--[a-z][a-z0-9-]+' "$page" && grep -E '^ +(\$ |build/bin/)?catena(-[a-z]+)? ' "$page"; } | long_options); do
        grep -qw -- "$option" "$known" || complain "$page has $option, which no program knows"
    done
done
exit $bad
