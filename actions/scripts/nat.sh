# Part of the lease loop (lease.sh): the guard of connections that DNAT passes on, for example to a container.
#
# The kernel goes on translating them when the address is gone. So the sets "known" have each address that the node
# has held, and do not expire. While such an address is neither here nor alive, its translated connections are
# dropped. New ones are translated to the address itself, which exempts them from later rules: the node and its
# containers reach the new holder. An address that another program adds here passes.
#
# These rules would turn connection tracking on, whose table can overflow on a busy server. They are therefore
# installed only where it is in use. actions/node/guard_nat.c has the same rules.
# shellcheck disable=SC2034,SC2086,SC2154 # The parts share their variables.

NAT_WATCH_S=900 # TCP repeats a segment for so long.
known=''        # The list has what the node has held. The file "known" keeps it for later sessions.
nat_state=''    # It is "guarded" or "unsupported" once the rules were tried.

nat_rules() {
    cat <<'EOF'
table inet ephor1 {
    chain nat-request {
        ip daddr @owned4 ip daddr != @alive4 drop
        ip daddr @known4 ip daddr != @alive4 fib daddr type != local drop
        ip6 daddr @owned6 ip6 daddr != @alive6 drop
        ip6 daddr @known6 ip6 daddr != @alive6 fib daddr type != local drop
    }
    chain nat-reply {
        ip saddr @owned4 ip saddr != @alive4 drop
        ip saddr @known4 ip saddr != @alive4 fib saddr type != local drop
        ip6 saddr @owned6 ip6 saddr != @alive6 drop
        ip6 saddr @known6 ip6 saddr != @alive6 fib saddr type != local drop
    }
    chain nat-new {
        ip daddr @known4 ip daddr != @alive4 fib daddr type != local dnat ip to ip daddr
        ip6 daddr @known6 ip6 daddr != @alive6 fib daddr type != local dnat ip6 to ip6 daddr
    }
    chain request-in { type filter hook prerouting priority -190; ct status dnat ct direction original goto nat-request; }
    chain request-out { type filter hook output priority -190; ct status dnat ct direction original goto nat-request; }
    chain reply-in { type filter hook input priority 310; ct status dnat ct direction reply goto nat-reply; }
    chain reply-out { type filter hook postrouting priority 310; ct status dnat ct direction reply goto nat-reply; }
    chain new-in { type nat hook prerouting priority -190; goto nat-new; }
    chain new-out { type nat hook output priority -190; goto nat-new; }
}
EOF
}

is_nat_possible() {
    tracked=''
    { read -r tracked </proc/sys/net/netfilter/nf_conntrack_count; } 2>/dev/null
    [ "${tracked:-0}" != 0 ]
}

# DNAT and IPv6 sockets work without the address, so their guard must not be open while another node may hold it.
works_without_address() { case ${1%@*} in *:*) ;; *) is_nat_possible ;; esac; } # LIST

lacks_nat_rules() { [ -z "$nat_state" ] && [ -n "$known" ] && is_nat_possible; }

note_known() { # LIST -> the new ones in $picked
    names_of "$known"
    pick out "$1" "$names"
    known="$known${picked:+ $picked}"
    [ -z "$picked" ] || remember known "$known;"
}

recall_known() { # A full disk may have cut off the end.
    recall known
    case $found in *";") known=${found%;} ;; esac
}

compose_known() { # LIST [delete] -> $known_commands
    known_commands=''
    group_items "$1" '*'
    for group in $groups; do
        split_group $group
        [ "$tables" != ip6 ] || continue
        element="element inet ephor1 known$version { $keys };"
        known_commands="${known_commands}add $element${2:+delete $element}"
    done
}

# A bare address is never known, and a kept one only while it is away: nothing else would let it pass in a VRF.
guard_nat() { # LIST
    [ -n "$nft" ] || return 0
    if [ -n "$1" ] && note_known "$1" && [ -n "$has_own_rules" ]; then
        compose_known "$picked"
        [ -z "$known_commands" ] || run_nft "$known_commands" || nat_state=''
    fi
    ! lacks_nat_rules || install_rules
}

forget_known() { # LIST -> $known_commands
    names_of "$1"
    pick out "$known" "$names"
    [ -z "$known" ] || remember known "$picked;"
    known=$picked
    compose_known "$1" delete
}

# A UDP flow keeps the translation of its first packet for as long as its client sends.
forget_flows() { # LIST, of addresses that have come or gone
    [ -z "$1" ] || ! is_nat_possible || ! command -v conntrack >/dev/null || in_background delete_flows "$1"
}
delete_flows() { for item in $1; do nice -n 19 conntrack -D -p udp --orig-dst "${item%@*}"; done; }

restore_nat_rules() { is_leader && recall_known && install_rules; } # with the lock

# A former holder may still have connections to clients, which a reloaded firewall would let pass again.
watch_nat_rules() { # in the background shell of expiry.sh
    watched_s=0
    while [ -n "$nft" ] && [ $watched_s -lt $NAT_WATCH_S ] && is_newest_line && is_leader && is_nat_possible; do
        "$nft" list chain inet ephor1 nat-new || [ "$nat_state" = unsupported ] || locked restore_nat_rules
        sleep 1
        watched_s=$((watched_s + 1))
    done
}
