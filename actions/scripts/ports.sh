# Part of the lease loop (lease.sh): TCP ports that follow a lease, on all addresses of the node.
#
# A port in the nft set "guarded" passes only while it is also in "open", from which the kernel removes it at the
# date of its lease. Each line fills "open" again before it is answered, so a confirmed release has closed the ports.
# "guarded" does not expire, because a load balancer may keep a connection for days. Clients get a reset and can
# reconnect at once. A probe port has no listener: its connections are passed on to another port.
#
# A lookup may miss an element while it is replaced. That would reset a connection, so the rules look twice.
# actions/node/port_guard.c has the same rules, and guard.sh explains the hooks.
# shellcheck disable=SC2034,SC2086,SC2154 # The parts share their variables.

PORTS_TABLE='inet ephor1-ports'
PORTS_LOOK_CS=200 # A node without open ports checks at this interval that the table is still there.
port_words=''     # These come from the newest "ports" line.
port_items=''     # The list has NAME/PORT,PORT,... for the words that are valid and allowed.

# ---------------------------------------------------------------- the rules

split_port_word() { # WORD -> $name $probe $target $ports $networks; the last two are separated by blanks
    case $1 in */*/*/*/*) ;; *) return 1 ;; esac
    name=${1%%/*} networks=${1#*/*/*/*/}
    IFS=/; set -- $1; probe=$2 target=$3
    IFS=,; set -- $4; IFS=$blanks; ports=$*
    IFS=,; set -- $networks; IFS=$blanks; networks=$*
    is_name "$name" && are_numbers "$probe" "$target" $ports || return 1
    for network; do # nft would ask the resolver about anything that looks like a name.
        case $network in *[!0-9a-f.:/]*) return 1 ;; *:*/*) ;; *[a-f]*) return 1 ;; *.*.*.*/*) ;; *) return 1 ;; esac
    done
    [ $probe != 0 ] || probe='' target=''
    [ -n "$probe$ports" ]
}

are_ports_allowed() { # PORT... -> $why
    [ -n "${gate_conf:-}" ] || return 0
    for port; do gate_allows port $port || return 1; done
}

add_port_rules() { # of the word that was split
    keys=''
    for port in $probe $ports; do keys="$keys$port,"; done
    port_items="$port_items $name/$keys" guarded_keys=$guarded_keys$keys
    [ -z "$probe" ] || probe_rules="${probe_rules}tcp dport $probe fib daddr type local dnat to :$target;"
    for port in $ports; do
        for network in $networks; do
            case $network in *:*) header=ip6 ;; *) header=ip ;; esac
            exempt_in="${exempt_in}tcp dport $port $header saddr $network accept;"
            exempt_out="${exempt_out}tcp sport $port $header daddr $network accept;"
        done
    done
}

compose_port_rules() { # -> $port_items $port_rules
    port_items='' guarded_keys='' probe_rules='' exempt_in='' exempt_out=''
    [ -z "${gate_conf:-}" ] || gate_read
    for word in $port_words; do
        split_port_word "$word" || { say "error malformed ports"; continue; }
        if are_ports_allowed $probe $target $ports; then add_port_rules; else say "ports $name $why"; fi
    done
    closed_in='tcp dport @guarded tcp dport != @open tcp dport != @open'
    closed_out='tcp sport @guarded tcp sport != @open tcp sport != @open'
    [ -z "$probe_rules" ] || probe_rules="chain probe-in { type nat hook prerouting priority -110; $probe_rules }"
    port_rules="table $PORTS_TABLE {
        set guarded { type inet_service; }
        set open { type inet_service; flags timeout; }
    }
    flush table $PORTS_TABLE; flush set $PORTS_TABLE guarded
    table $PORTS_TABLE {
        chain closed-in { iif lo accept; $exempt_in meta l4proto tcp reject with tcp reset; }
        chain closed-out { oif lo accept; $exempt_out tcp flags & rst == 0 drop; }
        chain guard-in { type filter hook prerouting priority -311; $closed_in fib daddr type local goto closed-in; }
        chain guard-out { type filter hook postrouting priority 311; $closed_out fib saddr type local goto closed-out; }
        chain local-in { type filter hook input priority -311; $closed_in goto closed-in; }
        chain local-out { type filter hook output priority 311; $closed_out goto closed-out; }
        $probe_rules
    }
    "
    [ -z "$guarded_keys" ] || port_rules="${port_rules}add element $PORTS_TABLE guarded { $guarded_keys };"
}

# The file "ports" exists while the table may, so that nodes without ports start no program for them.
remove_port_rules() {
    [ ! -e "$dir/ports" ] || { run_nft "add table $PORTS_TABLE; delete table $PORTS_TABLE" && rm -f "$dir/ports"; }
    port_items='' open_keys='' has_port_rules=yes
}

# ---------------------------------------------------------------- opening and closing

compose_open_ports() { # -> $keys $timed, of the guarded leases that the node holds
    keys='' timed=''
    names_of "$port_items"
    pick in "$extends $acquires" "$names"
    pick in "$picked" "$ours"
    for item in $picked; do
        case ${item#*/} in bare | keep) continue ;; esac
        left_cs=$((${item#*/} + moved_cs - uptime - slow_cs))
        [ $left_cs -gt 0 ] || continue
        for port_item in $port_items; do [ ${port_item%/*} != ${item%/*} ] || break; done
        IFS=,
        for port in ${port_item#*/}; do keys="$keys$port," timed="$timed$port timeout ${left_cs}0ms,"; done
        IFS=$blanks
    done
}

# Deleting a port that has expired fails the transaction, so one that was delayed opens nothing again.
set_open_ports() { # [RULES]
    now
    begun=$uptime
    compose_open_ports
    [ -n "${1:-}$keys$open_keys" ] || [ $((uptime - ports_set_at)) -ge $PORTS_LOOK_CS ] || return 0
    commands="${1:-}flush set $PORTS_TABLE open;"
    [ -z "$open_keys" ] || commands="delete element $PORTS_TABLE open { $open_keys };$commands"
    [ -z "$keys" ] || commands="${commands}add element $PORTS_TABLE open { $timed };"
    open_keys='' ports_set_at=0
    run_nft "$commands" || { has_port_rules=''; return 1; }
    open_keys=$keys ports_set_at=$begun
    [ -z "$keys" ] || was_in_time
}

report_ports() { # [WHY]
    for item in $port_items; do say "ports ${item%/*}${1:+ $1}"; done
}

# The resident nft of renew.sh takes single lines, so it leaves the rules to hold().
renew_ports() { [ -n "$has_port_rules" ] && { [ -z "$port_items" ] || set_open_ports; }; }

# Fails if a port may be open for longer than its lease.
adjust_ports() {
    were_open=$open_keys
    ! renew_ports || return 0
    [ -n "$port_words" ] || { remove_port_rules; return; }
    compose_port_rules
    problem=$why_not
    remember ports ""
    for _ in ${nft:+1 2 3}; do
        set_open_ports "$port_rules" || continue
        has_port_rules=yes
        report_ports
        return 0
    done
    report_ports "nft cannot guard ports: ${problem:-it takes too long}"
    # The leader repeats its line "ports" after a while.
    were_open=$were_open$open_keys has_port_rules=yes port_items='' open_keys=''
    run_nft "flush set $PORTS_TABLE open" || [ -z "$were_open" ]
}
