# Could services be taken over here? Constant program that changes nothing, but for a file that it makes to
# see whether it can; all else comes on standard input, and is not run. For each service:
#   leader: address ADDR DEV    what it would hold here
#           command COUNT       what it would run: COUNT lines follow, one word each, and the parameters
#                               of a resource agent behind them; of its actions only "validate-all",
#                               which changes nothing, is run
#           end [WORD...]       the words ask for warnings, and earlier versions ignore them:
#               routes          can replies from the addresses leave?
#               binds           the service runs on standbys, too: could it bind without the addresses?
#               commands        commands prepare a new holder, so a standby may differ from it
#               bgp             are the addresses on lo announced? See bgp.sh.
#               revision:N      do the commands use a script of etc/databases/ from before this revision?
#               PORT=ADDR       another member has this socket
#   node:   ready               nothing speaks against it
#           unready WHY...      the first thing that does
#   and before "ready", if the words ask for it:
#           bound PORT=ADDR...  these sockets need the address, or ip_nonlocal_bind
#           outdated PATH       that script
#           warn TEXT...        a flaw with which the member may still serve
#           hint TEXT...        if the member fails, this may be why
# Where it cannot be told, nothing is said against it.
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin; export PATH
LC_ALL=C; export LC_ALL
dir=/run/ephor
say() { printf '%s\n' "$*"; }
command -v allowed_address >/dev/null || allowed_address() { why=''; } # the gate has lists; -> $why not
command -v allowed_command >/dev/null || allowed_command() { why=''; }
ip= # not the one that BusyBox' shell has in it
for p in /usr/sbin/ip /sbin/ip /usr/bin/ip /bin/ip; do [ -n "$ip" ] || [ ! -x $p ] || ip=$p; done

# One run of this program answers for all services of a node, which may be thousands. What holds for the
# whole node is therefore looked up once.
room='' devices=' ' foreign='' present=' '

# An order has to be remembered before it is carried out, and a leader before it is obeyed.
can_remember() {
    [ -z "$room" ] || return 0
    find_memory || return 1
    why="cannot write $dir: free some space there, or this node can take nothing over"
    { echo 1 >"$dir/room.$$"; } 2>/dev/null && room=yes
    rm -f "$dir/room.$$"
    [ -n "$room" ]
}

# Each of these: is it so? If not -> $why
may_run() { # WORD...; who may have an agent start something may ask whether it would
    case "${1:-} ${2:-}" in ocf:*' validate-all' | systemd:*' validate-all') ;; *) allowed_command "$@"; return ;; esac
    name=$1
    shift 2
    allowed_command "$name" start "$@" || allowed_command "$name" promote "$@"
}
can_use_device() { # DEV
    case $devices in *" $1 "*) return 0 ;; esac
    why="there is no ip command (install iproute2)"
    [ -n "$ip" ] || return 1
    why="there is no interface $1"
    [ "$1" = auto ] || $ip link show dev "$1" >/dev/null 2>&1 || return 1 # The controller judges "auto".
    # This request changes nothing, but the kernel checks the same privilege as for an address.
    case $($ip link set dev lo 2>&1) in *"not permitted"*)
        why="$(id -un) may not change addresses: set ssh.sudo = true, or see ephor-gate(8) for sudo with the gate"
        return 1 ;;
    esac
    devices="$devices$1 "
}
note_foreign() { # the words of a line of "ip -o addr", which has the marks of Ephor's addresses
    present="$present${4%/*} "
    case "$* " in
    *" $2:ephor"* | *" $2:eph\\ "* | *" $2:e\\ "* | *" $2:\\ "* | *"/32 metric 74907490 "*) ;;
    *"/128 "*" nodad "*"valid_lft "[0-9]*) ;;
    *) foreign="$foreign${4%/*}@$2 " ;;
    esac
}
list_foreign() { # -> $foreign: ADDR@DEV of the addresses that Ephor has not added
    foreign=' ' blanks=$IFS IFS='
'
    set -f
    for listed in $($ip -o addr show 2>/dev/null); do
        IFS=$blanks
        # shellcheck disable=SC2086 # its words
        note_foreign $listed
    done
    IFS=$blanks
    set +f
}
# Guest agents of clouds make a node answer for an address without a lease. Google's adds a local route, which
# "ip addr" does not show.
has_local_routes=unknown
local_routes() { # OPTION...: those that do not belong to an address
    $ip "$@" table local type local 2>/dev/null | while read -r route; do
        case $route in *" proto kernel "*) ;; *) say "$route" ;; esac
    done
}
lacks_local_route() { # ADDR
    [ "$has_local_routes" != unknown ] || has_local_routes=$(local_routes -4 route show; local_routes -6 route show)
    [ -n "$has_local_routes" ] || return 0
    case $1 in 127.*) return 0 ;; *:*) family=-6 ;; *) family=-4 ;; esac
    case $(local_routes $family route show match "$1") in
    '') return 0 ;;
    *" proto 66 "*) why="Google's guest agent adds $1 without a lease: turn off its ip_forwarding" ;;
    *) why="a local route accepts $1 without a lease: see 'ip $family route show table local'" ;;
    esac
    return 1
}
# amazon-ec2-net-utils writes each secondary IPv4 address of an interface into a drop-in of systemd-networkd, some
# time after AWS has assigned it. A file of the same name in /etc overrides that. Such addresses are in the subnet.
lacks_ec2_aliases() { # ADDR DEV
    drop_ins=systemd/network/70-$2.network.d
    [ -e "/run/$drop_ins/eni.conf" ] && [ ! -e "/etc/$drop_ins/ec2net_alias.conf" ] || return 0
    why="ec2-net-utils would add it without a lease: create an empty /etc/$drop_ins/ec2net_alias.conf"
    [ -z "$($ip -4 route show match "$1" dev "$2" scope link 2>/dev/null)" ]
}
can_hold() { # ADDR DEV
    allowed_address "$1" "$2" && can_use_device "$2" || return 1
    [ -n "$foreign" ] || list_foreign
    why="$1 is there, and Ephor did not put it there" # The controller recognizes these words.
    case $1 in
    fe[89ab]?:*) case $foreign in *" $1@$2 "*) return 1 ;; esac ;; # Other links may have it, too.
    *) case $foreign in *" $1@"*) return 1 ;; esac ;;
    esac
    lacks_local_route "$1" && lacks_ec2_aliases "$1" "$2"
}
has_program() { # PROGRAM, where order.sh would find it
    case $1 in */*) [ -f "$1" ] && [ -x "$1" ]; return ;; esac
    rest=$PATH:
    while [ -n "$rest" ]; do
        [ ! -f "${rest%%:*}/$1" ] || [ ! -x "${rest%%:*}/$1" ] || return 0
        rest=${rest#*:}
    done
    return 1
}
can_run() { # WORD...
    case ${1:-} in
    '') return 0 ;;
    systemd:*) can_run systemctl start "${1#*:}"; return ;;
    ocf:*)
        use_agent "$1" ephor 15 || return 1
        [ "${2:-}" != promote ] || members=2
        [ "${2:-}" != validate-all ] || would_start "$@"
        return ;;
    esac
    why="there is no program $1"
    [ ! -e "$1" ] || why="$(id -un) may not run $1"
    has_program "$1" || return 1
    case ${1##*/} in
    sudo) shift; can_run_by_sudo "$@" ;;
    systemctl) shift; can_run_systemctl "$@" ;;
    esac
}
# Would the agent start it here? Only that something is missing (5) or not configured (6) speaks
# against it.
would_start() { # ocf:PROVIDER:TYPE validate-all NAME=VALUE...
    shift 2
    # shellcheck disable=SC2154 # of agent.sh
    said=$(
        for word in "$@"; do
            case ${word%%=*} in '' | *[!0-9A-Za-z_]*) exit 0 ;; esac
            export "OCF_RESKEY_$word"
        done
        set_clone "$members"
        run_limited 15 "$agent" validate-all 2>&1 </dev/null
    )
    case $? in 5) why="not installed" ;; 6) why="not configured" ;; *) return 0 ;; esac
    case $said in *ocf-exit-reason:*) reason=$said; exit_reason; why="$why: $reason" ;; esac
    return 1
}
can_run_by_sudo() { # OPTION... WORD...
    as=
    while :; do
        case ${1:-} in
        -n | -E | -H | --) shift ;;
        -u) [ $# -gt 2 ] || return 0; as=$2; shift 2 ;;
        -* | *=*) return 0 ;;
        *) break ;;
        esac
    done
    [ $# -gt 0 ] || return 0
    why="sudo does not let $(id -un) run $*"
    run_limited 5 sudo -n -l ${as:+-u "$as"} -- "$@" >/dev/null 2>&1 </dev/null || return 1
    case ${1##*/} in systemctl) shift; can_run_systemctl "$@" ;; esac
}
can_run_systemctl() { # OPTION... VERB UNIT...
    verb=
    for word in "$@"; do
        case $word in
        -q | --quiet | --no-block | --no-ask-password | --now | --force) continue ;;
        -* | *[\*?[]*) return 0 ;; # of another user, another machine, a pattern
        esac
        if [ -z "$verb" ]; then
            verb=$word
            case $verb in start | stop | restart | reload | try-* | reload-or-*) continue ;; esac
            return 0
        fi
        unit=$(run_limited 5 systemctl show -p LoadState -- "$word" 2>&1 </dev/null)
        case $unit in
        LoadState=loaded | LoadState=merged) ;;
        LoadState=not-found) why="there is no unit $word"; return 1 ;;
        LoadState=masked) why="the unit $word is masked"; return 1 ;;
        LoadState=*) why="the unit $word cannot be loaded: ${unit#*=}"; return 1 ;;
        *) why="systemctl does not tell of $word: ${unit%%
*}"; return 1 ;;
        esac
    done
}

is_present() { case $present in *" $1 "*) return 0 ;; esac; return 1; }
is_asked() { case $asked in *" $1 "*) return 0 ;; esac; return 1; }
read_setting() { value=''; { read -r value <"/proc/sys/net/$1"; } 2>/dev/null; } # -> $value

split_address() { # ADDR -> $numbers, each of $width bits and followed by a blank
    numbers='' width=8 separator=. radix='' rest=$1
    case $1 in *:*) width=16 separator=: radix=0x0 ;; esac
    case $1 in *::*)
        while :; do
            case $rest in *:*:*:*:*:*:*:*) break ;; esac
            rest=${rest%%::*}:::${rest#*::}
        done ;;
    esac
    rest=$rest$separator
    while [ -n "$rest" ]; do
        numbers="$numbers$radix${rest%%"$separator"*} " rest=${rest#*"$separator"}
    done
}
covers() { # NETWORK/LENGTH ADDR
    case $1$2 in default* | *:*.*) return 0 ;; esac
    split_address "${1%/*}"
    network=$numbers bits=${1#*/}
    split_address "$2"
    for number in $numbers; do
        [ "$bits" -gt 0 ] || break
        [ $(((number ^ ${network%% *}) >> (bits < width ? width - bits : 0))) -eq 0 ] || return 1
        network=${network#* } bits=$((bits - width))
    done
}
# Prints the networks that replies from DEV can reach, or "default" if that is unknown. All tables count, because
# a rule or a VRF may select any of them.
list_networks() { # FAMILY DEV
    # Packets for an address on lo or a dummy arrive elsewhere. An interface that is down has no routes.
    case $($ip -o link show dev "$2") in *LOOPBACK* | *NOARP*) false ;; *[\<,]UP[,\>]*) ;; *) false ;; esac ||
        { say default; return; }
    read_setting ipv4/conf/all/rp_filter
    filter=$value
    read_setting "ipv4/conf/$2/rp_filter"
    case $1$filter$value in -401 | -410 | -411) is_strict=yes ;; *) is_strict='' ;; esac
    count=0
    { $ip -o "$1" route show table all type unicast || say "default dev $2"; } | while read -r target route; do
        count=$((count + 1))
        [ $count -le 200 ] || { say default; break; } # A router may have a million.
        case " $route " in
        *" via "*" dev $2 "* | *" nhid "*) say default; break ;; # Clients may be behind that gateway.
        *" dev $2 "*) ;;
        *) [ -z "$is_strict" ] || continue ;;
        esac
        case $target in default | */*) say "$target" ;; esac
    done
}
networks4='' networks6='' # Each has the latest interface, and its networks.
has_route_back() { # ADDR DEV
    case $1 in fe[89ab]?:* | *[!0-9a-f.:]*) return 0 ;; *:*) family=-6 ;; *) family=-4 ;; esac
    case $family in -4) listed=$networks4 ;; *) listed=$networks6 ;; esac
    case $listed in "$2 "*) ;; *) listed="$2 $(list_networks $family "$2" 2>/dev/null)" ;; esac
    case $family in -4) networks4=$listed ;; *) networks6=$listed ;; esac
    networks=${listed#* }
    case $networks in *default*) return 0 ;; esac
    for target in $networks; do
        ! covers "$target" "$1" || return 0
    done
    return 1
}
warn_of_route() { # ADDR DEV
    is_present "$1" || ! is_asked commands || return 0
    has_route_back "$1" "$2" ||
        warning="warn replies from $1 have no route through $2: add one permanently, like 'ip route add NETWORK dev $2'"
}

# Prints PORT=ADDR for each listening TCP socket, or only PORT= if it could be bound without the address. Before
# Linux 5.10 that cannot be told.
list_sockets() {
    run_limited 5 ss -HOltn --inet-sockopt | while read -r _ _ _ socket options; do
        host=${socket%:*}
        host=${host#\[}
        host=${host%%[]%]*}
        case $options in *freebind* | *transparent*) host='' ;; *inet-sockopt*) ;; *) host='' ;; esac
        printf '%s ' "${socket##*:}=${host#::ffff:}"
    done
}
sockets=''
note_sockets() { # ADDR -> $port of one of them, and $bound
    [ -n "$sockets" ] || sockets=" $(list_sockets 2>/dev/null </dev/null)"
    port=''
    for socket in $sockets; do
        case $socket in *"=$1") port=${socket%=*} ;; *) continue ;; esac
        [ ${#bound} -lt 190 ] || return 0
        case "$bound " in *" $socket "*) ;; *) bound="$bound $socket" ;; esac
    done
}
# A socket on the holder proves nothing, because servers such as BIND follow the addresses of their machine.
warn_of_binding() { # ADDR, after note_sockets
    ! is_present "$1" || return 0
    case $1 in *:*) version=ipv6 ;; *) version=ipv4 ;; esac
    read_setting $version/ip_nonlocal_bind
    [ "$value" = 0 ] || return 0
    remedy="set the sysctl net.$version.ip_nonlocal_bind = 1 on all members"
    if [ -n "$port" ] && ! is_asked commands; then
        warning="warn a server is bound to $1 port $port, and cannot start again without that address: $remedy"
        return
    fi
    for word in $asked; do
        case $sockets in *" ${word%=*}="*) continue ;; esac
        [ "${word#*=}" != "$1" ] ||
            hint="hint another member binds to $1 port ${word%=*}, which a standby cannot: $remedy"
    done
}
# The shell is too slow for thousands of addresses, and a late answer would make the member unready. After the
# first ones, an address therefore stands for those that differ only in their last number.
sampled=' ' sample_count=0
is_sample() { # ADDR DEV
    [ $sample_count -lt 100 ] || return 1
    case $sampled in *" ${1%[.:]*}@$2 "*) [ $sample_count -lt 50 ] || return 1 ;; esac
    sampled="$sampled${1%[.:]*}@$2 " sample_count=$((sample_count + 1))
}
# The scripts of 0.3.0 and earlier have no revision. A wrapper such as sudo may precede them.
say_outdated() {
    wanted=${asked#* revision:}
    for word in $words; do
        case $word in /*) ;; *ephor*) word=$(command -v -- "$word") ;; *) continue ;; esac
        [ -f "$word" ] && top=$(head -c 2000 "$word" 2>/dev/null | tr -d '\0') || continue
        case $top in *'# Commands for a replicated '[PMR]*', see databases.md'*) ;; *) continue ;; esac
        case $top in *'# Revision '[0-9]*) revision=${top#*# Revision } ;; *) revision=0 ;; esac
        [ "${revision%%[!0-9]*}" -ge "${wanted%% *}" ] || { say "outdated $word"; return; }
    done
}
say_warnings() { # WORDS
    asked=" $1 " warning='' hint='' bound=''
    set -f
    case $asked in *' revision:'*) say_outdated ;; esac
    for name in $names; do
        [ -n "$warning" ] || ! is_asked routes || warn_of_route "${name%%@*}" "${name#*@}"
        is_asked binds || continue
        note_sockets "${name%%@*}"
        [ -n "$warning" ] || warn_of_binding "${name%%@*}"
    done
    set +f
    [ -z "$bound" ] || say "bound$bound"
    [ -z "$warning$hint" ] || say "${warning:-$hint}"
}

reason='' names='' routed='' members='' words='' idle=yes # with nothing to hold or run
while read -r verb a b; do
    case $verb in
    address)
        idle=''
        [ -n "$reason" ] || can_hold "$a" "$b" || reason=$why
        [ "$b" = auto ] || ! is_sample "$a" "$b" || names="$names $a@$b"
        case $a@$b in 127.*) ;; *@lo) routed="$routed $a" ;; esac
        ;;
    command)
        case $a in '' | *[!0-9]*) exit 1 ;; esac
        idle=''
        set --
        while [ $# -lt "$a" ]; do
            IFS= read -r word || exit 1
            set -- "$@" "$word"
        done
        words="$words $*"
        [ -n "$reason" ] || { may_run "$@" && can_run "$@"; } || reason=$why
        ;;
    end)
        [ -n "$reason$idle" ] || can_remember || reason=$why
        # shellcheck disable=SC2086 # its words
        case " $a $b " in *" bgp "*) [ -z "$routed" ] || say_bgp $routed ;; esac
        if [ -n "$reason" ]; then say "unready $reason"; else say_warnings "$a $b"; say ready; fi
        reason='' names='' routed='' members='' words='' idle=yes
        ;;
    *) exit 1 ;;
    esac
done
exit 0
