# Part of the lease loop (lease.sh): reports the carriers, MAC addresses and networks of the interfaces.
# shellcheck disable=SC2034,SC2086,SC2154 # The parts share their variables.

LINKS_EVERY_CS=100
NETWORKS_MAX=256
asked_links='' told_links='' links_at=0

# Network managers often add the route to an interface's network themselves.
list_networks() { # -> $networks, a list of DEVICE,NETWORK/METRIC
    networks=$({ "$ip" -4 route show scope link; "$ip" -6 route show proto kernel
        "$ip" -6 route show proto ra; } 2>/dev/null | head -n $NETWORKS_MAX | while read -r network via device rest; do
            case " $rest" in *" metric "*) rest=${rest#*metric } ;; *) rest=0 ;; esac
            case $via$network in devfe80:*) ;; dev*/*) printf ' %s' "$device,$network/${rest%% *}" ;; esac
        done)
}

# A container's interface appears as NAME@PEER.
describe_links() { # the output of "ip -o link" on standard input
    while read -r _ device flags details; do
        device=${device%:}; device=${device%@*} word=''
        for network in $networks; do
            [ "${network%,*}" != "$device" ] || word=$word,${network#*,}
        done
        case " $asked_links " in *" $device "*) ;; *) [ -n "$word" ] || continue ;; esac
        case $flags in *LOWER_UP*) state=up ;; *) state=down ;; esac
        case $details in *"link/ether "*) mac=${details#*link/ether } ;; *) mac='' ;; esac
        printf ' %s' "$device,$state,${mac%% *}$word"
    done
}

report_links() {
    [ -n "$asked_links" ] || return 0
    now
    [ -z "$told_links" ] || [ $((uptime - links_at)) -ge $LINKS_EVERY_CS ] || return 0
    links_at=$uptime
    list_networks
    found=links$("$ip" -o link show 2>/dev/null | describe_links)
    [ "$found" = "$told_links" ] || say "$found"
    told_links=$found
}
