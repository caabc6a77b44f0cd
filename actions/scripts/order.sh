# One command on a node. Constant program; everything else comes on standard input:
#   node:   ready UPTIME BOOT EPOCH,roles cluster   "roles": it knows the KINDs "ends" and "arm"
#   leader: EPOCH BOOT UNTIL ORDER KEY TIMEOUT ARGC [PARAMC [CLUSTER [KIND]]]   CLUSTER, if asked for it
#           then ARGC lines, one argument each, and PARAMC lines NAME=VALUE
#   node:   output lines of the command, each behind "| "
#           sole            before "exit": an agent has promoted or demoted a member without a current replica
#           exit N          how it ended (or how the same order ended before: never done twice)
#           unknown         the same order was begun before and its end is not known
#           expired         only for "arm": the role has expired here, and has to be ended first
#           starting TEXT   only for "spare": the previous command has left this process, so nothing was done
#           late            too late by this node's clock, nothing was done
#           refused TEXT    nothing was done
#           outranked EPOCH TEXT   likewise: who leads now has a later epoch
# UPTIME and UNTIL are centiseconds of /proc/uptime. KEY names what the order is about.
# With the KIND "repair", a controller without a leader sends it once, and ORDER is the end of its log. It has no number
# of its own, so it is not remembered.
# "arm MARKER PORT,...|- GRACE_MS WATCHDOG|-" does not run the command, but leaves it to the warden, for the end of
# MARKER's lease. "ends" marks a stop or demote: if it succeeds, the role ends. See role.sh.
# "spare SECONDS" marks a restart of a service that has not worked since the previous command, if that is so recent.
# The arguments "ocf:PROVIDER:TYPE" and ACTION are those of an OCF resource agent, which gets the
# parameters in its environment; its "restart" is stop and start, and its "restart-promoted" demote, both
# of these, and promote. "systemd:UNIT" and ACTION do the same for a unit, without parameters.
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin; export PATH
LC_ALL=C; export LC_ALL
umask 077
dir=/run/ephor
say() { printf '%s\n' "$*"; }
command -v allowed_command >/dev/null || allowed_command() { why=''; } # the gate has a list; -> $why not
now() { read -r uptime rest </proc/uptime; uptime=${uptime%.*}${uptime#*.}; }
has_expired() { [ -e "$role.expired" ] || [ -e "$role.stopped" ]; }
recall_order() { # FILE -> $last $result
    recall "$1"
    last=${found%% *} since=${found##* } result=${found#* }; result=${result%% *}
    case $last in ''|*[!0-9]*) last=0 ;; esac
    case $since in ''|*[!0-9]*) since=$e ;; esac
    # So far ahead is only a log that was restored or recovered: it has lost entries, and gives their numbers
    # to other orders.
    [ $((e - since)) -lt 500 ] || last=0
}
# A command that ran out of time under sudo may go on, and start the service at any moment. The record ends with its
# processes, so that their numbers cannot mean others.
# shellcheck disable=SC2154 # of limit.sh
note_survivors() {
    remember "order.$key@left.$$" "$limit_left"
    (
        limit_known=$limit_left
        while list_processes; do sleep 1; done
        rm -f "$dir/order.$key@left.$$"
    ) </dev/null >/dev/null 2>&1 9>&- &
}
has_survivors() { # -> $limit_pids
    set -- "$dir/order.$key@left."*
    [ -e "$1" ] || return 1
    # shellcheck disable=SC2034 # limit.sh reads it.
    limit_known=$(cat "$@" 2>/dev/null | tr '\n' ' ')
    list_processes
}
# A stop may end them, but it counts only if there were none when it began.
# shellcheck disable=SC2154 # of limit.sh
run_order() { # WORD...
    if [ "$kind" = ends ] && has_survivors; then
        run_limited "$timeout" "$@"
        [ $? -ne 124 ] || return 124
        ! has_survivors ||
            { say "an earlier command still runs, and $(id -un) may not end it: run 'kill -9$limit_pids' as root"; return 1; }
    fi
    run_limited "$timeout" "$@"
}
# A daemon inherits EPHOR_SERVICE. One that systemd or Docker has started is in a control group that has the name of the
# service, or one that occurs in the command or in a script that it runs.
list_names() { # WORD...
    for word in $(printf '%s\n' "$@"); do
        printf '%s\n' "$word"
        [ ! -f "$word" ] || [ "$(head -c 2 "$word")" != '#!' ] || head -c 65536 "$word" | grep -E 'systemctl|service|docker|podman'
    done | tr -cs '0-9A-Za-z@._-' '\n' | sed 's|\.service$||' | sort -u
}
belongs_to_service() { # PID
    tr '\0' '\n' <"/proc/$1/environ" | grep -qxF "EPHOR_SERVICE=$key" && return
    sed -n 's|.*/\([^/]*\)\.service\(/.*\)\{0,1\}$|\1|p; s|.*/\([^/]*\)[-/][0-9a-f]\{64\}.*|\1|p' "/proc/$1/cgroup" |
        grep -qxF -e "$names"
}
# Older processes are leftovers, and younger ones come from a service manager that keeps trying.
find_starting() { # WORD... -> $starting
    recall "order.$key@begin"; began=${found:-0}
    recall "order.$key@end"; ended=${found:-0}
    [ "$began" -gt 0 ] && [ $((uptime - ended)) -lt $((settings * 100)) ] || return 1
    names=$(list_names "$key" "$@")
    for row in $(grep -H '' /proc/[0-9]*/stat |
        sed -n 's|^/proc/\([0-9]*\)/stat:.*) [RSD]\( [^ )]*\)\{18\} \([0-9]*\) [^)]*$|\1:\3|p'); do
        [ "${row#*:}" -ge "$began" ] && [ "${row#*:}" -le $((ended + 100)) ] || continue
        belongs_to_service "${row%:*}" && read -r starting <"/proc/${row%:*}/comm" || continue
        [ "$starting" != timeout ] || continue # That of BusyBox outlasts its command for a moment.
        starting="process ${row%:*} ($starting)"
        return 0
    done
    return 1
} 2>/dev/null
# With KillUserProcesses, logind ends a daemon together with the SSH session that has started it. This shell therefore
# moves into a scope of its own, which lasts as long as anything in it runs. If that fails, the command runs anyway.
leave_session() {
    [ -O / ] && [ -d /run/systemd/system ] && grep -q '/session-[^/]*\.scope$' /proc/self/cgroup || return 0
    printf '%s\n' "pid=$$" 'path=$(sed -n "s/^0:://p; s/^[0-9]*:name=systemd://p" /proc/self/cgroup | head -n 1)' \
        'for tree in "" /unified /systemd; do echo $pid >"/sys/fs/cgroup$tree$path/cgroup.procs"; done' |
        timeout 2 systemd-run --quiet --collect --no-ask-password --scope --description "Started by Ephor: $key" /bin/sh
} >/dev/null 2>&1 9>&-
find_memory || { say "refused $why"; exit 1; }
read -r boot </proc/sys/kernel/random/boot_id
recall epoch; epoch=${found:-0}
now; ready=$uptime
say "ready $uptime $boot $epoch,roles cluster"
read -r e b until order key timeout argc paramc cluster kind settings || exit 1
paramc=${paramc:-0}
case $e$until$order$timeout$argc$paramc in ''|*[!0-9]*) say "refused malformed numbers"; exit 1 ;; esac
case $kind:$settings in spare: | spare:*[!0-9]*) say "refused malformed numbers"; exit 1 ;; esac
case $key in ''|*[!0-9A-Za-z._-]*) say "refused malformed key"; exit 1 ;; esac
set --
n=0
while [ $n -lt "$argc" ]; do
    IFS= read -r word || { say "refused arguments are missing"; exit 1; }
    set -- "$@" "$word"
    n=$((n + 1))
done
# Where the command ends is not the sender's to say: the gate allows all of the words, or none.
case ${1:-} in ocf:*) [ "$argc" -eq 2 ] ;; *) [ "$paramc" -eq 0 ] ;; esac ||
    { say "refused only a resource agent has parameters, and they are behind its action"; exit 1; }
n=0
while [ $n -lt "$paramc" ]; do
    IFS= read -r word || { say "refused parameters are missing"; exit 1; }
    case ${word%%=*} in ''|*[!0-9A-Za-z_]*) say "refused malformed parameter"; exit 1 ;; esac
    export "OCF_RESKEY_$word"
    set -- "$@" "$word"
    n=$((n + 1))
done
allowed_command "$@" || { say "refused $why"; exit 1; }
while [ "$argc" -gt 0 ]; do # the words of the command alone
    set -- "$@" "$1"
    shift
    argc=$((argc - 1))
done
shift "$paramc"
case $kind:${1:-} in ends:* | arm:* | *:systemd:* | *:systemctl | */systemctl) ;; *) leave_session ;; esac
role=$dir/roles/$key lock=$key
[ "$kind" != arm ] || { read_role; check_stop_command "${1:-}"; lock=$key@role; }
recall cluster
if [ -n "${cluster:-}" ] && [ -n "$found" ] && [ "${found%% *}" != "$cluster" ]; then
    say "refused it belongs to cluster ${found#* }"; exit 1
fi
if [ -e $dir/freeze ]; then say "refused this node is frozen: $dir/freeze is there"; exit 1; fi
# One order at a time for each key, so that its memory is true.
if command -v flock >/dev/null 2>&1; then
    exec 9>>"$dir/order.$lock.lock"
    lock_within "$timeout" || { say "refused an earlier order still runs"; exit 1; }
fi
recall epoch; epoch=${found:-0}
[ "$b" = "$boot" ] || { say "refused the node was restarted"; exit 1; }
[ "$e" -ge "$epoch" ] || { say "outranked $epoch epoch $e is old, $epoch was seen (after a new installation, run there: cd $dir && rm -f epoch word order.*)"; exit 1; }
recall_order "order.$key"
[ "$kind" != arm ] || last=-1
if [ "$last" -gt "$order" ]; then say "refused a newer order was carried out (after a new installation, run there: cd $dir && rm -f epoch word order.*)"; exit 1; fi
if [ "$last" -eq "$order" ] && [ "$kind" != repair ]; then
    case $result in
    begun) say "unknown" ;;
    *) say "exit $result" ;;
    esac
    exit 0
fi
now
[ "$uptime" -lt "$until" ] || { say "late"; exit 1; }
[ "$kind" != spare ] || ! find_starting "$@" || { say "starting $starting"; exit 0; }
if [ "$kind" != arm ]; then
    remember "order.$key@kind" "$kind" # The warden repeats its stop after an order that may start the service.
    [ "$kind" = ends ] || ! has_expired ||
        { say "refused the role has expired on this node: the service has to be stopped or demoted first"; exit 1; }
fi
[ "$kind" = repair ] || [ "$kind" = arm ] || remember "order.$key" "$order begun $e" ||
    { say "refused cannot write $dir/order.$key: is the disk full, or read-only?"; exit 1; }
# The clock of a paused machine stands still, so no deadline stops a command that the leader has given up. Before one
# discards data, it has to know whether the leader sent it after the previous one had ended: see databases.md.
recall "order.$key@end"
if [ "${found:-0}" -gt "$ready" ] && [ "$kind" != arm ]; then
    export EPHOR_ORDER_OVERLAPS=yes
    case "${2:-}: $* " in # Behind sudo, su or docker, a script would not see that variable.
    rejoin:*) ;;
    *" rejoin "*) set -- /bin/sh -c 'echo "the previous command has only just ended: repeat the rejoin"; exit 1' ;;
    esac
fi
case ${1:-} in ocf:* | systemd:*) stopped_status=7 ;; *) stopped_status=0 ;; esac
verb='' copies=''
case ${1:-} in ocf:*)
    verb=$2
    if ! use_agent "$1" "$key" "$timeout"; then # as the agent says it of what it needs
        set -- /bin/sh -c 'echo "ocf-exit-reason:$0"; exit 5' "$why"
    else
        recall "clones.$key" # from check.sh, unless this is the first contact since the boot
        case $verb in promote | demote | restart-promoted) set_promotable; found=${found:-2} ;; esac
        use_crm_tools "$found"
        [ "$verb" != demote ] || count_copies
        # shellcheck disable=SC2154 # of agent.sh
        set -- /bin/sh -c "$ocf_action" "$agent" "$verb"
    fi ;;
esac
# During a shutdown, systemd has queued this stop behind the handover, which waits for this command.
at_once=''
[ ! -e $dir/leaving ] && [ "$kind" != arm ] || at_once=--job-mode=ignore-dependencies
program=${1:-}
# shellcheck disable=SC2154 # of agent.sh
case "$program ${2:-}" in
systemd:*) set -- /bin/sh -c "$systemd_agent" "${1#*:}" "${2:-}" "$key" $at_once ;;
'systemctl stop' | *'/systemctl stop') shift; set -- "$program" $at_once "$@" ;;
esac
case $kind in arm) arm_role "$@" ;; ends) await_stop ;; esac
# A daemon that the command leaves behind may keep our pipe: a reader of its own drains it then,
# and neither holds us up nor lets the daemon die of a broken pipe.
pipe=$dir/order.$key.pipe out=$dir/order.$key.out
rm -f "$pipe" "$out"
mkfifo "$pipe" || { say "refused cannot make $pipe"; exit 1; }
(
    exec 9>&- >"$out" 2>/dev/null
    n=0 reason=
    while [ $n -lt 20 ] && IFS= read -r line; do
        case $line in ocf-exit-reason:*) reason=${line#*:} ;; esac
        printf '| %.500s\n' "$line"
        n=$((n + 1))
    done
    [ -z "$reason" ] || printf '| %.500s\n' "$reason" # the last line is what people get to see
    exec cat >/dev/null
) <"$pipe" &
reader=$!
umask 022 # a service keeps it, and others have to read its files
remember "order.$key@begin" "$uptime"
export EPHOR_SERVICE="$key"
run_order "$@" </dev/null >"$pipe" 2>&1 9>&-
status=$?
umask 077
unset EPHOR_SERVICE
[ -z "$limit_left" ] || note_survivors
now; remember "order.$key@end" "$uptime"
n=0
while kill -0 $reader 2>/dev/null && [ $n -lt 7 ]; do
    case $n in 0) nap=0.002 ;; 1) nap=0.02 ;; *) nap=0.1 ;; esac # Clients may be waiting for the next command.
    sleep $nap 2>/dev/null || sleep 1
    n=$((n + 1))
done
trouble=''
case $kind:$status in ends:0 | "ends:$stopped_status") trouble=$(end_role) || status=1 ;; esac
[ "$kind" = repair ] || remember "order.$key" "$order $status $e"
cat "$out"
[ -z "$trouble" ] || say "$trouble"
rm -f "$pipe" "$out"
case $verb in *promote*) count_copies ;; esac
[ "$copies" != sole ] || say sole
say "exit $status"
