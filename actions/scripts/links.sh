# Part of the lease loop (lease.sh): reports the carriers, MAC addresses and networks of the interfaces.
# shellcheck disable=SC2034,SC2086,SC2154 # The parts share their variables.

LINKS_EVERY_CS=100
NETWORKS_MAX=256
asked_links='' told_links='' links_at=0 link_watcher=''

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

survey_links() { # -> $found
    list_networks
    found=links$("$ip" -o link show 2>/dev/null | describe_links)
}

watch_links() {
    exec 6>&- 7>&- 8<&-
    while sleep 1 && kill -0 $$; do
        survey_links
        remember "links.$controller" "$found" || return
    done
}

# On a busy node the programs of a survey can take longer than a lease lasts, so a holder leaves them to a job that
# lasts as long as the loop. Without that job, as on a full disk, the loop runs them itself.
report_links() {
    [ -n "$asked_links" ] || return 0
    if [ -z "$told_links" ] && [ -n "$link_watcher" ]; then # The question has changed.
        { kill "$link_watcher" && wait "$link_watcher"; } 2>/dev/null
    fi
    if [ -n "$link_watcher" ] && is_running "$link_watcher"; then
        recall "links.$controller"
    else
        link_watcher=''
        now
        [ -z "$told_links" ] || [ $((uptime - links_at)) -ge $LINKS_EVERY_CS ] || return 0
        links_at=$uptime
        survey_links
    fi
    [ -z "$found" ] || [ "$found" = "$told_links" ] || { say "$found"; told_links=$found; }
    if [ -z "$link_watcher" ] && [ $named_count -gt 0 ] && remember "links.$controller" "$told_links"; then
        in_background watch_links
        link_watcher=$!
    fi
}
