# Time limits of commands, for the programs behind this file.
#
# timeout(1) alone does not end all that a command has started. That of BusyBox signals one process. Those of GNU and
# uutils signal a process group, but spare a child that ignores SIGTERM or has its own group or session, as under su.
# Each command therefore gets its own session. If its time runs out, its processes are listed before the first one
# ends, because only then can the parents be followed. What a command leaves behind in time stays, and so does a
# daemon that has left both its session and its parent.

# The inner timeout only matters if this shell is killed meanwhile.
# shellcheck disable=SC2034 # order.sh reads limit_left.
run_limited() { # SECONDS WORD... -> $limit_left, see end_processes; the status is 124 if the time ran out
    limit_seconds=$1 limit_left='' limit_setsid=setsid
    shift
    command -v timeout >/dev/null || { "$@"; return; }
    command -v setsid >/dev/null || limit_setsid=''
    # In the background, the command and its daemons would ignore SIGINT.
    {
        limit_result=$({
            $limit_setsid /bin/sh -c 'echo $$; exec timeout -s KILL "$@" >&7 2>&8 7>&- 8>&-' sh $((limit_seconds + 5)) "$@"
            echo $?
        } | await_command 7>&- 8>&-)
    } 7>&1 8>&2 2>/dev/null
    limit_left=${limit_result#* }
    return "${limit_result%% *}"
}

await_command() { # It reads the command's pid and status, and prints "STATUS LEFT...".
    read -r limit_known
    limit_status=$(exec timeout "$limit_seconds" cat)
    if [ -n "$limit_status" ]; then echo "$limit_status "; else echo "124 $(end_processes)"; fi
}

# $limit_known has numbers of processes and of the sessions that they have begun. This adds their children and the
# members of those sessions, and drops what has ended. Zombies without further threads do not count, because
# not every init reaps them.
list_processes() { # -> $limit_pids; it fails if there are none
    # shellcheck disable=SC2046 # Each word is PID:PARENT:SESSION.
    set -- $(set +f; grep -H '' /proc/[0-9]*/stat 2>/dev/null |
        sed -n -e '/) [ZX]\( [^ ]*\)\{16\} [01] [^)]*$/d' \
            -e 's|^/proc/\([0-9]*\)/stat:.*) . \([0-9]*\) [0-9]* \([0-9]*\) [^)]*$|\1:\2:\3|p')
    limit_pids='' limit_before=none
    until [ "$limit_pids" = "$limit_before" ]; do
        limit_before=$limit_pids limit_pids='' limit_sessions=''
        for limit_row; do
            limit_pid=${limit_row%%:*} limit_parent=${limit_row#*:} limit_session=${limit_row##*:}
            case " $limit_known $limit_before $limit_pids " in
            *" $limit_session "*) limit_sessions="$limit_sessions $limit_session" ;;
            *" $limit_pid "* | *" ${limit_parent%:*} "*) ;;
            *) continue ;;
            esac
            limit_pids="$limit_pids $limit_pid"
        done
    done
    limit_known=$limit_pids$limit_sessions
    [ -n "$limit_pids" ]
}

read_limit_clock() { read -r limit_now _ </proc/uptime; limit_now=${limit_now%.*}${limit_now#*.}; }

# A child that is born between the list and the signal would lose its parent, and could not be found again.
freeze_processes() {
    for _ in 1 2 3 4 5; do
        limit_frozen=$limit_pids
        kill -STOP $limit_pids
        list_processes
        [ "$limit_pids" != "$limit_frozen" ] || return
    done
}

# If a process belongs to another user, as under sudo, this prints the numbers for list_processes. Any other that
# outlasts SIGKILL hangs in the kernel, and will never run again.
end_processes() {
    list_processes || return
    kill $limit_pids
    read_limit_clock; limit_end=$limit_now
    while sleep 0.05 || sleep 1; read_limit_clock; list_processes; do
        [ "$limit_now" -lt $((limit_end + 200)) ] && continue
        freeze_processes
        kill -9 $limit_pids
        [ "$limit_now" -lt $((limit_end + 300)) ] || break
    done
    for limit_pid in $limit_pids; do
        kill -0 "$limit_pid" || [ ! -e "/proc/$limit_pid" ] || { echo "$limit_known"; return; }
    done
}
