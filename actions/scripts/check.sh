# Checks on a node, for as long as a controller likes to ask. Constant program; everything else comes on
# standard input, and nothing of it is run but the words of a plugin:
#   checker: NUMBER SECONDS COUNT    COUNT lines follow, one word each:
#              /THE/PLUGIN ARG...    a plugin, which gets so many seconds
#              load | memory | process NAME | disk PATH... | file PATH
#              host PATTERN...       see host.sh; the patterns exclude items
#              listeners             the output of ss or netstat
#              agent SERVICE ocf:PROVIDER:TYPE NAME=VALUE...    "monitor" of a resource agent
#              agent SERVICE systemd:UNIT                       the same of a unit
#            00 MEMBERS COUNT        the next agent promotes one of so many members. The word "logged" says that
#                                    the cluster has recorded its "sole". Gates from earlier versions refuse only this.
#   node:    ready
#            NUMBER|TEXT             a piece of what it says, with \036 for each end of a line
#            NUMBER!TEXT             the first line of its standard error, or the reason that an agent gives
#            NUMBER^SCORE COPIES     of such an agent: its promotion score or "unset", and see count_copies
#            NUMBER=STATUS           how it ended
#            NUMBER.                 and all of it was told
#            NUMBER?WHY              it was not begun
# Each line goes out in one piece, so that those who run at the same time do not mix.
# shellcheck disable=SC3045 # dash, BusyBox and bash have this limit; without it there is none
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin; export PATH
LC_ALL=C; export LC_ALL
cd / || exit 1
command -v allowed_check >/dev/null || allowed_check() { why=''; } # the gate has a list; -> $why not

end=$(printf '\036')
room=$(ulimit -S -v 2>/dev/null)

# Run it beside us and tell all of it. Few processes: it is what most checks cost here.
run() { # WORD...
    {
        # A plugin may say so much on standard error that there is no end: we break, not the machine.
        ulimit -S -v 65536 2>/dev/null
        reason=$(
            ulimit -S -v "$room" 2>/dev/null
            "$@" </dev/null 2>&1 >&4 3>&- 4>&- 6>&-
            status=$?
            # A child that stays may keep standard error open. If we broke, echo fails, and the status means nothing.
            echo && printf '%s\n' "$n=$status" >&3
        )
        exit_reason
        [ -z "$reason" ] || printf '%s!%.500s\n' "$n" "$reason" >&3
    } 4>&1 | tell &
}
# Standard input: the first line at once, the others together. A shell reads byte by byte, which is cheap
# for a few lines; programs do the rest. What is beyond 64 KiB is dropped: nobody dies of a broken pipe.
tell() {
    ! take_line || say "$line$end"
    text=''
    while take_line; do
        text=$text$line$end
        [ ${#text} -le 4096 ] || { text=$text$(head -c 61440 | tr '\n' "$end") && cat >/dev/null; }
    done
    say "$text"
    printf '%s\n' "$n." >&3
}
take_line() { IFS= read -r line || [ -n "$line" ]; }
say() { # TEXT, in pieces that channels take
    rest=$1
    [ ${#rest} -le 65537 ] || rest=$(printf '%.65537s' "$rest")
    while [ ${#rest} -gt 3900 ]; do
        piece=$(printf '%.3900s.' "$rest") piece=${piece%.}
        printf '%s\n' "$n|$piece" >&3
        rest=${rest#"$piece"}
    done
    [ -z "$rest" ] || printf '%s\n' "$n|$rest" >&3
}
answer() { # TEXT STATUS; a short one takes one write, and so one packet
    [ ${#1} -le 3900 ] || { say "$1"; set -- '' "$2"; }
    printf '%s\n' "$n|$1" "$n=$2" "$n." >&3
}
find_processes() { # NAME, as the kernel has it -> $found; those that are dead and not buried do not count
    found=''
    for file in $(grep -lsxF -e "$1" /proc/[0-9]*/comm); do
        while read -r key value rest; do
            case $key$value in State:[ZX]) break ;; State:*) found="$found ${file%comm}cmdline"; break ;; esac
        done 2>/dev/null <"${file%comm}status"
    done
}
count_processes() { # NAME
    find_processes "$1"
    set -- $found
    answer $# 0
}
# The controller compares the arguments, because patterns differ among the tools of nodes.
list_arguments() { # NAME
    find_processes "$1"
    echo arguments
    for file in $found; do
        { tr '\000\n' '  ' <"$file" && echo; } 2>/dev/null
    done | sort | uniq -c
}
# A device stands for the file system on it. stat would measure /dev, which holds its name.
measure_disks() { # PATH...
    found=''
    [ "$*" = / ] || found=$($within stat -L -c %F -- "$@" 2>/dev/null) || [ $? = 1 ] || return 124
    case $found in *block*) ;; *) $within stat -L -f -c '%S %b %f %a %c %d %n' -- "$@"; return ;; esac
    status=0
    for path; do
        mount=$path
        if [ -b "$path" ]; then
            mount=$(find_mount "$path")
            [ -n "$mount" ] || { echo "$path is not mounted" >&2; status=1; continue; }
        fi
        found=$($within stat -L -f -c '%S %b %f %a %c %d' -- "$mount") || { status=$?; continue; }
        printf '%s\n' "$found $path"
    done
    return $status
}
find_mount() { # DEVICE; Btrfs has numbers of its own, so the name is compared, too
    wanted=$(stat -L -c '0x%t 0x%T' -- "$1") device=$(readlink -f -- "$1")
    wanted=$((${wanted% *})):$((${wanted#* }))
    while read -r key value number rest; do
        value=${rest#* - * } rest=${rest#* }
        case $value in /dev/*) value=$(readlink -f -- "${value%% *}") ;; esac
        if [ "$number" = "$wanted" ] || [ "$value" = "$device" ]; then
            printf '%b' "$(printf '%s' "${rest%% *}" | sed 's/\\/\\0/g')"
            return
        fi
    done </proc/self/mountinfo
}
look_at_file() { # PATH; where a file system does not answer, only what has a limit may ask it
    found=$($within stat -L -c '%Y %s' -- "$1" 2>/dev/null)
    status=$?
    if [ $status -eq 1 ] && ! [ -e "$1" ]; then
        answer missing 0
    else
        answer "$found$end$(date +%s)" $status
    fi
}
# As a probe: on a standby much is rightly missing that the service has where it runs. In a shell of its
# own, for the environment; it waits, because not every init reaps orphans.
ask_agent() { # agent SERVICE ocf:PROVIDER:TYPE NAME=VALUE...
    # shellcheck disable=SC2154 # of agent.sh
    case $3 in systemd:*) run $within /bin/sh -c "$systemd_agent" "${3#*:}" monitor; wait; exit ;; esac
    use_agent "$3" "$2" "$seconds" || { printf '%s\n' "$n?$why" >&3; exit; }
    shift 3
    for word in "$@"; do
        case ${word%%=*} in '' | *[!0-9A-Za-z_]*) printf '%s\n' "$n?malformed parameter" >&3; exit ;; esac
        export "OCF_RESKEY_$word"
    done
    export OCF_RESKEY_CRM_meta_interval=$((interval * 1000)) # 0 makes it a probe
    [ "$interval" = 0 ] || set_meta name=monitor
    run monitor 5>&3
    wait
}
# shellcheck disable=SC2034,SC2154 # of agent.sh and memory.sh
monitor() {
    dir=/run/ephor mask=$(umask)
    umask 077
    case $OCF_RESOURCE_INSTANCE in *[!0-9A-Za-z._-]*) return 2 ;; esac
    if find_memory; then
        remember "clones.$OCF_RESOURCE_INSTANCE" "$members"
        use_crm_tools "$members"
    fi
    umask "$mask"
    $within "$agent" monitor 5>&-
    status=$?
    [ -n "${EPHOR_SCORE:-}" ] || return $status
    count_copies "$logged"
    recall "score.$OCF_RESOURCE_INSTANCE"
    printf '%s\n' "$n^${found:-unset} $copies" >&5
    return $status
}
# ss names every worker of a server, and pads all lines to the longest.
list_listeners() {
    found=$($within ss -lntup || $within netstat -lntup) && printf '%s\n' "$found" | sed 's/,pid=.*//; s/  */ /g' | uniq
}
# These need no program.
tell_load() {
    read -r load </proc/loadavg
    cpus=; [ ! -r /sys/devices/system/cpu/online ] || read -r cpus </sys/devices/system/cpu/online
    answer "$load $cpus" 0
}
tell_memory() {
    found=
    while read -r key value rest; do
        case $key in MemTotal: | MemAvailable: | SwapTotal: | SwapFree:) found="$found$key $value " ;; esac
        [ "$key" != SwapFree: ] || break
    done </proc/meminfo
    answer "$found" 0
}

# Only bash reaps its children while it waits for input. In other shells a trap interrupts the wait.
reap_while_reading() { [ -n "${BASH_VERSION:-}" ] || trap 'interrupted=1' CHLD; }
reap() { while [ -n "$interrupted" ]; do interrupted=''; jobs >/dev/null 2>&1; done; }
read_line() { # -> $line
    line=''
    until reap; piece=''; IFS= read -r piece; do
        [ -n "$interrupted" ] || return 1
        line=$line$piece
    done
    line=$line$piece
}
read_request() { # FUNCTION, which is called with the words, and with $n and $seconds
    handler=$1 interrupted=1
    read_line || exit 0
    case $line in *[!0-9\ ]*) exit 1 ;; esac
    set -- $line
    [ $# = 3 ] || exit 1
    n=$1 seconds=$2 count=$3
    set --
    while [ $# -lt "$count" ]; do
        read_line || exit 1
        set -- "$@" "$line"
    done
    $handler "$@"
}
# The first request starts the processes of host.sh, and a subshell with a pipe to them reads all further ones.
ask_host() { # WORD...
    [ -z "$has_host" ] || { printf '%s\n' "$n $seconds $#" "$@" >&6 || exit 1; return; }
    command -v awk >/dev/null || { printf '%s\n' "$n?this check needs awk: install it on the node"; return; }
    has_host=1
    # If that shell is killed or cannot fork, the whole program ends, so that the controller restarts it.
    { exec 6>&1 >&3; ask_host "$@"; serve_checks; } | read_figures | { (serve_host) || kill $$; }
    exit
}
start_check() { # WORD...
    [ "$n" != 000 ] || { next_interval=$seconds; return; }
    [ "$n" != 00 ] || { next_members=$seconds next_logged=${1:-}; return; }
    members=$next_members logged=$next_logged interval=$next_interval next_members='' next_logged='' next_interval=0
    allowed_check "$@" || { printf '%s\n' "$n?$why"; return; }
    within="run_limited $seconds"
    case ${1:-} in
    host) ask_host "$@" ;;
    load) tell_load ;;
    memory) tell_memory ;;
    process) if [ $# = 2 ]; then count_processes "$2" & else run list_arguments "$2"; fi ;;
    disk) shift; run measure_disks "$@" ;;
    file) look_at_file "$2" & ;;
    listeners) run list_listeners ;;
    agent) ask_agent "$@" & ;;
    /*) run $within "$@" ;;
    *) printf '%s\n' "$n?it does not know what '${1:-}' is" ;;
    esac
}
serve_checks() {
    reap_while_reading
    while :; do read_request start_check; done
}

exec 3>&1
echo ready
next_members='' next_logged='' next_interval=0 has_host=''
serve_checks
