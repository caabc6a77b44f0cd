#!/bin/sh
# Delays the shutdown of this machine until Ephor has moved its services; see SHUTDOWN in ephord(8).
#
#   handover leave   marks this node as leaving, and waits
#   handover stop    does so only if systemd is shutting down
#   handover start   removes the mark, which outlasts a soft reboot
#
# The lease channel reports the file "leaving", and writes each answer of the leader to "leave": "wait UPTIME" or
# "go UPTIME". Times are in centiseconds.
dir=/run/ephor
first_answer_cs=300
next_answer_cs=500 # An election fits into this.
limit_cs=$((${EPHOR_HANDOVER_SECONDS:-60} * 100))

now() { # -> $uptime
    read -r uptime _ </proc/uptime
    uptime=$((${uptime%.*} * 100 + 1${uptime#*.} - 100))
}

has_controller() {
    for session in "$dir"/lease.*; do
        read -r pid _ 2>/dev/null <"$session" && [ -d "/proc/$pid" ] && return 0
    done
    return 1
}

leave() {
    has_controller || return 0
    rm -f $dir/leave
    echo yes >$dir/leaving || return 1
    now
    begin=$uptime deadline=$((uptime + first_answer_cs)) previous=''
    while [ "$uptime" -lt $deadline ]; do
        answer=''
        read -r answer 2>/dev/null <$dir/leave
        case $answer in
        go*) echo "no further service can move away from this machine" && return ;;
        "$previous") ;;
        *) previous=$answer deadline=$((uptime + next_answer_cs)) ;;
        esac
        if [ "$uptime" -ge $((begin + limit_cs)) ]; then
            echo "services are still moving after $((limit_cs / 100)) s; the shutdown continues"
            return
        fi
        sleep 0.1 2>/dev/null || sleep 1
        now
    done
    echo "no leader answers; the shutdown continues"
}

case $* in
leave) leave ;;
stop) [ "$(systemctl is-system-running)" != stopping ] || leave ;;
start) rm -f $dir/leaving $dir/leave ;;
*) echo "usage: $0 leave | stop | start" >&2 && exit 64 ;;
esac
