# Time limits of commands, for the programs behind this file.
#
# timeout(1) alone does not end all that a command has started. That of BusyBox signals one process. Those of GNU and
# uutils signal a process group, but spare a child that ignores SIGTERM or has its own group, as a nested timeout does.
# Each command therefore gets its own session, which is emptied if its time runs out. What a command leaves behind in
# time stays, and so does a daemon that has already begun another session.

timeout_options='-k 2'
read_limit_clock() { read -r limit_now _ </proc/uptime; limit_now=${limit_now%.*}${limit_now#*.}; }

# The clock decides whether the time ran out, because BusyBox reports the status of the command, which may be 0.
run_limited() { # SECONDS WORD...; the status is 124 if the time ran out
    command -v timeout >/dev/null || { shift; "$@"; return; }
    limit_setsid=setsid
    command -v setsid >/dev/null || limit_setsid=''
    read_limit_clock; limit_end=$((limit_now + $1 * 100))
    # In the background, the command and its daemons would ignore SIGINT.
    {
        limit_session=$(exec $limit_setsid /bin/sh -c 'echo $$; exec timeout "$@" >&7 2>&8 7>&- 8>&-' sh $timeout_options "$@")
    } 7>&1 8>&2 2>/dev/null
    limit_status=$?
    read_limit_clock
    [ "$limit_now" -ge $limit_end ] || return $limit_status
    end_session 2>/dev/null
    return 124
}

# Without setsid, the number is that of timeout's process group. Zombies do not count, because not every init reaps them.
list_session() { # -> $limit_pids
    limit_pids=$(grep -lE "\) [^ZX] [0-9]+ ($limit_session [0-9]+|[0-9]+ $limit_session) [^)]*\$" /proc/[0-9]*/stat | cut -d/ -f3)
    [ -n "$limit_pids" ]
}

# A process that outlasts SIGKILL hangs in the kernel, and will never run again.
end_session() {
    list_session || return
    kill $limit_pids
    while sleep 0.05 || sleep 1; read_limit_clock; list_session; do
        [ "$limit_now" -lt $((limit_end + 200)) ] && continue
        kill -9 "-$limit_session" $limit_pids
        [ "$limit_now" -lt $((limit_end + 300)) ] || break
    done
}
