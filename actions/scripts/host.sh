# The check of a whole host, for check.sh; checks/host.c judges the answer, whose lines are:
#   load ...                          as for the check "load"
#   memory TOTAL AVAILABLE SWAP FREE  in KiB
#   pressure PERCENT                  of the last minute, in which all tasks waited for memory
#   oom COUNT                         recent kills
#   unit NAME, units COUNT|silent     failed ones
#   clock yes|no|unknown              whether it is synchronized
#   raid DEVICES WORKING FAILED REBUILDS NAME
#   fs ... PATH                       as for the check "disk"; "reached" if it is meant to be read-only
#   readonly|hung|broken|denied PATH
#   missing|nofail PATH               /etc/fstab lists it, but it is not mounted
#   end
# A process of its own answers, so it can wait without delaying other checks, and keep what it has found.
# shellcheck disable=SC2034,SC2046,SC2086,SC2154 # Variables are shared with check.sh, and globbing is off.
nl='
'
blanks=$IFS
fs_format='%S %b %f %a %c %d'

host_clock() { read -r uptime rest </proc/uptime; uptime=${uptime%.*}; }
is_excluded() { # NAME
    rest=$excluded
    while [ -n "$rest" ]; do
        # shellcheck disable=SC2254 # It is a pattern.
        case $1 in ${rest%%"$nl"*}) return 0 ;; esac
        rest=${rest#*"$nl"}
    done
    return 1
}

# ---- File systems. Each one that may hang has its own probe, and gets no other while that lives.

# /etc/fstab may name a mount point through a symbolic link, which the kernel's list has resolved.
leads_to_mount() { # PATH
    cd -P -- "$1" || { [ -L "$1" ] && [ -d "$1" ]; return; }
    [ "$PWD" != "$1" ] && export PWD &&
        awk '{ gsub(/\\040/, " ", $5) } $5 == ENVIRON["PWD"] { found = 1 } END { exit !found }' /proc/self/mountinfo
}
probe_mount() { # as for start_probe
    trap 'kill -9 $!; wait; exit' TERM
    path=$3
    # shellcheck disable=SC2059 # This decodes the escapes.
    case $path in *\\*) path=$(printf "$path/") path=${path%/} ;; esac
    case $2 in
    missing | nofail) { leads_to_mount "$path" || say "$end$2 $3$end"; } & ;;
    *) stat -f -c "$n|$end$2 $fs_format $3$end" -- "$path" >&3 & ;;
    esac
    wait $! && exit
    if [ -O / ] || [ -x "${path%/*}/" ]; then say "${end}broken $3$end"; else say "${end}denied $3$end"; fi
}
start_probe() { # KEY WORD PATH
    ! is_excluded "$3" || return 0
    case $stuck in *" $1="*) report="${report}hung $3$end"; return ;; esac
    probe_mount "$@" >/dev/null 2>&1 &
    probes="$probes$1=$! $3$nl" probe_pids="$probe_pids $!"
}
identify() { # PID -> $identity, with its start time, since numbers are reused
    read -r rest 2>/dev/null <"/proc/$1/stat" || return 1
    set -- "$1" ${rest##*) }
    [ "$2" != Z ] && identity=$1@${21}
}
forget_ended_probes() {
    set -- $stuck
    stuck=''
    for probe; do
        pid=${probe#*=}
        identify "${pid%@*}" && [ "$identity" = "$pid" ] && stuck="$stuck $probe"
    done
}
await_probes() {
    set -- 0.01 0.05 0.2
    for pid in $probe_pids; do
        while kill -0 "$pid" 2>/dev/null && host_clock && [ "$uptime" -le "$deadline" ]; do
            sleep "$1" 2>/dev/null || sleep 1
            [ $# = 1 ] || shift
        done
    done
    IFS=$nl; set -- $probes; IFS=$blanks
    for probe; do
        key=${probe%% *}
        identify "${key#*=}" && kill "${key#*=}" 2>/dev/null || continue
        stuck="$stuck ${key%=*}=$identity" report="${report}hung ${probe#* }$end"
        # A process that waits for FUSE survives SIGKILL, and so outlives its session.
        remember host.stuck "$stuck"
    done
    probes='' probe_pids=''
}
measure_local_mounts() { # -> $spaces
    IFS=$nl; set -- $local_mounts; IFS=$blanks
    spaces=''
    [ $# = 0 ] || spaces=$(exec stat -f -c "fs $fs_format %n" -- "$@" 2>/dev/null) ||
        for path; do
            case $spaces$nl in *" $path$nl"*) ;; *) start_probe local fs "$path" ;; esac
        done
    IFS=$nl; set -- $spaces; IFS=$end; spaces="$*$end"; IFS=$blanks
}

# ---- Units and the clock. These programs cost more than all the rest, so a good result is kept for a while.

# A job that tries again has not recovered yet, and a service that keeps crashing may never reach the state "failed".
has_failed() { # UNIT LOAD ACTIVE SUB
    if [ "$4" = auto-restart ]; then
        [ "$($within systemctl show -p Result -- "$1" </dev/null 2>/dev/null)" != Result=success ]
    else
        case $3:$failed_before in failed:* | *" $1 "*) ;; *) false ;; esac
    fi
}
report_units() {
    [ -d /run/systemd/system ] && ! is_excluded systemd || return 0
    # This folder changes whenever a unit starts or ends, so all controllers notice a failure in their next run.
    changed=$(exec stat -c %y /run/systemd/units 2>/dev/null)
    if [ "$uptime" -ge "$units_due" ] || [ "$changed" != "$units_changed" ]; then
        units=$($within systemctl list-units --state=failed,activating,deactivating --no-legend --plain --full \
            </dev/null 2>/dev/null) || { report="${report}units silent$end"; return; }
        units_due=$((uptime + 60)) units_changed=$changed
    fi
    IFS=$nl; set -- $units; IFS=$blanks
    count=0 failed_before=$failed_units failed_units=' '
    for unit; do
        # Some versions put a mark in front of the name.
        set -- ${unit#\* }
        # These belong to single logins or commands.
        case $1 in session-*.scope | run-*.scope | sshd@*:* | ssh@*:*) continue ;; esac
        has_failed "$@" || continue
        failed_units="$failed_units$1 "
        is_excluded "$1" || report="${report}unit $1$end" count=$((count + 1)) units_due=0
    done
    report="${report}units $count$end"
}
# Time daemons keep the kernel's maximum error below 16 s. Its flag "unsynchronized" would be wrong for
# chrony without rtcsync. timedatectl applies the same rule, but starts a service for it.
ask_clock() {
    adjtimex -p || busybox adjtimex || ntptime ||
        if [ -d /run/systemd/system ]; then $within timedatectl status; else $within chronyc -n tracking; fi
}
report_clock() {
    [ -z "$contained" ] && [ "$uptime" -ge 900 ] && ! is_excluded clock || return 0
    if [ "$uptime" -ge "$clock_due" ]; then
        clock_due=$((uptime + 600))
        set -- $(ask_clock </dev/null 2>/dev/null)
        case $* in
        *'maxerror: 16000000'* | *'maximum error 16000000'* | *'synchronized: no'* | *'Not synchronised'* | \
            *'Cannot talk'*) synchronized=no clock_due=$((uptime + 120)) ;;
        *maxerror:* | *'maximum error'* | *'synchronized: yes'* | *'Leap status'*) synchronized=yes ;;
        *) synchronized=unknown ;;
        esac
        # The ntpd of BusyBox does not report its error to the kernel.
        # shellcheck disable=SC3013 # dash, BusyBox and bash have this test.
        [ $synchronized = no ] && [ /usr/sbin/ntpd -ef /bin/busybox ] && pidof ntpd >/dev/null && synchronized=unknown
    fi
    report="${report}clock $synchronized$end"
}

# ---- The whole. The node remembers kills and writable mounts, so that a new session continues a finding.

report_kills() { # COUNT since the boot
    # Earlier kills have no date, unless the boot is recent.
    [ -n "$kills" ] || [ "$uptime" -ge 3600 ] || kills='0 0 0'
    set -- "$1" ${kills:-$1 0 0}
    count=$(($4 > uptime ? $3 : 0))
    [ "$1" -le "$2" ] || { count=$((count + $1 - $2)); set -- "$1" "$1" $count $((uptime + 3600)); }
    [ "$kills" = "$1 $3 $4" ] || { kills="$1 $3 $4"; remember host.kills "$kills"; }
    report="${report}oom $count$end"
}
report_host() { # host PATTERN...
    shift
    excluded=''
    for pattern; do excluded=$excluded$pattern$nl; done
    report='' local_mounts='' within="run_limited $((seconds / 3 + 1))"
    host_clock
    deadline=$((uptime + seconds / 3))
    [ "$deadline" -gt "$uptime" ] || deadline=$((uptime + 1))
    forget_ended_probes
    while read_line || exit 1; [ "$line" != . ]; do
        case $line in
        /*) is_excluded "$line" || local_mounts=$local_mounts$line$nl ;;
        probe*) set -- $line; start_probe "$2" "$3" "/${line#*/}" ;;
        kills*) report_kills "${line#* }" ;;
        writable*) remember host.writable "$line" ;;
        *) report=$report$line$end ;;
        esac
    done
    measure_local_mounts
    report_units
    report_clock
    await_probes
    answer "$end$report${spaces}end$end" 0
}
prepare_host() {
    set -f
    umask 077
    dir=/run/ephor
    find_memory || dir=/nonexistent
    # In a container, clock, arrays and most of /proc are its host's. The first PID namespace has a fixed number.
    case $(readlink /proc/self/ns/pid) in
    '' | 'pid:[4026531836]') contained='' pressure=/proc/pressure/memory ;;
    *) contained=1 pressure=/sys/fs/cgroup/memory.pressure ;;
    esac
}
read_figures() {
    prepare_host
    recall host.writable
    # Where the kernel has disabled it, reading fails, which would end awk.
    read -r rest 2>/dev/null <$pressure || pressure=''
    set -- -v "contained=$contained" -v "pressure=$pressure" -v "writable=$found" "$host_figures"
    # Without this option, mawk would wait for a whole block of input.
    ! command -v mawk >/dev/null || exec mawk -W interactive "$@"
    exec awk "$@"
}
serve_host() {
    prepare_host
    recall host.kills; kills=$found
    recall host.stuck; stuck=$found
    probes='' probe_pids='' units_due=0 units_changed='' failed_units='' clock_due=0
    reap_while_reading
    while :; do read_request report_host; done
}
