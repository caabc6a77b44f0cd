# Functions of the lease loop (lease.sh) that renew short leases without starting a program. On a busy node
# a start can take longer than such a lease lasts, and nft needs 20 ms more to end after a deletion.
# After the line "resident" they handle those that only extend what the line before left; all others take the
# lock. Leaders send it only when no controller of an earlier version is left, whose shell knows only the lock.
# shellcheck disable=SC2034,SC2086,SC2154 # what is not set or used here is set or used there

UNSEEN_CS=190          # the address itself lives for 2 s at least
RESIDENT_BYTES=4000000 # it keeps a history of its input, and is replaced after so much
resident='' resident_bytes=0 uses_resident='' asked_at=0
newline='
'

# Give the resident nft the commands $1 as one line, which is one transaction. It is silent about success:
# the answer to a second line marks the end.
resident_run() {
    transaction='' problem='' old_ifs=$IFS IFS=$newline
    for command in $1; do transaction="$transaction$command;"; done
    IFS=$old_ifs resident_bytes=$((resident_bytes + ${#transaction}))
    printf '%s\ndescribe meta mark\n' "$transaction" >&7
    while read -r answer <&8; do
        case $answer in
        *datatype*) [ -z "$problem" ]; return ;;
        *Error*) problem=$answer ;;
        esac
    done
    resident='' problem="nft has ended"
    return 1
}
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

# Instead of the lock: a shell says that it renews, and then checks that it has the word; one that has taken
# the word waits until no other says so. The process is the one that could still change the guard.
await_renewals() {
    set +f; set -- "$dir"/renewing.*; set -f
    now; await_until=$((uptime + 200))
    for file; do
        while recall "${file##*/}"; [ -n "$found" ] && kill -0 "$found" 2>/dev/null; do
            now; [ "$uptime" -lt "$await_until" ] || return 1
            sleep 0.01 2>/dev/null || sleep 1
        done
        [ -z "$found" ] || remember "${file##*/}" "" # its number may be used again
    done
}
has_word() { # in epoch $e
    look_for_claim
    look_up_word
    [ -z "$claimed" ] && [ "$epoch $who $which" = "$e $controller $session" ]
}

# What needs programs is left to a second shell; even a fork can take long.
do_chores() {
    while read -r chore e asked_at rest; do
        case $chore in
        announce) announce "$e" ;;
        look) locked look_after $rest ;;
        esac
        jobs >/dev/null # which makes the shell forget those that ended
    done
}
# Once a second, with the lock: are the addresses still there
# and allowed? Then their lifetimes are set. A line that took the lock meanwhile has cancelled that.
look_after() { # the words of a line
    recall "looked.$controller"
    [ "$found" = "asked $asked_at" ] && has_word || return 0
    until=0
    now; look_over "$@"
    list_ours && settle
    for word in "$@"; do may_hold "$word" || settled=''; done
    [ -n "$settled" ] || { remember "looked.$controller" changed; return 0; }
    now; kept=''
    for word in "$@"; do kept="$kept ${word#?}"; done
    [ "$uptime" -lt $((latest + LOOK_CS)) ] || return 0
    set_guarded_lives
    remember "looked.$controller" "unchanged $listed_at"
}
were_seen() { # recently, as $settled says?
    recall "looked.$controller"
    case $found in "unchanged "*) listed_at=${found#* } ;; changed) settled=''; return 1 ;; esac
    [ $((uptime - listed_at)) -lt $UNSEEN_CS ] && [ ! -s "$dir/contested" ]
}

# Does the line only extend guarded leases, as the one before did? -> $extended
only_extends() { # the words of a line
    extended=''
    [ $# -gt 0 ] && [ -n "$renewed" ] && [ "$opened" = ' ' ] || return 1
    now
    for word in "$@"; do
        case $word in "~"*) parse_guarded "${word#?}" || return 1 ;; *) return 1 ;; esac
        extended="$extended ${word#?}"
    done
    look_over "$@"
    [ "$known" = "$settled" ] && [ $((latest - uptime)) -le "$cap" ]
}
renew_unlocked() { # $extended
    has_word || return 1
    guard_extend && return 0
    [ "$tries" -gt 1 ] || return 1
    for word in $extended; do parse_guarded "$word" && guard_shut; done # they would end too late
    return 1
}
# Fails if the line is left to hold().
renew() { # EPOCH BOOT UNTIL CAP words...
    e=$1 b=$2 until=$3 cap=$4; shift 4
    [ -n "$resident" ] && [ "$b" = "$boot" ] && only_extends "$@" && were_seen || return 1
    remember "renewing.$controller" "$resident" || return 1
    uses_resident=yes is_renewed=yes
    renew_unlocked || is_renewed=''
    uses_resident=''
    remember "renewing.$controller" ""
    [ -n "$is_renewed" ] || return 1
    now
    say "held $seq $uptime $boot $epoch$ours"
    if [ $((uptime - listed_at)) -ge $LOOK_CS ] && [ $((uptime - asked_at)) -ge $LOOK_CS ]; then
        asked_at=$uptime
        remember "looked.$controller" "asked $asked_at"
        say "look $e $asked_at $*" >&6
    fi
    [ $resident_bytes -lt $RESIDENT_BYTES ] || resident_start
    return 0
}
