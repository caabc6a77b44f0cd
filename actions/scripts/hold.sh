# Part of the lease loop (lease.sh): carries out a "hold" or "repeat" line, in the order of what clients would lose.
#   1. Extend all guards in one transaction, and then the lifetimes of addresses.
#   2. Delete what the line does not name.
#   3. Acquire one batch of addresses. The leader sends the next line at once, so leases are extended between
#      batches, and every batch is confirmed.
#   4. Open and close the ports that follow leases, and answer.
# In a planned move step 3 comes first. The previous line has just extended all leases and opened the guards, and
# clients are waiting.
# The number of programs that a line starts does not grow with the number of its addresses.
# shellcheck disable=SC2034,SC2086,SC2154 # The parts share their variables.

ACQUIRE_MAX=128  # new addresses for each line
LIFETIMES_MAX=200 # lifetimes of guarded addresses for each line
LOOK_CS=100      # While the lines do not change, the addresses are listed and their lifetimes set at this interval.
BARE_LATE_CS=50  # The leader's margin for bare addresses has room for so much delay.

refuse() { say "refused $seq $1"; }

# Other sessions, also of earlier versions, may have changed everything since this one led.
forget_node_state() {
    listed_for=''     # the set that the line named when the addresses were last listed
    lifetimes_at=0    # when all lifetimes that were due had been set
    nat_state='' known_line='' # see nat.sh
    has_own_rules=''  # This session has installed the rules of the guard.
    opened=' '        # the set whose guards the previous line has opened in advance
    unguarded=' '     # foreign addresses that the guard no longer blocks
    vacant=' '        # see pick_vacant
    has_port_rules='' open_keys='' ports_set_at=0 # see ports.sh
}

# ---------------------------------------------------------------- the words of a line

note_date() { # DATE
    case $dates in *" $1 "*) return 0 ;; esac
    case $1 in 0* | *[!0-9]*) return 1 ;; esac
    dates="$dates$1 "
    [ $1 -le $latest ] || latest=$1
}

# Adds a word to the lists of parse_words, and fails if it is malformed.
parse_word() { # WORD
    sign=${1%%[!?+=~^!-]*}
    item=${1#"$sign"}
    name=${item%/*}
    is_name "$name" || return 1
    case $sign${item#"$name"} in
    [~]/?*) note_date "${item#*/}" || return 1; extends="$extends $item" ;;
    "^/"?* | "?^/"?*) note_date "${item#*/}" || return 1; acquires="$acquires $item" ;;
    =) bare_extends="$bare_extends $name/bare" has_bare=yes ;;
    + | "?+") acquires="$acquires $name/bare" has_bare=yes ;;
    =/keep) ;; # It stays by itself.
    +/keep | "?+/keep") acquires="$acquires $item" ;;
    "!/"?*) note_date "${item#*/}" && opens="$opens $item"; return ;;
    -) leaves="$leaves $name/"; return ;;
    *) return 1 ;;
    esac
    named="$named$name " named_count=$((named_count + 1))
    case $item in 127.*) ;; */[0-9]*) expiring="$expiring $item" ;; esac
    case $sign in "?"*) probes_first="$probes_first$name " ;; esac
}

# Sorts $words into lists by what they ask for. $named is the set that the node is to hold, and $latest the
# latest of the $dates. A "repeat" line uses the same lists, with all dates later by $moved_cs.
parse_words() {
    extends='' bare_extends='' acquires='' opens='' leaves='' probes_first=' '
    named=' ' named_count=0 has_bare='' dates=' ' latest=$base_until is_filtered=''
    expiring='' parsed_count=$((parsed_count + 1))
    for word in $words; do
        parse_word "$word" || say "error malformed address $word"
    done
}

only_extends() { [ -z "$acquires$opens$leaves" ]; }

# What the gate forbids is treated as if the line did not name it, so it is deleted if it is here. The gate's file
# is read once a second for extensions, and again for each acquisition.
allowed_for=''
apply_gate() {
    [ -n "${gate_conf:-}" ] && [ "$named$opens" != ' ' ] || return 0
    [ -z "$acquires$opens" ] || gate_second=''
    gate_read_once
    [ "$gate_addresses|$named|$opens" != "$allowed_for" ] || return 0
    named_items=$([ "$named" = ' ' ] || printf '%s/ ' $named)
    pick out "$named_items$opens" "$gate_addresses"
    [ -n "$picked" ] || { allowed_for="$gate_addresses|$named|$opens"; return 0; }
    for item in $picked; do
        split_item $item
        gate_explain address "$addr" "$dev"
        say "forbidden $seq $name $why"
    done
    pick in "$extends" "$gate_addresses"; extends=$picked
    pick in "$bare_extends" "$gate_addresses"; bare_extends=$picked
    pick in "$acquires" "$gate_addresses"; acquires=$picked
    pick in "$opens" "$gate_addresses"; opens=$picked
    pick in "$named_items" "$gate_addresses"; names_of "$picked"
    named=$names is_filtered=yes
}

check_dates() { # -> $reason
    now
    left_cs=$((latest + moved_cs - uptime)) reason="too late"
    [ -z "$has_bare" ] || [ $((until - uptime)) -ge 100 ] || return 1
    [ "$named$opens" = ' ' ] || [ $left_cs -gt 0 ] || return 1
    reason="dated too far ahead"
    [ $left_cs -le "$cap" ]
}

# Ends the leases of addresses that cannot be held as the line says.
drop() { # LIST
    [ -n "$1" ] || return 0
    slow_cs=0 # An allowance that is longer than the leases would prevent its own next measurement.
    shut_guards "$1"
    delete_addresses "$1"
    nat_state='' # The ruleset may have been flushed.
}

# ---------------------------------------------------------------- 1: extending

# Selects the guarded addresses that are here. With many addresses this takes long, so the result is kept.
extended_for=''
plan_extension() { # -> the list $extended, and its $extended_groups
    [ "$extends|$ours" != "$extended_for" ] || return 0
    pick in "$extends" "$ours"
    group_items "$picked" "$dates"
    extended=$picked extended_groups=$groups extended_for="$extends|$ours"
}

# Linux walks through all IPv6 addresses for each lifetime that is set, so that a thousand take 0.4 s. With more
# addresses than one line can renew, the lifetimes are therefore longer by 3 * $spare_s. They are due when they
# have only $spare_s of that left, which is enough for the lines that renew them all.
plan_lifetimes() {
    spare_s=0
    [ $named_count -le $LIFETIMES_MAX ] || spare_s=$((named_count / LIFETIMES_MAX * cap / 500 + 2))
}

pick_due_lifetimes() { # of $extended -> the list $due
    due=$extended
    if [ $spare_s -gt 0 ]; then
        names=' ' due_s=$((cap / 100 + BEHIND_S + spare_s))
        for item in $lives; do
            [ "${item#*/}" != forever ] && [ "${item#*/}" -gt $due_s ] || names="$names${item%/*} "
        done
        pick in "$extended" "$names"
        split_list $LIFETIMES_MAX "$picked"
        due=$front
        [ -z "$back" ] || return 0
    fi
    lifetimes_at=$uptime
}

# One lease that has ended fails the transaction for all. The others are then extended without it.
extend_survivors() {
    unshare_guards "$extended"
    for _ in 1 2; do
        pick_alive "$extended"
        survivors=$picked
        group_items "$survivors" "$dates"
        [ -n "$survivors" ] && ! set_guards "$groups" '' || break
        survivors=''
    done
    names_of "$survivors"
    pick out "$extended" "$names"
    drop "$picked"
    lifetimes_at=0
}

report_error() { # ITEM REASON; one for each line is enough for the log
    [ "$error_seq" = "$seq" ] || say "error ${1%/*}: $2"
    error_seq=$seq
}

extend_guarded() {
    plan_extension
    [ -n "$extended" ] && [ -n "$nft" ] || return 0
    due=''
    [ -z "$are_lifetimes_due" ] || pick_due_lifetimes
    group_items "$due" "$dates"
    if ! set_guards "$extended_groups" "$groups"; then
        extend_survivors
    elif [ -n "$due" ]; then
        set_lifetimes "$due" report_error
    fi
}

# A lifetime starts when the kernel receives it. If that took too long, it is set again, or the address is deleted.
set_bare_lifetimes() { # LIST ON_FAILURE
    problem="it takes too long"
    for tries in 1 2 3; do
        now
        begun=$uptime
        [ $((until - uptime)) -ge 100 ] || { problem="it is too late"; break; }
        set_lifetimes "$1" $2
        now
        [ $((uptime - begun)) -gt $BARE_LATE_CS ] || return 0
    done
    for item in $1; do report_error $item "$problem"; done
    return 1
}

# Each batch has its own time limit, so that many addresses are not too slow together.
extend_bare() {
    pick out "$bare_extends" "$ours"
    for item in $picked; do ! is_foreign $item || foreign="$foreign $item"; done
    pick in "$bare_extends" "$ours"
    bare_left=$picked
    while [ -n "$bare_left" ]; do
        split_list $LIFETIMES_MAX "$bare_left"
        bare_batch=$front bare_left=$back
        # If the first try was not even begun, the previous lifetimes still hold.
        set_bare_lifetimes "$bare_batch" report_error || [ $tries -eq 1 ] || drop "$bare_batch"
    done
}

# ---------------------------------------------------------------- 2: releasing

# The next holder waits for the answer, so the guards of $released are shut after it if possible.
release_unnamed() {
    pick out "$lives" "$named"
    released=$picked
    [ -z "$released" ] || delete_addresses "$released"
}

# Another program may have deleted an address that is leaving.
shut_before_answer() {
    [ -n "$released$leaves" ] && works_without_address "$released $leaves" || return 0
    names_of "$released"
    pick out "$leaves" "$names"
    gone=$released is_shut=yes
    for item in $picked; do
        case $ours in *" ${item%@*}@"*) ;; *) is_foreign $item || gone="$gone $item" ;; esac
    done
    shut_guards "$gone"
}

# ---------------------------------------------------------------- 3: acquiring

note_unable() { # ITEM REASON
    say "unable $seq ${1%/*} $2"
    failed="$failed $1"
}

note_unguarded() { # LIST, because of $problem
    failed="$failed $1"
    [ -n "$problem" ] || return 0
    if is_link_local $1; then say "unable $seq ${1%/*} $problem"; else say "guardless $problem"; fi
}

pick_not_failed() { # LIST -> $picked
    names_of "$failed"
    pick out "$1" "$names"
}

# Announces those addresses of the list that are new on the node, without waiting for the leader's request.
note_acquired() { # LIST
    pick_not_failed "$1"
    pick out "$picked" "$ours"
    [ -n "$picked" ] || return 0
    names_of "$picked"
    ours=$ours${names# } arrived="$arrived $picked"
    announce_acquired "$picked"
}

# Adds the addresses behind their open guards. One whose lease has ended meanwhile must not be announced.
add_guarded() { # LIST
    [ -n "$1" ] || return 0
    now
    set_lifetimes "$1" note_unable
    now
    for item in $1; do [ ${item#*/} -gt $uptime ] || failed="$failed $item"; done
    note_acquired "$1"
}

# If the previous line has opened all guards, clients need not wait for nft. Until the guards get their own dates,
# the leases are those for which they were opened.
acquire_guarded() { # LIST
    [ -n "$nft" ] || { failed="$failed $1"; return; }
    pick out "$1" "$opened"
    now
    if [ -z "$picked" ] && [ $((opened_until - uptime)) -gt $((2 * LATE_CS)) ]; then
        add_guarded "$1"
        change_guards open_guards "$1" note_unguarded
    else
        change_guards open_guards "$1" note_unguarded
        pick_not_failed "$1"
        add_guarded "$picked"
    fi
}

acquire_bare() { # LIST
    forget_guards "$1"
    if set_bare_lifetimes "$1" note_unable; then note_acquired "$1"; else failed="$failed $1"; fi
}

acquire_kept() { # LIST
    forget_guards "$1"
    set_lifetimes "$1" note_unable
    note_acquired "$1"
}

# Addresses that are here already cannot wait for a later line, because the answer confirms their new grants.
choose_batch() { # -> the list $batch
    pick out "$acquires" "$ours"
    candidates=''
    for item in $picked; do
        if is_foreign $item; then foreign="$foreign $item"; else candidates="$candidates $item"; fi
    done
    pick in "$candidates" "$probes_first"
    pick_vacant "$picked"
    vacant_items=$picked
    pick out "$candidates" "$probes_first"
    split_list $ACQUIRE_MAX "$picked $vacant_items"
    pick in "$acquires" "$ours"
    batch="$picked $front"
}

acquire() {
    [ -n "$acquires" ] && [ -n "$is_listed" ] || { vacant=' '; return; }
    choose_batch
    guarded_batch='' bare_batch='' kept_batch='' failed=''
    now
    for item in $batch; do
        case ${item#*/} in
        bare) bare_batch="$bare_batch $item" ;;
        keep) kept_batch="$kept_batch $item" ;;
        *) if [ ${item#*/} -gt $uptime ]; then guarded_batch="$guarded_batch $item"; else failed="$failed $item"; fi ;;
        esac
    done
    [ -z "$guarded_batch" ] || acquire_guarded "$guarded_batch"
    [ -z "$bare_batch" ] || acquire_bare "$bare_batch"
    [ -z "$kept_batch" ] || acquire_kept "$kept_batch"
    # A grant that fails must not leave an older one, which might never end.
    names_of "$failed"
    pick in "$batch" "$names"
    drop "$picked"
}

# Opens the guards of addresses that are on their way from another node. That is safe because they are not here.
open_in_advance() { # -> $opened $opened_until
    names_of "$known"
    pick in "$opens" "$names"
    ! works_without_address "$picked" || return 0
    pick out "$opens" "$ours"
    split_list $ACQUIRE_MAX "$picked"
    coming='' failed='' opened_until=$latest
    for item in $front; do
        is_foreign $item || coming="$coming $item"
        [ ${item#*/} -ge $opened_until ] || opened_until=${item#*/}
    done
    [ -n "$nft" ] && [ -n "$coming" ] || return 0
    find_announcers
    change_guards open_guards "$coming" note_unguarded
    shut_guards "$failed"
    pick_not_failed "$coming"
    names_of "$picked"
    opened=$names opened_until=$((opened_until - slow_cs))
}

# ---------------------------------------------------------------- 4: answering

# An earlier lease must not block an address that an operator has added by hand. A late line opens no guard, though.
# Clients may still send to the former holder, which can be dead.
report_foreign() {
    now
    blocked='' still_unguarded=' '
    for item in $foreign; do
        case ${item#*/} in bare | keep) ;; *) [ ${item#*/} -gt $uptime ] || continue ;; esac
        case $unguarded in *" ${item%/*} "*) ;; *) blocked="$blocked $item" ;; esac
        still_unguarded="$still_unguarded${item%/*} "
        say "foreign $seq ${item%/*}"
    done
    forget_guards "$blocked"
    if [ -n "$blocked" ]; then
        find_announcers
        split_list $announce_max "$blocked"
        in_background announce "$front"
    fi
    unguarded=$still_unguarded
    for item in $leaves; do ! is_foreign $item || say "foreign $seq ${item%/*}"; done
}

reported=''
say_held() {
    now
    if [ "$verb" = repeat ] && [ "$ours" = "$reported" ]; then
        say "same $seq $uptime $boot $epoch"
    else
        say "held $seq $uptime $boot $epoch$ours"
    fi
    reported=$ours
}

finish_after_answer() {
    pick out "$released" "$opened"
    [ -n "$is_shut" ] || shut_guards "$picked"
    [ "$known_line" = $parsed_count ] || { guard_nat "$extended"; known_line=$parsed_count; }
    kept_items=''
    for item in $released; do case $item in */??????????) kept_items="$kept_items $item" ;; esac; done # See KEPT_S.
    guard_nat "$kept_items"
    [ -z "$nft" ] || [ -z "$has_guarded" ] || [ -n "$has_own_rules" ] || install_rules
    forget_flows "$released$arrived"
    run_queues
}

# ---------------------------------------------------------------- the whole line

# Setting a lifetime creates an address that an operator has deleted, so it always follows a listing.
needs_listing() { # -> $are_lifetimes_due
    are_lifetimes_due=''
    [ $((uptime - lifetimes_at)) -lt $LOOK_CS ] || are_lifetimes_due=yes
    [ -n "$extends" ] || [ -z "$are_lifetimes_due" ] || lifetimes_at=$uptime
    [ -n "$are_lifetimes_due$has_bare" ] || [ -z "$is_listed" ] || [ "$named" != "$listed_for" ] || ! only_extends
}

check_guard() { # -> $has_guarded
    has_guarded=''
    case $extends$acquires in */[0-9]*) has_guarded=yes ;; *) return ;; esac
    [ -n "$nft" ] || probe_guard # It may have been installed since.
    [ -n "$nft" ] || say "guardless $why_not"
}

hold() { # with the lock
    take_lead || { say "outranked $seq $epoch $reason"; return; }
    await_renewals || { refuse "another session holds the lock"; return; }
    [ -z "$resident" ] || remember "looked.$controller" ""
    apply_gate
    check_dates || { refuse "$reason"; return; }
    has_new_listing='' foreign='' released='' arrived='' is_shut=''
    if needs_listing; then
        list_addresses || { refuse "the addresses cannot be listed"; return; }
        has_new_listing=yes listed_for=$named
    fi
    check_guard
    plan_lifetimes
    note_expiry_dates
    [ "$opened" = ' ' ] || acquire
    extend_guarded
    [ -z "$bare_extends" ] || extend_bare
    [ -z "$has_new_listing" ] || release_unnamed
    [ "$opened" != ' ' ] || acquire
    [ -n "$is_listed" ] || { refuse "the addresses cannot be listed"; return; }
    adjust_ports || { refuse "the ports cannot be closed"; return; }
    opened=' '
    shut_before_answer
    [ -z "$opens" ] || open_in_advance
    report_foreign
    report_contested
    say_held
    finish_after_answer
}
