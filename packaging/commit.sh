#!/bin/sh
# The commit that this source was made from. A clone asks git. Archives have the answer in the file "commit"
# beside this one, which "git archive" and "make dist" fill.
#
#   commit.sh id      12 digits, with "-modified" if tracked files differ from it; or "unknown"
#   commit.sh time    its time in seconds since 1970, or 0
#   commit.sh stamp   both, for the file "commit" of a copy
set -eu
here=$(dirname "$0")

ask_git() {
    git --no-optional-locks -C "$here/.." "$@" 2>/dev/null
}

modified=
if [ -e "$here/../.git" ] && stamp=$(ask_git log -1 --no-show-signature --format='%H %ct'); then
    [ -z "$(ask_git status --porcelain --untracked-files=no)" ] || modified=-modified
else
    stamp=$(cat "$here/commit")
fi
case $stamp in
[0-9a-f]*-modified\ *) modified=-modified ;;
[0-9a-f]*) ;;
*) stamp='unknown 0' ;;
esac
id=$(printf %.12s "${stamp% *}")$modified
time=${stamp#* }

case ${1:-} in
id) echo "$id" ;;
time) echo "$time" ;;
stamp) echo "$id $time" ;;
*)
    echo "usage: commit.sh id|time|stamp" >&2
    exit 64
    ;;
esac
