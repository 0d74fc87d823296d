# shellcheck shell=bash disable=SC2034 # the scripts that source this file use the variables
# Where a test finds its files. daemons.sh and gateways.sh source this file; a script that uses neither sources it itself.
#
#   $here         the folder of the running script
#   $repository   the top of the source tree
#   PYTHONPATH    has this folder and tests/lib, so Python in any folder can import their modules
here=$(cd "$(dirname "$0")" && pwd)
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
export PYTHONPATH=$repository/tests/integration/lib:$repository/tests/lib${PYTHONPATH:+:$PYTHONPATH} PYTHONDONTWRITEBYTECODE=1
