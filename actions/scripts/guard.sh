# Part of the lease loop (lease.sh): the guard, which ends leases to the millisecond.
#
# Packets from and to an address in the nft set "owned" pass only while it is also in "alive", from which the kernel
# removes it at its date. The address itself ends a little later, in case the rules were flushed. Elements of
# "owned" expire after the address is certainly gone, so that a node that Ephor no longer uses blocks nothing.
# An IPv6 socket goes on sending from an address that is gone; "known6" prevents that for good (see nat.sh).
#
# The rules apply to all interfaces, because Linux answers on each for any address, and on lo to local clients.
# Forwarded packets pass. The chains "guard-*" act before DNAT, and nat.sh goes on from there. They do not see the
# addresses of a VRF, which "fib" cannot find; "local-*" cover those. The names have a hyphen because some
# versions of nft reserve words such as "in". actions/node/guard_rules.c has the same rules.
# shellcheck disable=SC2034,SC2086,SC2154 # The parts share their variables.
# shellcheck disable=SC2089,SC2090 # The quotes in $keys are meant for nft.

OWNED_S=20 # An element of "owned" outlives its address by this.
LATE_CS=5  # The leader's margin has room for so much delay on the way to the kernel.

guard_rules() {
    cat <<'EOF'
table inet ephor1 {
    set owned4 { type ipv4_addr; flags timeout; }
    set alive4 { type ipv4_addr; flags timeout; }
    set owned6 { type ipv6_addr; flags timeout; }
    set alive6 { type ipv6_addr; flags timeout; }
    set known4 { type ipv4_addr; }
    set known6 { type ipv6_addr; }
    chain guard-in {
        type filter hook prerouting priority -310; policy accept;
        ip daddr @owned4 ip daddr != @alive4 fib daddr type local drop
        ip6 daddr @owned6 ip6 daddr != @alive6 fib daddr type local drop
    }
    chain guard-out {
        type filter hook postrouting priority 310; policy accept;
        ip saddr @owned4 ip saddr != @alive4 fib saddr type local drop
        ip6 saddr @owned6 ip6 saddr != @alive6 fib saddr type local drop
    }
    chain local-in {
        type filter hook input priority -310; policy accept;
        ip daddr @owned4 ip daddr != @alive4 drop
        ip6 daddr @owned6 ip6 daddr != @alive6 drop
    }
    chain local-out {
        type filter hook output priority -310; policy accept;
        ip saddr @owned4 ip saddr != @alive4 drop
        ip6 saddr @owned6 ip6 saddr != @alive6 drop
        ip6 saddr @known6 ip6 saddr != @alive6 fib saddr type != local drop
    }
}
table arp ephor1 {
    set owned4 { type ipv4_addr; flags timeout; }
    set alive4 { type ipv4_addr; flags timeout; }
    chain guard-in {
        type filter hook input priority -310; policy accept;
        arp daddr ip @owned4 arp daddr ip != @alive4 drop
    }
    chain guard-out {
        type filter hook output priority 310; policy accept;
        arp saddr ip @owned4 arp saddr ip != @alive4 drop
    }
}
EOF
}

# These are installed only for link-local addresses, because older versions of nft reject them.
link_rules() {
    cat <<'EOF'
table ip6 ephor1 {
    set owned6 { type iface_index . ipv6_addr; flags timeout; }
    set alive6 { type iface_index . ipv6_addr; flags timeout; }
    chain guard-in {
        type filter hook prerouting priority -310; policy accept;
        iif . ip6 daddr @owned6 iif . ip6 daddr != @alive6 drop
    }
    chain guard-out {
        type filter hook postrouting priority 310; policy accept;
        oif . ip6 saddr @owned6 oif . ip6 saddr != @alive6 drop
    }
}
EOF
}

# ---------------------------------------------------------------- running nft

probe_guard() { # -> $nft, or $why_not
    why_not="nft is not installed"
    for nft in /usr/sbin/nft /sbin/nft /usr/bin/nft ''; do [ ! -x "$nft" ] || break; done
    [ -n "$nft" ] || return
    why_not=$("$nft" -c -f - 2>&1 <<EOF
$(guard_rules)
EOF
    ) && return
    nft='' why_not=${why_not%%"$newline"*}
    [ -n "$why_not" ] || why_not="nft does not work"
}

run_nft() { # COMMANDS, as one transaction -> $problem
    [ -z "$uses_resident" ] || { resident_run "$1"; return; }
    problem=$("$nft" -f - 2>&1 <<EOF
$1
EOF
    ) && return
    problem=${problem%%"$newline"*}
    problem=${problem:-nft has failed}
    return 1
}

# Replaces whatever rules the tables have, and keeps the elements of their sets.
has_link_local=''
install_rules() {
    rules=$(guard_rules)
    compose_known "$known"
    rules="$rules${newline}flush table inet ephor1; flush table arp ephor1$newline$rules$newline$known_commands"
    nat_state=''
    if is_nat_possible; then
        nat_state=guarded
        run_nft "$rules$newline$(nat_rules)" || nat_state=unsupported
    fi
    [ "$nat_state" != unsupported ] || say "error nft cannot guard DNAT: $problem"
    [ "$nat_state" = guarded ] || run_nft "$rules" || return 1
    if [ -n "$has_link_local" ]; then
        rules=$(link_rules)
        run_nft "$rules${newline}flush table ip6 ephor1$newline$rules" || return 1
    fi
    has_own_rules=yes
}

# ---------------------------------------------------------------- composing commands

# A group has the addresses that one command of nft can name: DATE/KIND/ADDRESS,ADDRESS,... The kind is 4 or 6,
# or @DEVICE for a link-local address.
group_items() { # LIST DATES -> $groups; the date "*" stands for any detail
    groups=''
    for date in $2; do
        keys4='' keys6=''
        for item in $1; do
            case $item in
            [Ff][Ee][89ABab]?:*/$date) split_item $item; groups="$groups $date/@$dev/$addr" ;;
            *:*/$date) keys6="$keys6${item%@*}," ;;
            */$date) keys4="$keys4${item%@*}," ;;
            esac
        done
        groups="$groups${keys4:+ $date/4/$keys4}${keys6:+ $date/6/$keys6}"
    done
}

split_group() { # GROUP -> $date $keys, the $tables that guard them, and the IP $version
    date=${1%%/*} keys=${1#*/}
    kind=${keys%%/*} keys=${keys#*/}
    case $kind in
    4) version=4 tables='inet arp' ;;
    6) version=6 tables=inet ;;
    *) version=6 tables=ip6 keys="\"${kind#@}\" . $keys" has_link_local=yes ;;
    esac
}

# nft cannot change a timeout, so the elements are deleted and added again. Deleting one that has expired fails
# the whole transaction: this is why an extension never revives a lease. "create" adds them first.
compose_timeouts() { # SET MILLISECONDS [create], for the group that was split -> appended to $commands
    IFS=,
    if [ ${#keys} -gt 2000 ]; then # A fork costs less than appending to a long text.
        timed=$(printf "%s timeout $2ms," $keys)
    else
        timed=''
        for key in $keys; do timed="$timed$key timeout $2ms,"; done
    fi
    IFS=$blanks
    for table in $tables; do
        element="element $table ephor1 $1$version"
        [ -z "${3:-}" ] || commands="${commands}add $element { $keys };"
        commands="${commands}delete $element { $keys };add $element { $timed };"
    done
}

# ---------------------------------------------------------------- opening and extending

# A timeout starts when the kernel receives it. If that took longer than expected, the lease would end too late,
# and has to be set again with an allowance for the delay.
slow_cs=0
was_in_time() { # since $begun
    now
    took_cs=$((uptime - begun))
    if [ $took_cs -gt $((slow_cs + LATE_CS)) ]; then
        slow_cs=$took_cs
        return 1
    fi
    # The allowance shrinks slowly, because small and large transactions alternate.
    [ $took_cs -ge $slow_cs ] || slow_cs=$((slow_cs - (slow_cs - took_cs + 3) / 4))
    [ $took_cs -gt $LATE_CS ] || [ $named_count -gt $FEW ] || slow_cs=0
}

# Lets GROUPS pass until their dates, and renews "owned" for the OWNED_GROUPS, whose lifetimes are set next.
# After a failure a guard may be open for too long, so the caller has to repeat this or shut it.
set_guards() { # GROUPS OWNED_GROUPS [create [COMMANDS for the first transaction]]
    for tries in 1 2 3; do
        now
        begun=$uptime commands='' problem=''
        [ $tries -gt 1 ] || commands=${4:-}
        for group in $1; do
            split_group $group
            left_cs=$((date + moved_cs - uptime - slow_cs))
            [ $left_cs -gt 0 ] || return 1
            compose_timeouts alive $((left_cs * 10)) ${3:-}
        done
        for group in $2; do
            split_group $group
            choose_guarded_life $date
            compose_timeouts owned $(((life_s - BEHIND_S + OWNED_S) * 1000)) create
        done
        run_nft "$commands" || return 1
        ! was_in_time || return 0
    done
    return 1
}

open_guards() { # LIST -> $problem, which is empty if only time was lacking
    note_known "$1"
    ! lacks_nat_rules || install_rules
    known_commands=''
    [ -z "$has_own_rules" ] || compose_known "$1"
    group_items "$1" "$dates"
    set_guards "$groups" "$groups" create "$known_commands" && return
    [ -n "$problem" ] && install_rules && group_items "$1" "$dates" && set_guards "$groups" "$groups" create
}

# Selects the items that are among the elements, and whose dates are far enough ahead.
pick_extensible() { # LIST ELEMENTS -> $picked
    now
    picked=''
    for item in $1; do
        [ $((${item#*/} + moved_cs - uptime - slow_cs)) -gt 0 ] || continue
        case $2 in *" ${item%@*} "* | *" ${item%/*} "*) picked="$picked $item" ;; esac
    done
}

# Selects the items that can still be extended. nft lists 'ADDRESS timeout ...' or '"DEVICE" . ADDRESS timeout ...'.
pick_alive() { # LIST -> $picked
    alive=' ' previous='' device=''
    for word in $({
        "$nft" list set inet ephor1 alive4
        "$nft" list set inet ephor1 alive6
        [ -z "$has_link_local" ] || "$nft" list set ip6 ephor1 alive6
    } 2>/dev/null); do
        case $word in
        .) device=${previous#\"}; device=@${device%\"} ;;
        timeout) alive="$alive$previous$device " device='' ;;
        esac
        previous=$word
    done
    pick_extensible "$1" "$alive"
}

# ephor-node lets many guards share the timeout of one token; see actions/node/holder_share.c. If it has served the
# previous leader, they get their own timeouts back. Deleting the token fails the transaction if it has expired.
unshare_guards() { # LIST
    shared=' '
    for word in $({ "$nft" list set inet ephor1 shared4 && "$nft" list set inet ephor1 shared6; } 2>/dev/null); do
        shared="$shared${word%,} "
    done
    pick_extensible "$1" "$shared"
    [ -n "$picked" ] || return 0
    group_items "$picked" "$dates"
    set_guards "$groups" '' create "delete element inet ephor1 alive4 { 0.0.0.0 };flush set inet ephor1 shared4;
        delete element arp ephor1 alive4 { 0.0.0.0 };flush set arp ephor1 shared4;
        delete element inet ephor1 alive6 { :: };flush set inet ephor1 shared6;"
}

# ---------------------------------------------------------------- shutting

remove_elements() { # SETS LIST; the elements need not be there
    group_items "$2" '*'
    commands=''
    for group in $groups; do
        split_group $group
        for table in $tables; do
            for set in $1; do
                element="element $table ephor1 $set$version"
                commands="${commands}add $element { $keys };delete $element { $keys };"
            done
        done
    done
    run_nft "$commands"
}
remove_alive() { remove_elements alive "$1"; }
remove_owned() { # The tables of an earlier version lack the sets "known".
    forget_known "$1"
    remove_elements 'owned alive' "$1" || return 1
    run_nft "$known_commands" || :
}

shut_guards() { # LIST
    [ -z "$nft" ] || [ -z "$1" ] || change_guards remove_alive "$1" :
}

forget_guards() { # LIST, of addresses that are to pass without a guard
    [ -z "$nft" ] || [ -z "$1" ] || change_guards remove_owned "$1" :
}

# Calls "CHANGE LIST", and "ON_FAILURE LIST" for the items for which that fails. A link-local address whose device
# is missing fails its transaction, so these get their own, and then one each for a limited time.
SINGLY_CS=10
change_guards() { # CHANGE LIST ON_FAILURE
    global_items='' local_items='' deviceless_items='' single_items=''
    for item in $2; do
        is_link_local $item || { global_items="$global_items $item"; continue; }
        device=${item#*@}
        [ -d "/proc/sys/net/ipv6/conf/${device%/*}" ] || { deviceless_items="$deviceless_items $item"; continue; }
        local_items="$local_items $item"
    done
    [ -z "$global_items" ] || $1 "$global_items" || $3 "$global_items"
    for together in "$local_items" "$deviceless_items"; do
        [ -z "$together" ] || $1 "$together" || single_items="$single_items $together"
    done
    [ -n "$single_items" ] || return 0
    now
    singly_until=$((uptime + SINGLY_CS))
    for local_item in $single_items; do
        problem=''
        [ $uptime -lt $singly_until ] && $1 $local_item || $3 $local_item
        now
    done
}
