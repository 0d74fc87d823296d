#!/usr/bin/env bash
# AWS profiles are read as import.md says, or as an earlier release read them. Usage: aws_profiles.sh BIN [COMMIT]
[ $# -eq 1 ] || old=$("$(dirname "$0")/../../lib/released" "$2") || exit
exec /usr/bin/python3 "$(dirname "$0")/aws_profiles.py" "$1/catena" ${old:+"$old/catena"}
