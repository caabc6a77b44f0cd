# OCF resource agents, for the programs behind this one: find one, with the environment that it wants.
use_agent() { # ocf:PROVIDER:TYPE SERVICE SECONDS -> $agent; if it is not there -> $why
    OCF_ROOT=/usr/lib/ocf OCF_RA_VERSION_MAJOR=1 OCF_RA_VERSION_MINOR=1
    OCF_RESOURCE_TYPE=${1##*:} OCF_RESOURCE_PROVIDER=${1#ocf:} OCF_RESOURCE_INSTANCE=$2
    OCF_RESOURCE_PROVIDER=${OCF_RESOURCE_PROVIDER%%:*}
    OCF_RESKEY_CRM_meta_timeout=${3}000 # from it some work out how patient to be
    export OCF_ROOT OCF_RA_VERSION_MAJOR OCF_RA_VERSION_MINOR OCF_RESKEY_CRM_meta_timeout
    export OCF_RESOURCE_TYPE OCF_RESOURCE_PROVIDER OCF_RESOURCE_INSTANCE
    agent=$OCF_ROOT/resource.d/$OCF_RESOURCE_PROVIDER/$OCF_RESOURCE_TYPE
    # shellcheck disable=SC2034 # for them
    why="there is no resource agent $1 (install resource-agents, or the package that has it)"
    [ -f "$agent" ] && [ -x "$agent" ]
}
# The agent systemd:UNIT, with the exit statuses of OCF. It is a text for "sh -c", because timeout(1) runs no function.
#   UNIT monitor | UNIT start|restart|stop SERVICE [OPTION]
# shellcheck disable=SC2034
systemd_agent='
unit=$0 verb=$1
end() { printf "ocf-exit-reason:%s\n" "$said" >&2; exit "$1"; }
look() {
    said=$(systemctl show -p Id,LoadState,ActiveState,SubState,Result,Job,NRestarts,ControlGroup -- "$unit" 2>&1) || end 4
    state="" restarts=0 job="" result=success cgroup=""
    for word in $said; do
        case $word in
        Id=*) id=${word#*=} ;;
        LoadState=*) load=${word#*=} ;;
        ActiveState=*) state=${word#*=} ;;
        SubState=*) detail=${word#*=} ;;
        Result=*) result=${word#*=} ;;
        Job=[1-9]*) job=yes ;;
        NRestarts=*) restarts=${word#*=} ;;
        ControlGroup=*) cgroup=${word#*=} ;;
        esac
    done
    [ -n "$state" ] || end 4
    said="the unit $id is $state"
    [ "$result" = success ] || said="$said ($result)"
    [ "$load" = loaded ] || said="$said and $load"
    case $state:$detail:$restarts:$job in
    active:* | reloading:* | refreshing:*) status=0 ;;
    activating:auto-restart*) status=1 ;;
    activating:*:0:* | inactive:*:yes) status=190 said="the unit $id is starting" ;;
    inactive:*) status=7 ;;
    *) status=1 ;;
    esac
}
change() { systemctl --no-ask-password "$@" -- "$unit"; }
look
case $verb:$status in
monitor:*) end $status ;;
stop:7) ;;
stop:*)
    change $3 stop || { look; [ "$state" = failed ] || [ $status = 7 ] || exit 1; }
    look
    # systemd gives up on processes that it cannot kill. Their cgroup remains.
    case $state:$result:$cgroup in
    failed:timeout:?*) end 1 ;;
    failed:*) change reset-failed || true ;;
    *) [ $status = 7 ] || end 1 ;;
    esac ;;
start:* | restart:*)
    [ "$load" = loaded ] || [ $status != 7 ] || end 5
    # Ephor has its own limit for restarts.
    change reset-failed 2>/dev/null
    change "$verb" || exit 1
    look
    [ $status = 0 ] || end 1
    # A shutdown would stop a unit that is not enabled before the handover. Unlike a drop-in, this needs no reload.
    systemd-run --no-ask-password --no-block --unit="ephor-keep-$2.service" -p RemainAfterExit=yes -p "After=$id" \
        -p "Before=ephor-handover.service ephor-node-handover.service" /bin/true >/dev/null 2>&1 || true ;;
*) exit 3 ;;
esac'
# Of all that a program said: the reason that an agent gives, or else the first line. A shell compares a
# pattern with every part of a text, which takes minutes if it is long: so it is cut first.
exit_reason() { # $reason -> $reason, in place: a copy of a long text would take too much memory
    case $reason in *ocf-exit-reason:*)
        [ ${#reason} -le 4096 ] ||
            reason=$(printf '%s\n' "$reason" | grep ocf-exit-reason: | tail -n 1 | tail -c 4096)
        reason=${reason##*ocf-exit-reason:} ;;
    esac
    [ ${#reason} -le 4096 ] || reason=$(printf '%.4096s' "$reason")
    reason=${reason%%
*}
}
