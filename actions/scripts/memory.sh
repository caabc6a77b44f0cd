# What a node remembers, for the programs behind this file: in $dir, until it is booted. Files that change are
# written in place, which needs no free space once they are there.
# shellcheck disable=SC2034,SC2046,SC2154 # what is not set or used here is set or used there

# The folder -> $dir. If it cannot be written -> $why
find_memory() {
    # Such shells keep the file of a lock to themselves, so that flock cannot work.
    why="/bin/sh there is ksh; make it dash or BusyBox"
    [ -z "${KSH_VERSION:-}" ] || return 1
    why="cannot write $dir as $(id -un)"
    if [ ! -w $dir ] && [ ! -w /run ]; then
        find_own_folder || return 1
    else
        mkdir -p $dir 2>/dev/null
        [ -w $dir ] || return 1
    fi
    # What cannot be read must not count as removed by an operator, which would release the node.
    for memory in "$dir/." "$dir/cluster" "$dir/epoch" "$dir/word"; do
        [ -r "$memory" ] || { [ -x "$dir" ] && [ ! -e "$memory" ]; } ||
            { why="cannot read ${memory%/.} as $(id -un)"; return 1; }
    done
}
# Of an ordinary user. At home if possible: /run/user goes with the last session, /tmp is tidied. The home
# may be that of other nodes, too. Elsewhere others could have made it.
find_own_folder() {
    user=$(id -u)
    umask 077
    read -r dir </proc/sys/kernel/random/boot_id
    for dir in "${HOME:-/}/.ephor/$dir" "/run/user/$user/ephor" "/tmp/ephor-$user"; do
        case $dir in *[!0-9A-Za-z/._-]*) continue ;; esac
        mkdir -p "$dir" 2>/dev/null
        set -- $(ls -ldn "$dir" 2>/dev/null)
        case ${1:-} in d*) [ "$3" != "$user" ] || [ ! -w "$dir" ] || return 0 ;; esac
    done
    return 1
}
remember() { # FILE TEXT, with one write; blanks cover what was there
    { printf '%-30s\n' "$2" 1<>"$dir/$1"; } 2>/dev/null
}
recall() { # FILE -> $found, or "". Twice, since it may be written meanwhile.
    found=
    [ -r "$dir/$1" ] || return 0
    again=.
    until [ "$found" = "$again" ]; do
        again=$found
        read -r found <"$dir/$1"
        [ -n "$found" ] || return 0
    done
}
lock_within() { # SECONDS; the file is open as 9. BusyBox has a flock that knows no time limit.
    now; lock_until=$((uptime + $1 * 100))
    until flock -n 9; do
        now
        [ "$uptime" -lt "$lock_until" ] || return 1
        sleep 0.05 2>/dev/null || sleep 1
    done
}
