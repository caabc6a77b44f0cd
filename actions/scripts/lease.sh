# The lease loop: holds addresses on a node for as long as the leader extends their leases. A controller sends it
# over one long-lived channel. It needs a POSIX shell, ip and /proc, and uses nft if the node has it.
#
# The program consists of these files, with this one last:
#   memory.sh      the files in /run/ephor         guard.sh       the nft guard
#   lists.sh       lists of addresses              neighbours.sh  announcements and probes
#   leader.sh      epochs, clusters and the lock   hold.sh        the steps of a "hold" line
#   addresses.sh   ip                              renew.sh       short leases
#   ports.sh       ports that follow a lease       expiry.sh      deleting what has expired
#   nat.sh         the guard of DNAT               links.sh       carriers and networks
#
# THE PROTOCOL, which ephor-node speaks too. NAME is ADDRESS@DEVICE. UPTIME, UNTIL, DATE and CAP are centiseconds of
# the node's /proc/uptime, and BOOT is its boot_id. Values are checked by patterns and never evaluated. A line has at
# most 1 MiB. The controller's side is in orchestrator/actor/lease_sender.c and lease_reply.c.
#
# Every controller sends:
#   cluster ID NAME             This comes first, and names the controller's cluster.
#   serve CONTROLLER SESSION    This comes once. It ends the previous shell of that controller.
#     -> ready UPTIME BOOT EPOCH nft [repeat]       The node can guard addresses; "repeat": it knows that line.
#     -> ready UPTIME BOOT EPOCH - WHY...           It cannot guard them.
#     -> ready UPTIME BOOT EPOCH nft|- ephor-node [WHY...]   ephor-node has replaced this loop. It knows "repeat".
#   clock
#     -> clock UPTIME BOOT EPOCH
#   links DEVICE...             The word "auto" stands for all devices that have a network. Earlier versions refuse it.
#     -> links DEVICE,up|down,MAC[,NETWORK/LENGTH]... ...   The node repeats this when it changes. "up": it has a carrier.
#
# The leader sends:
#   hold SEQ EPOCH BOOT UNTIL CAP WORD...
#       The words name everything that the node is to hold; it deletes its other addresses. No date may be more
#       than CAP ahead.
#         acquire       extend
#         +NAME         =NAME        Bare: the lifetime of the address ends at UNTIL.
#         +NAME/keep    =NAME/keep   Kept: it stays until a line comes without it.
#         ^NAME/DATE    ~NAME/DATE   Guarded: nft blocks it from DATE on.
#       An extension never creates a lease. After an acquisition, the address is as the word says, or absent. A
#       line acquires a limited number, and the leader asks for the others again. There are three more words:
#         "?+NAME", "?^NAME/DATE"    Acquire it only after a probe has shown that no other machine answers for it.
#         "!NAME/DATE"               Open its guard, because the address is about to come.
#         "-NAME"                    Report it as foreign if it is still there, whoever has added it.
#   repeat SEQ EPOCH BOOT BASE UNTIL
#       This stands for the latest "hold", which had the number BASE and only extended. All its dates move by as
#       much as UNTIL has. It is sent only to nodes that know it; those with a gate of an earlier version do not.
#     -> held SEQ UPTIME BOOT EPOCH NAME...   The node holds these now.
#     -> same SEQ UPTIME BOOT EPOCH           Only for "repeat": it holds what its latest "held" named.
#     -> refused SEQ WHY...                   The line is late or malformed, or could not be carried out.
#     -> outranked SEQ EPOCH WHY...           Nothing was changed, because the node follows another leader.
#     These may come before the answer:
#     -> foreign SEQ NAME                     The node has it without Ephor's mark, and leaves it alone.
#     -> forbidden SEQ NAME WHY...            The gate does not allow it.
#     -> unable SEQ NAME WHY...               The node cannot add it.
#     -> taken NAME MAC                       Another machine answers for it, so it was not acquired.
#     -> contested NAME MAC                   The node holds it, and another machine answers for it too.
#     -> guardless WHY...                     The node can no longer guard addresses.
#   announce NAME...            The node announces the addresses that it has to its neighbours, at a limited rate.
#                               It may skip one that it has just acquired.
#   ports NAME/PROBE/TARGET/PORT,.../NETWORK,...  ...
#       From the next "hold" or "repeat" on, the PORTs and PROBE are open only while the node has a guarded lease of
#       NAME. PROBE leads to TARGET, or both are 0. The NETWORKs always reach the PORTs. A session starts without ports.
#     -> ports NAME [WHY...]      The rules are installed, or cannot be. This precedes the answer to that line.
#   leave wait|go               It repeats this to a node that is leaving, which writes it to the file "leave".
#   resident                    Short leases will follow; see renew.sh.
#
# Only ephor-node gets and sends what promises need (actions/node/holder_promises.c):
#   key -> key HEX              The key with which the node signs promises until it boots.
#   These are words of "hold":
#     *NODE,PORT[,IP,KEY]       A peer. They come first, and are numbered from 0, which is the node itself.
#     ~NAME/DATE/LEASE,PEER...  Also with "^". If all these peers promise it, keep it for LEASE after asking them.
#     %NAME/PEER                Promise it to this peer.
#   -> promised NODE            It has given that node a promise, and says so before it answers another line.
#   -> keeps NODE               That node has asked for all that it may be promised.
#   -> unheard [NODE...]        These peers do not answer on their ports.
#
# Only ephor-node takes part in a cut-over (actions/node/holder_cutover.c), through one more word of "hold":
#     &NAME/TASK                The tasks and signs are in orchestrator/core/addresses/cutover_state.h.
#   -> cutover SEQ NAME found [SIGN...] | unable WHY...
#
# Only ephor-node extends role leases (actions/node/roles.h). Its earlier versions ignore this word of "hold":
#     "!NAME/dismiss"           It follows "-NAME". The role of this marker ends, and its service is not stopped.
#
# ephor-node may send this at any time after "ready", to one controller. Earlier controllers only log it.
#   restored TEXT...            It has put back what another program removed. TEXT continues "ephor-node has restored".
# The leader controls that with a verb that earlier versions of ephor-node ignore:
#   resident paused|resumed     While it is paused, it restores no address. A session starts with "resumed".
#
# Before any answer the node may send:
#   frozen WHY... | thawed      An operator has created or removed the file "freeze".
#   leaving | staying           The machine is shutting down, or no longer is. A session starts with "staying".
#   claimed [WHY...]            The node belongs to another cluster; without a reason, it no longer does.
#   error TEXT                  Something else went wrong.
#
# Every controller keeps its shell open, and each "hold" decides who leads. A higher epoch takes the lead. Within an
# epoch the controller that came first keeps it, with its highest SESSION. The first cluster that leads owns the node
# until an operator names another in the file "handover". Controllers of earlier versions name no cluster, and are
# judged by their epoch alone.
#
# At the end of its input the loop exits. The addresses stay until their leases end.
# shellcheck disable=SC2034,SC2086,SC2154 # The parts share their variables.
PATH=/usr/sbin:/usr/bin:/sbin:/bin; export PATH
LC_ALL=C; export LC_ALL
umask 077
# Where ephor-node is installed and runs, it replaces this loop. It needs root.
for program in /usr/libexec/ephor/ephor-node /usr/libexec/ephor/ephor-node-portable /usr/local/lib/ephor/ephor-node; do
    if [ -O / ] && [ -x $program ] && $program --version >/dev/null 2>&1; then
        exec $program ${gate_conf:+--gate} ephor-lease
    fi
done
set -f
dir=/run/ephor
boot=''; read -r boot </proc/sys/kernel/random/boot_id

now() { # -> $uptime
    read -r uptime _ </proc/uptime
    uptime=${uptime%.*}${uptime#*.}
}
say() { printf '%s\n' "$*"; }

are_numbers() {
    for number; do case $number in '' | 0?* | *[!0-9]*) return 1 ;; esac; done
}

# Leases depend on timely answers, so the loop runs before the node's other work. The kernel may also share time
# among sessions (autogroup). Lines pass through the sshd of this connection, whose commands must not inherit its
# priority.
raise_priority() {
    renice -n -19 -p $$
    echo -19 >/proc/$$/autogroup
    above=$PPID
    while read -r _ parent _ further _ </proc/$above/stat && [ "$parent" = "(sudo)" ]; do above=$further; done
    case $parent in "(sshd"*) ;; *) return ;; esac
    echo -19 >/proc/$above/autogroup
    chrt -R -o -p 0 $above && renice -n -19 -p $above
}

serve() { # with the lock
    await_renewals
    replace_previous_shell
    check_freeze
    check_leaving
    [ -n "$frozen" ] || say thawed
    read_leader
    # A new leader must be able to write these files when the disk is full.
    [ -s "$dir/word" ] || remember word "$epoch"
    [ -s "$dir/epoch" ] || remember epoch "$epoch"
    [ -s "$dir/cluster" ] || remember cluster ""
    now
    if [ -n "$nft" ]; then abilities="nft repeat"; else abilities="- $why_not"; fi
    say "ready $uptime $boot $epoch $abilities"
}

read_hold() { # EPOCH BOOT UNTIL CAP WORD...
    base_seq=''
    [ $# -ge 4 ] || { refuse "malformed line"; return 1; }
    are_numbers "$1" "$3" "$4" || { refuse "malformed number"; return 1; }
    line_epoch=$1 line_boot=$2 until=$3 base_until=$3 cap=$4 moved_cs=0
    shift 4
    words=$*
    parse_words
    ! only_extends || base_seq=$seq
}

read_repeat() { # EPOCH BOOT BASE UNTIL
    [ $# -eq 4 ] || { refuse "malformed line"; return 1; }
    are_numbers "$1" "$3" "$4" || { refuse "malformed number"; return 1; }
    [ "$3" = "$base_seq" ] || { refuse "it repeats an unknown line"; return 1; }
    line_epoch=$1 line_boot=$2 until=$4 moved_cs=$(($4 - base_until))
    [ -z "$is_filtered" ] || parse_words # The gate may allow more by now.
}

handle_hold() { # for both "hold" and "repeat"
    check_freeze
    check_leaving
    are_numbers "$argument" || { say "error malformed line"; return; }
    seq=$argument
    if [ "$verb" = hold ]; then read_hold $rest; else read_repeat $rest; fi || return
    [ -n "$controller" ] || { refuse "the controller has not said its name"; return; }
    [ "$line_boot" = "$boot" ] || { refuse "the node was restarted"; return; }
    renew || locked hold
}

handle_announce() { # NAME...
    for word; do
        if is_name "$word"; then request_announcement "$word"; else say "error malformed address $word"; fi
    done
}

raise_priority >/dev/null 2>&1
find_ip || { say "error this node has no ip command (install iproute2)"; exit 1; }
probe_guard
find_memory || { say "error $why"; exit 1; }
forget_node_state
seq=0 base_seq='' error_seq='' named_count=0 parsed_count=0
while read -r verb argument rest; do
    case $verb in
    hold | repeat) handle_hold ;;
    ports) port_words=${argument:+$argument $rest} has_port_rules='' ;;
    links) asked_links="$argument $rest" told_links='' ;;
    announce) handle_announce "$argument" $rest ;;
    clock)
        check_freeze
        check_leaving
        read_leader
        now
        say "clock $uptime $boot $epoch"
        ;;
    cluster)
        case $argument in '' | *[!0-9a-f]*) say "error malformed line"; continue ;; esac
        cluster=$argument cluster_name=$rest
        ;;
    serve)
        case $argument in *[!0-9A-Za-z._-]*) say "error malformed line"; exit 1 ;; esac
        are_numbers "$rest" || { say "error malformed line"; exit 1; }
        controller=$argument session=$rest
        locked serve
        ;;
    leave)
        now
        [ "$argument" = go ] || argument='wait'
        [ $course = staying ] || remember leave "$argument $uptime"
        ;;
    resident) [ -n "$resident" ] || [ -z "$nft" ] || [ -z "$controller" ] || resident_start ;;
    *) say "error unknown line" ;;
    esac
    report_links
done
exit 0
