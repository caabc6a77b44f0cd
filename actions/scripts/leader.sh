# Part of the lease loop (lease.sh): which cluster owns the node, and which session may change its addresses.
# The files are those of memory.sh; ephor-node and order.sh use them too.
# shellcheck disable=SC2034,SC2086,SC2154 # The parts share their variables.

cluster='' cluster_name='' controller='' session=0 # of this session

# Sets $claimed if another cluster owns the node, and reports a change. Sets $is_heir if an operator has handed
# the node over to this cluster, so that nothing counts that it remembers of the other.
claimed=''
check_claim() {
    was=$claimed claimed='' is_heir=''
    recall cluster
    if [ -n "$cluster" ] && [ -n "$found" ] && [ "${found%% *}" != "$cluster" ]; then
        claimed="it belongs to cluster ${found#* }; hand it over there: echo $cluster >$dir/handover"
        [ ${#claimed} -lt 120 ] || claimed=${claimed##*; } # The controller would cut the command.
        recall handover
        [ -r "$dir/handover" ] || [ ! -e "$dir/handover" ] || claimed="cannot read $dir/handover as $(id -un)"
        [ "$found" != "$cluster" ] || claimed='' is_heir=yes
    fi
    [ "$claimed" = "$was" ] || say "claimed $claimed"
}

# Reports when an operator has created or removed the file "freeze".
frozen=''
check_freeze() {
    was=$frozen frozen=''
    if [ -e $dir/freeze ]; then
        read -r frozen 2>/dev/null <$dir/freeze
        [ -n "$frozen" ] || frozen="it gives no reason"
    elif [ -n "$was" ]; then # An error is no order to resume.
        case $(ls -dL $dir/freeze 2>&1) in
        *"No such file"*) ;;
        *) frozen="cannot access $dir to find out whether it is still there" ;;
        esac
    fi
    [ "$frozen" = "$was" ] || if [ -n "$frozen" ]; then say "frozen $frozen"; else say thawed; fi
}

# Reports when the machine begins to shut down; see handover.sh.
course=staying
check_leaving() {
    was=$course course=staying
    [ ! -e $dir/leaving ] || course=leaving
    [ $course = $was ] || say $course
}

# The file "word" has the highest epoch with its leader. Earlier versions write only the file "epoch".
read_leader() { # -> $epoch $leader $leader_session
    check_claim
    recall epoch; seen=${found:-0}
    recall word; set -- $found
    epoch=${1:-0} leader=${2:-} leader_session=${3:-0}
    case $epoch$leader_session in '' | *[!0-9]*) epoch=0 leader='' leader_session=0 ;; esac
    case $seen in '' | *[!0-9]*) seen=0 ;; esac
    [ "$seen" -le "$epoch" ] || epoch=$seen leader='' leader_session=0
    [ -z "$is_heir" ] || epoch=0 leader='' leader_session=0
}

is_leader() { # in $line_epoch
    read_leader
    [ -z "$claimed" ] && [ "$epoch $leader $leader_session" = "$line_epoch $controller $session" ]
}

# After a handover, the orders of the other cluster are forgotten before its name is.
record_leader() {
    [ -z "$is_heir" ] || { set +f; rm -f "$dir"/order.*; set -f; }
    remember epoch "$line_epoch" && remember word "$line_epoch $controller $session" || return 1
    [ -z "$cluster" ] || remember cluster "$cluster $cluster_name" || [ -z "$is_heir" ] || return 1
    [ -z "$is_heir" ] || rm -f "$dir/handover"
    is_heir='' epoch=$line_epoch
    # ephor-node was removed, and this loop cannot extend roles. Their services must not be stopped for that.
    [ ! -d "$dir/roles" ] || { set +f; rm -f "$dir"/roles/*.armed; set -f; }
}

# Succeeds if this session leads in $line_epoch, or takes the lead now. It needs the lock.
take_lead() { # -> $reason
    ! is_leader || return 0
    if [ -n "$claimed" ]; then
        reason=$claimed
    elif [ "$line_epoch" -lt "$epoch" ]; then
        reason="epoch $line_epoch is old, $epoch was seen"
        reason="$reason (after a new installation, run there: cd $dir && rm -f epoch word order.*)"
    elif [ "$line_epoch" -eq "$epoch" ] && [ -n "$leader" ] && [ "$leader" != "$controller" ]; then
        reason="$leader leads in epoch $line_epoch"
    elif [ "$line_epoch" -eq "$epoch" ] && [ -n "$leader" ] && [ "$session" -lt "$leader_session" ]; then
        reason="a later session of $leader was opened"
    elif record_leader; then
        forget_node_state
        recall_known
        return 0
    else
        reason="cannot write $dir: is the disk full, or read-only?"
    fi
    return 1
}

# Ends the previous shell of this controller, which has lost its connection.
replace_previous_shell() {
    recall "lease.$controller"; previous=${found%% *}
    # Another cluster may have a controller of the same name.
    case $found in *" "*) [ "${found#* }" = "$cluster" ] || previous='' ;; esac
    case $previous in '' | "$$" | *[!0-9]*) ;; *)
        case $(tr '\0' ' ' 2>/dev/null </proc/"$previous"/cmdline) in
        *ephor-lease*) kill "$previous" 2>/dev/null ;;
        esac ;;
    esac
    remember "lease.$controller" "$$ $cluster"
}

# ---------------------------------------------------------------- the lock

lock_by_mkdir() {
    tries=0
    until mkdir $dir/lock.d 2>/dev/null; do
        tries=$((tries + 1))
        if [ $tries -gt 20 ]; then # The owner may have been killed.
            owner=''; read -r owner 2>/dev/null <$dir/lock.d/owner
            [ -z "$owner" ] || ! kill -0 "$owner" 2>/dev/null || return 1
            rm -rf $dir/lock.d; tries=0
        fi
        sleep 0.1 2>/dev/null || sleep 1
    done
    echo $$ >$dir/lock.d/owner
    return 0
}

# Runs the command while no other session changes anything.
locked() {
    if command -v flock >/dev/null 2>&1; then
        exec 9>>$dir/lock && lock_within 2 || { refuse "another session holds the lock"; return; }
        "$@"
        exec 9>&-
    else
        lock_by_mkdir || { refuse "another session holds the lock"; return; }
        "$@"
        rm -rf $dir/lock.d
    fi
}
