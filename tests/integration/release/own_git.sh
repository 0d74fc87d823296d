# shellcheck shell=bash
# For tests that commit copies of the source to a repository of their own, whatever the user's settings of git are.
# shellcheck disable=SC2046 # a list of names
unset $(git rev-parse --local-env-vars)
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
export GIT_{AUTHOR,COMMITTER}_NAME=test GIT_{AUTHOR,COMMITTER}_EMAIL=test@localhost

# In a source archive, git has replaced the placeholder of archived_commit.txt. Puts it back in the copy here.
restore_placeholder() {
    # shellcheck disable=SC2016 # git expands it
    sed -i -E '/^[0-9a-f]+ /c $Format:%H %ct %(describe:tags,match=v[0-9]*)$' tools/packaging/archived_commit.txt
}
