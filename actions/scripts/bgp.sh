# Does BIRD 2 or FRR announce the addresses on lo? For ready.sh, whose line "bgp WORD" gives the worst answer:
#   absent, stopped   neither of them runs, answers and has peers; with "stopped", one is installed
#   down              no session for the family of an address is established
#   omitted           an address is here, and no session exports it
#   up                sessions are established, and no address is here
#   announced         they export each address that is here
# There is no line if this user cannot ask the daemons.
# shellcheck disable=SC2016,SC2086,SC2154 # Variables are shared with ready.sh, and lists are split on purpose.

# Prints NAME=SOCKET for each daemon. One in a container counts if it shares the node's network. Programs of ordinary
# users do not count, whatever their names are.
list_routers() { # PATTERN
    set +f
    grep -lsxE "$1" /proc/[0-9]*/comm | while read -r file; do
        process=${file%/comm}
        # shellcheck disable=SC3013 # dash, BusyBox and bash have -ef.
        [ $process/net/dev -ef /proc/self/net/dev ] && read -r name <$file || continue
        awk '$1 == "Uid:" && $2 >= 1000 { exit 1 }' $process/status || continue
        root=$process/root
        [ -d $root/ ] || root=''
        case $name in bird) option=-s ;; *) option=--vty_socket ;; esac
        socket=$(tr '\0' '\n' <$process/cmdline | sed -n "/^$option\$/{n;p;q;}")
        case $name:$socket in bird:) socket=/run/bird/bird.ctl ;; bgpd:) socket=/run/frr ;; esac
        case $socket in *[!0-9A-Za-z/._-]*) socket=/ ;; /var/run/*) socket=${socket#/var} ;; esac
        say "$name=$root$socket"
    done
}
ask_router() { # NAME=SOCKET COMMAND -> $said
    case $1 in
    bird=*) set -- birdc -r -s "${1#*=}" "$2" ;;
    *) set -- vtysh --vty_socket "${1#*=}" -d bgpd -c "$2" ;;
    esac
    said=$(run_limited 3 "$@" 2>/dev/null </dev/null)
}
# Prints FAMILY,up|down,SESSION,NAME=SOCKET for each session, or "silent" if the daemon hangs or has no peers.
list_sessions() { # NAME=SOCKET
    case $1 in bird=*) ask_router $1 'show protocols all' ;; *) ask_router $1 'show bgp summary json' ;; esac
    case $? in 0) ;; 124) say silent; return ;; *) return ;; esac
    say "$said" | awk -v "router=$1" '
        function tell(is_up) { print family "," (is_up ? "up" : "down") "," session "," router }
        $2 == "BGP" && router ~ /^bird/ || /"state":/ { has_peers = 1 }
        END { if (!has_peers) print "silent" }
        router ~ /^bird/ {
            if (/^[^ ]/) { session = $2 == "BGP" ? $1 : ""; is_established = / Established/ }
            if ($1 == "Channel") family = $2
            if ($1 == "State:" && session != "") tell(is_established && $2 == "UP")
            next
        }
        /^ *"(ipv[46]|l2[Vv]pn)[A-Za-z]*": *[{]/ { family = /"ipv[46]Unicast"/ ? substr($1, 2, 4) : "other" }
        /^ *"state":/ { tell($0 ~ /"Established"/) }' | sort -u
}
sessions=unread
read_sessions() { # -> $sessions
    routers=$(list_routers 'bird|bgpd' 2>/dev/null)
    sessions=$(for router in $routers; do list_sessions $router; done)
}
is_exported() { # FAMILY PREFIX
    for session in $sessions; do
        case $session in "$1,up,"*) session=${session#*,up,} ;; *) continue ;; esac
        case $session in
        ,*) ask_router "${session#,}" "show bgp $1 unicast $2 json" ;;
        *) ask_router "${session#*,}" "show route $2 export '${session%%,*}'" ;;
        esac
        case $said in *'"advertisedTo"'* | *' unicast ['* | *' blackhole ['* | *' unreachable ['*) return 0 ;; esac
    done
    return 1
}
judge_bgp() { # ADDR... -> $bgp
    bgp=''
    if [ -z "$routers" ]; then
        if has_program birdc || has_program vtysh; then bgp=stopped; else bgp=absent; fi
    fi
    case $sessions in '') return ;; *,*) ;; *) bgp=stopped; return ;; esac
    for address; do
        case $address in *:*) family=ipv6 length=128 ;; *) family=ipv4 length=32 ;; esac
        case $sessions in *"$family,up,"*) bgp=${bgp:-up} ;; *"$family,down,"*) bgp=down; return ;; esac
        case "$names " in *" $address@lo "*) is_present $address || continue ;; *) continue ;; esac
        if is_exported $family $address/$length; then
            bgp=announced
        elif [ -n "$($ip -o addr show dev lo to $address/$length)" ]; then # It may have left meanwhile.
            bgp=omitted
            return
        fi
    done
}
has_waited=''
say_bgp() { # ADDR...
    has_program awk || return 0
    [ "$sessions" != unread ] || read_sessions
    judge_bgp "$@"
    # A daemon needs a moment to restart, or to see a new address.
    case $has_waited$bgp in stopped | down | omitted)
        has_waited=yes
        sleep 1
        read_sessions
        judge_bgp "$@" ;;
    esac
    [ -z "$bgp" ] || say "bgp $bgp"
    # This is no fault for rule 54, because the route would stay here after a move.
    case $sessions in *,up,,bgpd=*)
        [ -n "$(list_routers zebra 2>/dev/null)" ] ||
            say 'warn zebra is not running, so its BGP routes do not follow a move: restart FRR' ;;
    esac
}
