# Part of the lease loop (lease.sh): deletes guarded addresses as soon as their leases end.
#
# The kernel removes such an address only seconds after its guard has closed. Until then it would answer if the ruleset
# was flushed, and a routing daemon would go on announcing it. A background shell therefore waits for the dates, also
# after the channel has ended.
#
# Each "hold" gets a shell of its own. The file "expiry" names the one that counts, and says how far "repeat" lines
# have moved its dates.
# shellcheck disable=SC2034,SC2086,SC2154 # The parts share their variables.

SLEEP_MAX_CS=200 # A shell whose line was replaced ends within this time.
watched_line=''  # A background shell was started for this line.

# This precedes the extension of the guards, so that no address is deleted while it has a lease. The previous
# shell ends now, and the loop may end with its next answer, so the new shell cannot start any later.
note_expiry_dates() {
    [ -n "$expiring$known$watched_line" ] || return 0
    remember expiry "$$.$parsed_count $moved_cs"
    [ -n "$expiring" ] || { [ -n "$known" ] && is_nat_possible; } || { watched_line=''; return 0; }
    [ "$watched_line" = $parsed_count ] || in_background await_dates
    watched_line=$parsed_count
}

is_newest_line() { # -> $found
    recall expiry
    [ "${found% *}" = "$$.$parsed_count" ]
}

# Fails if another line has replaced this one.
pick_expired() { # -> the lists $expired and $running, and $wait_cs until the next date
    is_newest_line || return 1
    now
    expired='' running='' wait_cs=$SLEEP_MAX_CS
    for item in $expiring; do
        left_cs=$((${item#*/} + ${found#* } - uptime))
        [ $left_cs -gt 0 ] || { expired="$expired $item"; continue; }
        running="$running $item"
        [ $left_cs -ge $wait_cs ] || wait_cs=$left_cs
    done
}

delete_expired() { # with the lock
    is_leader && list_addresses && pick_expired || { expiring=''; return; }
    expiring=$running
    pick in "$expired" "$ours"
    expired=$picked
    [ -z "$expired" ] || delete_addresses "$expired"
    shut_guards "$expired" # A line that arrives at this moment must not confirm them.
    forget_flows "$expired"
}

await_dates() {
    exec 6>&- 7>&- 8<&- # These belong to renew.sh.
    uses_resident=''
    while [ -n "$expiring" ] && is_leader && pick_expired; do
        if [ -n "$expired" ]; then
            locked delete_expired
        else
            sleep $((wait_cs / 100)).$((wait_cs / 10 % 10))$((wait_cs % 10)) || sleep 1
        fi
    done
    watch_nat_rules
}
