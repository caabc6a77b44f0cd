# Part of the lease loop (lease.sh): renews short leases without starting a program. On a busy node a start can
# take longer than such a lease lasts, and nft needs 20 ms more to exit after a deletion.
#
# After the line "resident", a resident nft carries out the lines that only extend what the previous line left. All
# others go to hold(), with the lock. Leaders send "resident" only when no controller of an earlier version is
# left, whose shell knows only the lock.
# shellcheck disable=SC2034,SC2086,SC2154 # The parts share their variables.

UNSEEN_CS=190          # A guarded address lives for at least 2 s after it was listed.
RESIDENT_BYTES=4000000 # nft keeps a history of its input, so it is replaced after this much.
RESIDENT_MAX=100       # addresses. More take longer than a short lease allows, whichever nft renews them.
resident='' resident_bytes=0 uses_resident='' asked_at=0

# One line is one transaction. nft is silent about success, so the answer to a second line marks the end.
# BusyBox forgets the part of a line that it has read when a job ends, so that answer is one whose last line nft
# writes in one piece. An error is also recognised by the line that underlines it.
resident_run() { # COMMANDS -> $problem
    problem='' resident_bytes=$((resident_bytes + ${#1}))
    printf '%s\ndescribe ct direction\n' "$1" >&7
    while read -r answer <&8; do
        case $answer in
        reply*) [ -z "$problem" ]; return ;;
        *Error*) problem=$answer ;;
        *^*) problem=${problem:-nft has refused it} ;;
        esac
    done
    resident='' problem="nft has ended"
    return 1
}

# Descriptor 6 leads to do_chores, 7 to nft, and 8 comes from nft.
resident_start() {
    pipe=$dir/nft.$$ resident_bytes=0
    exec 6>&- 7>&- 8<&-
    mkfifo "$pipe.in" "$pipe.out" "$pipe.chores" 2>/dev/null || { resident=''; return 1; }
    # Each is first opened for both directions: that does not wait, and the end of a reader is no SIGPIPE.
    exec 6<>"$pipe.chores" 5<"$pipe.chores"
    { exec <&5 >/dev/null 2>&1 5<&- 6>&-; do_chores; } &
    exec 7<>"$pipe.in" 5<"$pipe.in" 4<>"$pipe.out" 8<"$pipe.out"
    { exec <&5 >&4 2>&1 4>&- 5<&- 6>&- 7>&- 8<&-; HOME=/dev/null exec "$nft" -i; } &
    resident=$!
    exec 4>&- 5<&-
    rm -f "$pipe.in" "$pipe.out" "$pipe.chores"
    remember "looked.$controller" ""
    resident_run ""
}

# A file replaces the lock. A shell writes the process ID of its nft there, and then checks that it still leads.
# A shell that has taken the lead waits until no such file names a running process.
await_renewals() {
    set +f; set -- "$dir"/renewing.*; set -f
    now; await_until=$((uptime + 200))
    for file; do
        while recall "${file##*/}"; [ -n "$found" ] && kill -0 "$found" 2>/dev/null; do
            now; [ "$uptime" -lt "$await_until" ] || return 1
            sleep 0.01 2>/dev/null || sleep 1
        done
        [ -z "$found" ] || remember "${file##*/}" "" # The process ID may be used again.
    done
}

# ---------------------------------------------------------------- the second shell

# What needs programs is left to a second shell, because even a fork can take long.
do_chores() {
    while read -r chore arguments; do
        case $chore in
        announce) find_announcers; in_background announce_if_here "$arguments" ;;
        look) locked look_after $arguments ;;
        esac
    done
}

# Does the node have exactly the addresses that the line extends?
has_only_extended() {
    plan_extension
    [ ${#ours} -eq ${#named} ] && [ "$extended" = "$extends" ]
}

# Checks once a second that the addresses are still there and allowed, and then sets their lifetimes. The file
# "looked" has the result. A line that has taken the lock meanwhile cancels the request by clearing that file.
look_after() { # EPOCH ASKED_AT UNTIL MOVED WORD...
    line_epoch=$1 asked_at=$2 base_until=$3 moved_cs=$4; shift 4
    recall "looked.$controller"
    [ "$found" = "asked $asked_at" ] && is_leader || return 0
    words=$* spare_s=0
    parse_words
    apply_gate
    now; listed_at=$uptime
    if [ -n "$is_filtered" ] || ! list_addresses || ! has_only_extended; then
        remember "looked.$controller" changed
        return
    fi
    now
    [ "$uptime" -lt $((latest + moved_cs + LOOK_CS)) ] || return 0
    set_lifetimes "$extends" :
    remember "looked.$controller" "unchanged $listed_at"
}

# ---------------------------------------------------------------- renewing

were_seen_recently() {
    recall "looked.$controller"
    case $found in
    "unchanged "*) lifetimes_at=${found#* } ;;
    changed) listed_for=''; return 1 ;;
    esac
    [ $((uptime - lifetimes_at)) -lt $UNSEEN_CS ] && [ ! -s "$dir/contested" ]
}

can_renew() {
    [ -n "$resident" ] && [ -n "$has_own_rules" ] && [ -n "$is_listed" ] && [ "$opened" = ' ' ] || return 1
    [ -n "$extends" ] && only_extends && [ $named_count -le $RESIDENT_MAX ] && [ "$named" = "$listed_for" ] || return 1
    has_only_extended && check_dates && were_seen_recently && ! lacks_nat_rules
}

renew_unlocked() { # OWNED_GROUPS
    is_leader || return 1
    note_expiry_dates
    if set_guards "$extended_groups" "$1"; then renew_ports; return; fi
    [ $tries -eq 1 ] || shut_guards "$extended" # They would end too late.
    return 1
}

# Fails if the line is left to hold().
renew() {
    can_renew && remember "renewing.$controller" "$resident" || return 1
    due_groups='' spare_s=0 uses_resident=yes is_renewed=yes
    if [ $((uptime - lifetimes_at)) -ge $LOOK_CS ] && [ $((uptime - asked_at)) -ge $LOOK_CS ]; then
        due_groups=$extended_groups
    fi
    renew_unlocked "$due_groups" || is_renewed=''
    uses_resident=''
    remember "renewing.$controller" ""
    [ -n "$is_renewed" ] || return 1
    say_held
    if [ -n "$due_groups" ]; then
        asked_at=$uptime
        remember "looked.$controller" "asked $asked_at"
        say "look $line_epoch $asked_at $base_until $moved_cs $words" >&6
    fi
    run_queues
    [ $resident_bytes -lt $RESIDENT_BYTES ] || resident_start
    return 0
}
