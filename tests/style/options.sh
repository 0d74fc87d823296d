#!/usr/bin/env bash
# The manual uses only options that the programs have (--help). The pages that list all options are generated, and
# `tools/reference/options.py --check` compares those.
#
#   options.sh BIN
set -u
bin=$1
known=$(mktemp)
trap 'rm -f "$known"' EXIT
bad=0
complain() {
    echo "$*"
    bad=1
}

# learn PROGRAM [COMMAND]: adds its options to the known ones.
learn() {
    "$bin/$1" ${2:+"$2"} --help | sed -nE 's/^ +(-[a-z], )?(--[a-z0-9-]+).*/\2/p' | grep . >>"$known" ||
        complain "$* --help shows no options"
}
long_options() { grep -oE -- '(^|[^-a-z0-9])--[a-z][a-z0-9-]+' | grep -oE -- '--.*' | sort -u; }

for program in catena-master catena-node catena-gateway catena-bench catena-mount; do
    [ ! -x "$bin/$program" ] || learn $program
done
[ ! -x "$bin/catena-chaos" ] || for command in run campaign check s3 load; do learn catena-chaos $command; done
[ ! -x tools/release ] || bin=tools learn release
for command in $("$bin/catena" --help | awk '/^  [a-z]+ +[A-Z]/ { print $1 }'); do
    learn catena "$command"
done

# The manual names an option as `--option`, or in a line that runs one of the programs. Two pages are about other programs.
# Options of Docker, Buildah, Helm, rclone and systemctl.
echo --build-arg --build-context --env-file --format --no-block --no-cache --platform --rm --s3-no-check-bucket --set >>"$known"
for page in README.md $(ls docs/*/*.md | grep -vE 'testing|s3-clients'); do
    for option in $({ grep -oE -- '`--[a-z][a-z0-9-]+' "$page"; grep -E '^ +(\$ |build/bin/)?catena(-[a-z]+)? ' "$page"; } | long_options); do
        grep -qw -- "$option" "$known" || complain "$page has $option, which no program knows"
    done
done
exit $bad
