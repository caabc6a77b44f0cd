# Part of the lease loop (lease.sh): deletes guarded addresses on "lo" as soon as their leases end.
#
# A routing daemon announces such an address while it exists, and the kernel removes it only seconds after its guard
# has closed. Until then the route would attract traffic that the guard drops. A background shell therefore waits for
# the dates, also after the channel has ended. Safety does not depend on it.
#
# Each "hold" gets a shell of its own. The file "routed" names the one that counts, and says how far "repeat" lines
# have moved its dates.
# shellcheck disable=SC2034,SC2086,SC2154 # The parts share their variables.

watched_line='' # A background shell was started for this line.

# This precedes the extension of the guards, so that no address is deleted while it has a lease.
note_routed_dates() {
    [ -z "$routed$watched_line" ] || remember routed "$$.$parsed_count $moved_cs"
}

# Fails if another line has replaced this one.
pick_expired_routed() { # -> the lists $expired and $running, and $wait_cs until the next date
    recall routed
    [ "${found% *}" = "$$.$parsed_count" ] || return 1
    now
    expired='' running='' wait_cs=$cap
    for item in $routed; do
        left_cs=$((${item#*/} + ${found#* } - uptime))
        [ $left_cs -gt 0 ] || { expired="$expired $item"; continue; }
        running="$running $item"
        [ $left_cs -ge $wait_cs ] || wait_cs=$left_cs
    done
}

delete_expired_routed() { # with the lock
    is_leader && list_addresses && pick_expired_routed || { routed=''; return; }
    routed=$running
    pick in "$expired" "$ours"
    expired=$picked
    [ -z "$expired" ] || delete_addresses "$expired"
    shut_guards "$expired" # A line that arrives at this moment must not confirm them.
}

await_routed_dates() {
    exec 6>&- 7>&- 8<&- # These belong to renew.sh.
    while [ -n "$routed" ] && pick_expired_routed; do
        if [ -n "$expired" ]; then
            locked delete_expired_routed
        else
            sleep $((wait_cs / 100)).$((wait_cs / 10 % 10))$((wait_cs % 10)) || sleep 1
        fi
    done
}

watch_routed() {
    [ -z "$routed" ] || [ "$watched_line" = $parsed_count ] || in_background await_routed_dates
    watched_line=${routed:+$parsed_count}
}
