# OCF resource agents, for the programs behind this one: find one, with the environment that it wants.
use_agent() { # ocf:PROVIDER:TYPE SERVICE SECONDS -> $agent; if it is not there -> $why
    OCF_ROOT=/usr/lib/ocf OCF_RA_VERSION_MAJOR=1 OCF_RA_VERSION_MINOR=1
    OCF_RESOURCE_TYPE=${1##*:} OCF_RESOURCE_PROVIDER=${1#ocf:} OCF_RESOURCE_INSTANCE=$2
    OCF_RESOURCE_PROVIDER=${OCF_RESOURCE_PROVIDER%%:*}
    OCF_RESKEY_CRM_meta_timeout=${3}000 # from it some work out how patient to be
    export OCF_ROOT OCF_RA_VERSION_MAJOR OCF_RA_VERSION_MINOR OCF_RESKEY_CRM_meta_timeout
    export OCF_RESOURCE_TYPE OCF_RESOURCE_PROVIDER OCF_RESOURCE_INSTANCE
    export OCF_EXIT_REASON_PREFIX=ocf-exit-reason: OCF_OUTPUT_FORMAT=text
    # Pacemaker may still run here. This keeps its tools away from the live cluster.
    CIB_file=/dev/null/cib OCF_RESKEY_CRM_meta_on_node=$(uname -n)
    export CIB_file OCF_RESKEY_CRM_meta_on_node
    agent=$OCF_ROOT/resource.d/$OCF_RESOURCE_PROVIDER/$OCF_RESOURCE_TYPE
    # shellcheck disable=SC2034 # for them
    why="there is no resource agent $1 (install resource-agents, or the package that has it)"
    [ -f "$agent" ] && [ -x "$agent" ]
}
set_meta() { # NAME=VALUE...; a parameter of the service has precedence
    for meta; do
        eval "export OCF_RESKEY_CRM_meta_${meta%=*}=\"\${OCF_RESKEY_CRM_meta_${meta%=*}-\${meta#*=}}\""
    done
}
set_promotable() {
    set_meta promotable=true clone_node_max=1 master_max=1 master_node_max=1 promoted_max=1 promoted_node_max=1
}
# Gives a promotable agent the variables of a clone, and returns whether it is one.
set_clone() { # MEMBERS, or "" if the agent does not promote
    case $1:$OCF_RESOURCE_PROVIDER:$OCF_RESOURCE_TYPE in
    :*) return 1 ;;
    # As clones, these would look for their primary in Pacemaker's attributes, and forget the one that they follow.
    *:heartbeat:galera | *:heartbeat:mariadb | *:heartbeat:mysql | *:heartbeat:pgsql | *:heartbeat:redis) return 1 ;;
    # It insists on notifications, but its monitor updates the score as well.
    *:linbit:drbd) set_meta notify=true ;;
    esac
    set_promotable
    set_meta "clone_max=$1" globally_unique=false
    export OCF_RESKEY_crm_feature_set="${OCF_RESKEY_crm_feature_set:-3.16.2}" # that of Pacemaker 2.1.5
}
# This stands in for Pacemaker's tools. It keeps the node's own promotion score in the file $EPHOR_SCORE, with "-" for a
# deleted one. Nodes keep it, so a new text needs a new number in the name of its folder.
crm_tool='#!/bin/sh
is_score="" value="" node=$OCF_RESKEY_CRM_meta_on_node previous=""
[ "${0##*/}" != crm_master ] || is_score=yes
for word; do
    case $previous in -v | --update | --attr-value) word=-v$word ;; -N | -U | --node | --uname) word=-N$word ;; esac
    case $word in
    -p | --promotion | "master-$OCF_RESOURCE_INSTANCE" | "--name=master-$OCF_RESOURCE_INSTANCE") is_score=yes ;;
    -v?*) value=${word#-v} ;;
    --update=* | --attr-value=*) value=${word#*=} ;;
    -D | --delete*) value=- ;;
    -N?*) node=${word#-N} ;;
    --node=* | --uname=*) node=${word#*=} ;;
    esac
    previous=$word
done
if [ "${0##*/}" = attrd_updater ] || [ "$is_score ${EPHOR_SCORE:+yes} $node" != "yes yes $OCF_RESKEY_CRM_meta_on_node" ]; then
    echo "${0##*/}: Ephor keeps no attributes except the promotion score of this node" >&2
    exit 102
fi
[ -z "$value" ] || { printf "%-30.30s\n" "$value" 1<>"$EPHOR_SCORE"; exit; }
read -r value 2>/dev/null <"$EPHOR_SCORE" && [ "$value" != - ] && echo "$value" || exit 105'
install_crm_tools() ( # FOLDER
    umask 022
    mkdir -p "$1" || exit
    for tool in attrd_updater crm_attribute crm_master; do
        [ ! -e "$1/$tool" ] || continue
        new=$(mktemp "$1/new.XXXXXX") || exit
        printf '%s\n' "$crm_tool" >"$new" && chmod 755 "$new" && mv -f "$new" "$1/$tool" || { rm -f "$new"; exit 1; }
    done
)
# shellcheck disable=SC2154 # of memory.sh
use_crm_tools() { # MEMBERS, after find_memory
    if set_clone "$1"; then
        export EPHOR_SCORE="$dir/score.$OCF_RESOURCE_INSTANCE"
    else
        command -v attrd_updater >/dev/null || return 0
    fi
    for tools in "$dir/crm-1" /var/lib/ephor-crm-1; do # Debian mounts /run with noexec, which BusyBox's -x ignores.
        [ -e "$tools/crm_master" ] || install_crm_tools "$tools" 2>/dev/null
        "$tools/crm_attribute" 2>/dev/null
        [ $? = 102 ] || continue
        export HA_SBIN_DIR="$tools" PATH="$tools:$PATH"
        return
    done
    export HA_SBIN_DIR=/nonexistent
}
# DRBD's agent gives a disconnected standby the same score whether the primary has failed or goes on writing. Only the
# primary knows the difference. The handler in from-pacemaker.md holds its writes back for as long as $waiting exists.
count_copies() { # [logged] -> $copies: sole, replicated or unknown
    copies=replicated waiting=/run/ephor-outdate.${OCF_RESKEY_drbd_resource:-}
    [ "${EPHOR_SCORE:+$OCF_RESOURCE_PROVIDER:$OCF_RESOURCE_TYPE}" = linbit:drbd ] || return 0
    if [ -e "$waiting" ]; then copies=sole; else copies=unknown waiting=''; fi
    volumes=0 replicas=0 object='' previous=''
    for word in $(run_limited 20 drbdsetup events2 --now "$OCF_RESKEY_drbd_resource" 2>/dev/null </dev/null); do
        [ "$previous" != exists ] || object=$word
        previous=$word
        case "$object $word" in
        'resource role:Primary') copies=sole ;;
        'device device') volumes=$((volumes + 1)) ;;
        'peer-device peer-disk:UpToDate') replicas=$((replicas + 1)) ;;
        esac
    done
    [ $replicas -eq 0 ] || [ $replicas -lt $volumes ] || copies=replicated
    case ${waiting:+$copies:${1:-}} in replicated:* | sole:logged) rm -f "$waiting" ;; esac
}
# AGENT ACTION, for "sh -c". The leader's score may be seconds old, so a promotion gets a new one. Some agents fail to
# demote what does not run, and some do not stop what is promoted.
# shellcheck disable=SC2034
ocf_action='
probe() { OCF_RESKEY_CRM_meta_interval=0 "$0" monitor >/dev/null 2>&1; }
act() { OCF_RESKEY_CRM_meta_name=$1 "$0" "$1"; }
stop() { act stop && rm -f "${EPHOR_SCORE:-}"; }
promote() {
    score=""
    [ ! -e "${EPHOR_SCORE:-}" ] || { probe; [ $? = 8 ] || read -r score <"$EPHOR_SCORE"; }
    case $score in -*) echo "ocf-exit-reason:the agent has withdrawn its promotion score"; exit 1 ;; esac
    act promote
}
case $1 in
promote) promote ;;
demote) act demote || { status=$?; probe; [ $? = 7 ] || exit $status; } ;;
restart) stop && act start ;;
restart-promoted) act demote; stop && act start && promote ;;
*) export OCF_RESKEY_CRM_meta_name="$1"; exec "$0" "$1" ;;
esac'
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
