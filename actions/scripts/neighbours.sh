# Part of the lease loop (lease.sh): announces addresses, and probes whether another machine has them. Both take
# too long for the loop, so they run in the background, for a limited number of addresses at a time.
# shellcheck disable=SC2034,SC2086,SC2154 # The parts share their variables.

FEW=4            # So many addresses need no queue and no pacing.
PROCESSES_MAX=48 # of arping or ping, in one background job

# The job must not keep the lock. Without "exec", the shell would save a copy of its descriptor.
in_background() { # COMMAND...
    jobs >/dev/null 2>&1 # This makes the shell forget the jobs that have ended.
    { exec >/dev/null 2>&1 9>&-; "$@"; } &
}

is_running() { # PID of a background job
    jobs >/dev/null 2>&1
    kill -0 "$1" 2>/dev/null
}

# arping and ping send their packet at once, and then wait a second for answers that are not needed here.
senders='' sender_count=0
start_sender() { # COMMAND...
    [ $sender_count -lt $PROCESSES_MAX ] || end_senders
    "$@" &
    senders="$senders $!" sender_count=$((sender_count + 1))
}
end_senders() {
    sleep 0.1 || sleep 1
    kill $senders
    senders='' sender_count=0
}

# Calls "FUNCTION ADDRESS..." for each $dev and $family of the list.
for_each_link() { # FUNCTION LIST
    links=' '
    for item in $2; do
        split_item $item
        case $links in *" $family/$dev "*) ;; *) links="$links$family/$dev " ;; esac
    done
    for link in $links; do
        on_link=''
        for item in $2; do
            split_item $item
            [ "$family/$dev" != "$link" ] || on_link="$on_link $addr"
        done
        family=${link%/*} dev=${link#*/}
        $1 $on_link
    done
}

# ---------------------------------------------------------------- announcing

# Several programs are called arping. To that of Thomas Habets the options mean other things.
arping='' has_perl=''
find_announcers() { # -> $arping, or "none"; $has_perl; how many addresses one job announces: $announce_max
    [ -z "$arping" ] || return 0
    arping=none announce_max=16
    case $(arping -V 2>&1) in
    *iputils* | *BusyBox*) arping=arping ;;
    *) ! busybox arping --help >/dev/null 2>&1 || arping="busybox arping" ;;
    esac
    ! command -v perl >/dev/null 2>&1 || has_perl=yes announce_max=$ACQUIRE_MAX
}

# Some routers ignore broadcast announcements, but learn from an ARP request for their own address.
find_routers() { # $dev $family -> $routers
    routers=''
    [ $family = -4 ] || return 0
    previous=''
    for word in $("$ip" -4 route show dev "$dev"); do
        case $previous/$word in
        via/*[!0-9.]*) ;;
        via/*) case "$routers " in *" $word "*) ;; *) routers="$routers $word" ;; esac ;;
        esac
        previous=$word
    done
}

announce_by_arping() { # ADDRESS...
    for addr; do
        start_sender $arping -q -c 1 -A -I "$dev" $addr
        start_sender $arping -q -c 1 -U -I "$dev" $addr
    done
    find_routers
    for addr; do
        for router in $routers; do start_sender $arping -q -c 1 -w 1 -s $addr -I "$dev" $router; done
    done
}

# For IPv4 this sends what arping does. For IPv6 it sends an unsolicited advertisement (RFC 4861, 7.2.6), for
# which there is no command. That has the router flag if the node forwards, or hosts would stop routing through it.
# It pauses after every ten addresses, because switches limit the rate of these packets.
announce_by_perl() { # ADDRESS...
    found=$("$ip" -o link show dev "$dev")
    index=${found%%:*} mac=${found#*link/ether }; mac=${mac%% *}
    forwards=0; read -r forwards <"/proc/sys/net/ipv6/conf/$dev/forwarding"
    find_routers
    perl -MSocket=:all -e '
        my ($index, $mac, $forwards, $routers, @addresses) = @ARGV;
        my ($arp, $count);
        $mac = pack "H12", $mac =~ s/://gr;
        for my $addr (@addresses) {
            select undef, undef, undef, 0.01 if ++$count % 10 == 0;
            if ($addr =~ /:/) {
                my ($ip, $all) = map { inet_pton AF_INET6, $_ } $addr, "ff02::1";
                my $flags = $forwards ? 0xa0000000 : 0x20000000;
                socket my $s, AF_INET6, SOCK_RAW, 58;
                setsockopt $s, 41, 18, pack "i", 255;
                bind $s, pack_sockaddr_in6(0, $ip, $index) or next;
                send $s, pack("CCnN", 136, 0, 0, $flags) . "$ip\2\1$mac", 0, pack_sockaddr_in6(0, $all, $index);
            } else {
                my $ip = inet_aton $addr;
                my $all = pack "SnlSCCa8", 17, 0x806, $index, 1, 0, 6, "\xff" x 6;
                $arp or socket $arp, 17, SOCK_DGRAM, 0;
                send $arp, pack("nnCCn", 1, 0x800, 6, 4, $_) . "$mac$ip$mac$ip", 0, $all for 2, 1;
                send $arp, pack("nnCCn", 1, 0x800, 6, 4, 1) . $mac . $ip . "\0" x 6 . inet_aton($_), 0, $all
                    for split " ", $routers;
            }
        }' "$index" "$mac" "$forwards" "$routers" "$@"
}

# A neighbour learns where an address is when the kernel asks for a MAC on behalf of that address. IPv4 asks all
# neighbours, here for an address that no machine has (RFC 7600). IPv6 asks only one, so each known one is pinged.
announce_by_ping() { # ADDRESS...
    if [ $family = -4 ]; then
        for addr; do start_sender ping -r -q -c 1 -W 1 -I "$dev" -I $addr 192.0.0.8; done
        return
    fi
    neighbours=$("$ip" -6 neigh show dev "$dev" | head -n 64 | while read -r neighbour _; do say "$neighbour"; done)
    for addr; do
        [ $sender_count -eq 0 ] || end_senders # The next flush would cancel their questions.
        for neighbour in $neighbours; do
            "$ip" -6 neigh flush to $neighbour dev "$dev"
            ! is_link_local $neighbour || neighbour=$neighbour%$dev
            start_sender ping -q -c 1 -W 1 -I $addr $neighbour
        done
    done
}

# arping starts faster than Perl, but needs several processes for each address.
announce_on_link() { # ADDRESS...
    if [ $family = -4 ] && [ "$arping" != none ] && { [ $announced_count -le $FEW ] || [ -z "$has_perl" ]; }; then
        announce_by_arping "$@"
    elif [ -n "$has_perl" ]; then
        announce_by_perl "$@"
    else
        announce_by_ping "$@"
    fi
}

announce() { # LIST
    set -- $1
    announced_count=$#
    for_each_link announce_on_link "$*"
    [ $announced_count -le $FEW ] || [ $sender_count -eq 0 ] || end_senders
}

# A late request must not lead clients to a node that has lost the address.
announce_if_here() { # LIST
    list_addresses && pick in "$1" "$ours" && announce "$picked"
}

announce_queue='' announcer=''
ANNOUNCE_QUEUE_MAX=200000 # bytes; the leader repeats its request for an address that is not seen

# The leader requests an announcement as soon as it learns of an acquisition, which has just sent one.
just_announced=' ' announced_at=0
ECHO_CS=50
forget_old_announcements() {
    now
    [ $((uptime - announced_at)) -lt $ECHO_CS ] || just_announced=' '
}

request_announcement() { # NAME
    forget_old_announcements
    case $just_announced in *" $1 "*) return 0 ;; esac
    find_announcers
    if [ $named_count -gt $FEW ]; then
        [ ${#announce_queue} -gt $ANNOUNCE_QUEUE_MAX ] || announce_queue="$announce_queue $1/"
    elif [ -n "$resident" ]; then
        say "announce $1/" >&6
    else
        in_background announce_if_here "$1/"
    fi
}

# The leader requests announcements for all of them later, so the first job need not be complete.
announce_acquired() { # LIST
    find_announcers
    split_list $announce_max "$1"
    in_background announce "$front"
    announcer=$! contest_queue="$contest_queue $1"
    [ $named_count -le $FEW ] || return 0
    forget_old_announcements
    [ "$just_announced" != ' ' ] || announced_at=$uptime
    for item in $front; do just_announced="$just_announced${item%/*} "; done
}

# ---------------------------------------------------------------- probing

PROBES_MAX=512 # addresses at a time. Each needs an entry in the neighbour table, which has 1024 by default.
PROBE_BURST=64
PROBE_VALID_CS=500

find_default_router() { # $dev $family -> $router, or ""
    router=$("$ip" $family route show default dev "$dev")
    case $router in *"via "*) router=${router#*via }; router=${router%% *} ;; *) router='' ;; esac
}

# The ip of Debian 11 cannot make the kernel resolve an address. A packet has the same effect.
resolve_by_ping() { # ADDRESS
    start_sender ping -q -c 1 -W 1 -I "$dev" "$1"
}

# Entries that an operator has set prove nothing, and have to stay.
only_state=''
list_neighbours() { # ADDRESS... -> their entries on $dev, as a list of ADDRESS/MAC or ADDRESS/ in $picked
    entries=$("$ip" $family neigh show dev "$dev" ${only_state:+nud $only_state} | while read -r neighbour details; do
        case $details in
        *PERMANENT*) ;;
        *"lladdr "*) details=${details#*lladdr }; say "$neighbour/${details%% *}" ;;
        *) say "$neighbour/" ;;
        esac
    done)
    pick in "$entries" " $* "
}

delete_neighbours() { # a list from list_neighbours
    for entry in $1; do say "neigh del ${entry%/*} dev $dev"; done | "$ip" -force -batch -
}

# An entry from the time when another node had the address proves nothing either.
resolve_on_link() { # ADDRESS...
    find_default_router
    [ -z "$router" ] || "$ip" $family neigh add "$router" dev "$dev" use || resolve_by_ping "$router"
    resolve_again "$@"
}

resolve_again() { # ADDRESS...
    list_neighbours "$@"
    delete_neighbours "$picked"
    back=$*
    while [ -n "$back" ]; do
        split_list $PROBE_BURST "$back"
        commands=$(printf "neigh add %s dev $dev use\n" $front)
        run_ip "$front" resolve_by_ping
        [ -z "$back" ] || sleep 0.02
    done
}

# A router that answers for all addresses (proxy ARP, clouds) has none of them.
find_suspects_on_link() { # ADDRESS... -> appended to $suspects, unless $answers or $silent has them
    find_default_router
    list_neighbours $router
    router_mac=${picked#*/}
    list_neighbours "$@"
    for entry in $picked; do
        mac=${entry#*/} item=${entry%/*}@$dev/${entry#*/}
        [ "$mac" != "$router_mac" ] || [ "${entry%/*}" = "$router" ] || continue
        case "$silent " in *" $item "*) continue ;; esac
        case $answers in *" ${item%/*}/"*) continue ;; esac
        [ -z "$mac" ] || suspects="$suspects $item"
    done
}

# The kernel asks by unicast when an entry enters the state "probe".
ask_by_unicast() { # a list of NAME/MAC
    back=$1
    while [ -n "$back" ]; do
        split_list $PROBE_BURST "$back"
        for item in $front; do
            split_item $item
            for state in stale probe; do say "neigh change $addr lladdr ${item#*/} dev $dev nud $state"; done
        done | "$ip" -force -batch -
        [ -z "$back" ] || sleep 0.02
    done
}

# Only an entry that is still in that state has had no answer. So if the kernel cannot ask, the address is taken.
find_unanswered_on_link() { # ADDRESS... -> appended to the set $unanswered
    only_state=probe
    list_neighbours "$@"
    only_state=''
    for entry in $picked; do unanswered="$unanswered${entry%/*}@$dev "; done
}

# A switch may answer a broadcast from its cache, for a machine that is dead. So each MAC has to answer one of two
# unicasts.
verify_answers() { # LIST -> appended to $answers or $silent, and the newly silent ones in $suspects
    suspects=''
    for_each_link find_suspects_on_link "$1"
    for _ in 1 2; do
        [ -n "$suspects" ] || return 0
        ask_by_unicast "$suspects"
        sleep 0.2 || sleep 1
        unanswered=' '
        for_each_link find_unanswered_on_link "$suspects"
        pick out "$suspects" "$unanswered"
        for item in $picked; do answers="$answers $item"; done
        pick in "$suspects" "$unanswered"
        suspects=$picked
    done
    for item in $suspects; do silent="$silent $item"; done
}

forget_on_link() { # ADDRESS...
    list_neighbours "$@"
    delete_neighbours "$picked"
}

# The kernel asks for the addresses as for any neighbour, twice in this time unless it gets an answer. A cache may
# have answered before the real holder, so addresses with a silent MAC get their second broadcast from here.
probe() { # LIST -> $answers, a list of NAME/MAC
    for_each_link resolve_on_link "$1"
    { sleep 1.2 || sleep 2; } &
    probe_timer=$! answers='' silent=''
    sleep 0.3 || sleep 1
    verify_answers "$1"
    [ -z "$suspects" ] || { for_each_link resolve_again "$suspects"; sleep 0.2 || sleep 1; }
    wait $probe_timer
    verify_answers "$1"
    for_each_link forget_on_link "$1" # The next probe needs the room.
}

# ---- Before an address is acquired. Each job has one of these files, with the line "UPTIME asking NAME...", and
# later the lines "UPTIME answered NAME..." and "NAME/MAC...".
PROBE_FILES='1 2 3 4 5 6 7 8'

probe_into_file() { # LIST FILE
    probe "$1"
    names_of "$1"
    now
    printf '%s\n' "$uptime answered$names" "$answers" >"$2.new" && mv "$2.new" "$2"
}

# Reports what other machines have, and adds the rest to $vacant.
read_probes() { # -> the set $asking, and a $free_file
    asking=' ' free_file=''
    now
    for number in $PROBE_FILES; do
        file=$dir/probe.$controller.$number since=0 state='' answers=''
        [ ! -s "$file" ] || { read -r since state asked; read -r answers; } <"$file"
        case $since in '' | *[!0-9]*) since=0 ;; esac
        [ $((uptime - since)) -le $PROBE_VALID_CS ] || state=''
        [ "$state" != asking ] || { asking="$asking$asked "; continue; }
        free_file=${free_file:-$file}
        [ "$state" = answered ] || continue
        : >"$file"
        for item in $answers; do say "taken ${item%/*} ${item#*/}"; asking="$asking${item%/*} "; done
        for name in $asked; do
            case " $answers" in *" $name/"*) ;; *) vacant="$vacant$name " vacant_at=$uptime ;; esac
        done
    done
}

start_probe() { # LIST
    set -- "$1" $asking
    [ -n "$1" ] && [ -n "$free_file" ] && [ $# -le $PROBES_MAX ] || return 0
    split_list $((PROBES_MAX + 1 - $#)) "$1"
    names_of "$front"
    if { say "$uptime asking$names" >"$free_file"; } 2>/dev/null; then
        in_background probe_into_file "$front" "$free_file"
    else
        for name in $names; do say "unable $seq $name cannot write $dir: is the disk full, or read-only?"; done
    fi
}

# Selects the items for which no other machine has answered, and starts a probe for those without a result.
# $vacant keeps results for the next lines, because one line acquires only a batch.
vacant_at=0
pick_vacant() { # LIST -> $picked
    [ -n "$1" ] || { vacant=' ' picked=''; return; }
    now
    [ $((uptime - vacant_at)) -le $PROBE_VALID_CS ] || vacant=' '
    read_probes
    pick out "$1" "$vacant$asking"
    start_probe "$picked"
    pick in "$1" "$vacant"
    names_of "$picked"
    vacant=$names
}

# ---- After an address was acquired. Clients do not wait for this probe, and the first second belongs to them.
contest_queue='' contester=''

find_contested() { # LIST
    sleep 1
    probe "$1"
    for item in $answers; do say "${item%/*} ${item#*/}"; done >>"$dir/contested"
}

report_contested() {
    [ -s "$dir/contested" ] || return 0
    while read -r name mac; do
        case $ours in *" $name "*) say "contested $name $mac" ;; esac
    done <"$dir/contested"
    : >"$dir/contested"
}

# After each answer: starts the next job of each queue, if the previous one has ended. The ID of a job that has
# ended is forgotten at once, because another process may get it.
run_queues() {
    [ -z "$announcer" ] || is_running $announcer || announcer=''
    [ -z "$contester" ] || is_running $contester || contester=''
    if [ -n "$announce_queue" ] && [ -z "$announcer" ]; then
        split_list $announce_max "$announce_queue"
        in_background announce_if_here "$front"
        announcer=$! announce_queue=$back
    fi
    if [ -n "$contest_queue" ] && [ -z "$contester" ]; then
        pick in "$contest_queue" "$ours"
        split_list $ACQUIRE_MAX "$picked"
        contest_queue=$back
        [ -z "$front" ] || { in_background find_contested "$front"; contester=$!; }
    fi
}
