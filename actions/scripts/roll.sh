# The command of a roll. It runs detached from this session, at most once for each ID; asking again
# reports its state. Constant program; everything else comes on standard input:
#   node:   ready UPTIME BOOT
#   leader: EPOCH BOOT UNTIL ID CLUSTER     UNTIL 0: only report, and never start it from now on
#           the command, one line for /bin/sh
#   node:   the last lines of its output, each behind "| ", and then one of
#           running             repeated until it has ended
#           exit N [shutdown]   shutdown: the node is about to reboot
#           lost [shutdown]     it has ended without an exit status
#           absent              it was not started, and never will be
#           refused TEXT        likewise
# UPTIME and UNTIL are centiseconds of /proc/uptime. The folder roll.ID has the command's records; the
# session that creates it decides whether the command starts.
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin; export PATH
LC_ALL=C; export LC_ALL
umask 077
dir=/run/ephor
say() { printf '%s\n' "$*"; }
command -v allowed_roll >/dev/null || allowed_roll() { why=''; } # the gate has a list; -> $why not
now() { read -r uptime rest </proc/uptime; uptime=${uptime%.*}${uptime#*.}; }
pause() { sleep "$1" 2>/dev/null || sleep 1; }

# It is never killed: an interrupted upgrade is worse than a slow one. Its output is in memory, and is cut
# to its end when it exceeds 4 MB.
runner='run=${0%/*}
echo $$ >"$run/pid"
while sleep 1 && [ ! -e "$run/status" ] && kill -0 $$; do
    [ "$(wc -c <"$run/output")" -gt 4000000 ] || continue
    tail -c 1000000 "$run/output" >"$run/output.1"
    : >"$run/output"
done &
cd /
umask 022
/bin/sh -c "$(cat "$run/command")" >>"$run/output" 2>&1
echo $? >"$run/status"'

is_running() { # FOLDER
    [ ! -s "$1/status" ] && read -r pid <"$1/pid" &&
        tr '\0' ' ' <"/proc/$pid/cmdline" | grep -qF "$1/runner"
} 2>/dev/null

may_start() { # if not -> $why; empty: it is only too late
    recall cluster
    why="it belongs to cluster ${found#* }"
    [ -z "$found" ] || [ "${found%% *}" = "$cluster" ] || return 1
    why="this node is frozen: $dir/freeze is there"
    [ ! -e "$dir/freeze" ] || return 1
    for other in "$dir"/roll.*; do
        why="an earlier command is still running: see $other"
        ! is_running "$other" || return 1
    done
    why=
    recall epoch
    now
    [ "$e" -ge "${found:-0}" ] && [ "$uptime" -lt "$until" ]
}

start() {
    why="cannot write $run: is the disk full?"
    { say "$runner" >"$run/runner" && say "$line" >"$run/command" && : >"$run/output"; } 2>/dev/null ||
        return 1
    rm -f "$dir"/roll.*/output.1
    # First, because a reboot may leave no time for it. A lost session must not end this program here.
    trap '' PIPE
    say running
    trap - PIPE
    # The unit of a controller on this node would restrict the command, and end it with a restart.
    if grep -q '/ephor\.service' /proc/self/cgroup 2>/dev/null &&
        systemd-run --quiet --collect --property KillMode=process /bin/sh "$run/runner" >/dev/null 2>&1; then
        return 0
    fi
    detach='nohup'
    ! command -v setsid >/dev/null 2>&1 || detach=setsid
    # With KillUserProcesses, logind ends everything in the scope of the SSH session, detached or not.
    scope='systemd-run --quiet --collect --no-ask-password --scope'
    $scope true </dev/null >/dev/null 2>&1 || scope=
    ($detach $scope /bin/sh "$run/runner" </dev/null >/dev/null 2>&1 &)
}

report() { # WORD...
    cat "$run/output.1" "$run/output" 2>/dev/null | tail -c 8000 | tr '\r\0' '\n ' | sed -n '/./s/^/| /p' |
        tail -n 12 | cut -c -120
    say "$@"
}

report_end() { # WORD...
    if [ -e /run/systemd/shutdown/scheduled ] ||
        [ "$(systemctl is-system-running 2>/dev/null)" = stopping ]; then
        set -- "$@" shutdown
    fi
    report "$@"
}

find_memory || { say "refused $why"; exit 1; }
read -r boot </proc/sys/kernel/random/boot_id
now
say "ready $uptime $boot"
read -r e b until id cluster && IFS= read -r line || exit 1
case $e$until in ''|*[!0-9]*) say "refused malformed numbers"; exit 1 ;; esac
case $id in ''|*[!0-9-]*) say "refused malformed id"; exit 1 ;; esac
[ "$b" = "$boot" ] || exit 1
run=$dir/roll.$id
if ! allowed_roll "$line"; then
    if [ -d "$run" ] && [ ! -e "$run/void" ]; then say lost; else say "refused $why"; fi
    exit 1
fi
if mkdir "$run" 2>/dev/null; then
    { may_start && start; } || { say "$why" >"$run/void"; } 2>/dev/null || { say "refused $why"; exit 1; }
fi
[ -d "$run" ] || { say "refused cannot create $run: is the disk full, or read-only?"; exit 1; }
n=0
while [ ! -s "$run/pid" ] && [ ! -s "$run/void" ] && [ $n -lt 200 ]; do
    pause 0.05
    n=$((n + 1))
done
if [ -s "$run/void" ]; then
    read -r why <"$run/void"
    if [ -n "$why" ]; then say "refused $why"; else say absent; fi
    exit 1
fi
n=0
while is_running "$run"; do
    [ $((n % 10)) -ne 0 ] || report running
    if [ $n -lt 9 ]; then pause 0.1; else pause 1; fi
    n=$((n + 1))
done
if [ -s "$run/status" ]; then report_end exit "$(cat "$run/status")"; else report_end lost; fi
