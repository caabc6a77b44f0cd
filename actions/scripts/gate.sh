#!/bin/sh
# The gate: all that a controller's SSH key may do on this node. It is the forced command of that key:
#   restrict,command="/usr/local/lib/ephor/gate" ssh-ed25519 ...
# Nothing that the other side sends is run. Of its command only the last word is looked at: the name
# of one of the programs at the end of this file, with the version of what it will say to them.
# They ask here before they hold an address or run a command; /etc/ephor-gate.conf has what may be:
#   address ADDRESS INTERFACE
#   port NUMBER                 a TCP port that may follow a lease, or answer probes
#   watchdog DEVICE             a watchdog that may reset this node when the lease of a role has ended
#   command WORD...             exactly these words; a last * stands for any further ones, or none
#   check WORD...               likewise, to look at something
#   roll 'SHELL COMMAND'        exactly this, for rolling maintenance; * stands for any
# Quotes of either kind keep blanks in a word, # begins a comment, and nothing else is special.
# "gate check", said on the node, tells whether that file is right. See ephor-gate(8).
PATH=/usr/sbin:/usr/bin:/sbin:/bin; export PATH
gate_conf=/etc/ephor-gate.conf
gate_blank=' 	' # and a tab
gate_nl='
'

# Run by sshd: begin anew under the name of the program, with nothing in the environment that the
# other side may have sent; as root, if sudo lets this user.
if [ $# -eq 0 ]; then
    set -- "${SSH_ORIGINAL_COMMAND##* }"
    case $SSH_ORIGINAL_COMMAND in *' ephor-watch-1 # ephor-lease-1') set -- ephor-watch-1 ;; esac
    case $1 in ephor-*) ;; *) echo "this key is for Ephor, and for nothing else"; exit 1 ;; esac
    # The mark ends what a profile has printed. What a command has no room for comes on standard input.
    case $SSH_ORIGINAL_COMMAND in *' echo ephor-begins;'*) echo ephor-begins ;; esac
    case $SSH_ORIGINAL_COMMAND in *' eval "$p"'*)
        while IFS= read -r gate_rest && [ "$gate_rest" != . ]; do :; done ;;
    esac
    if [ ! -O / ] && sudo -n -l "$0" "$1" >/dev/null 2>&1; then exec sudo -n "$0" "$1"; fi
    exec env -i HOME="$HOME" USER="$USER" LOGNAME="$LOGNAME" "$0" "$1"
fi

# ---- The commands that are allowed -> $gate_lines: for each a ">" and then its words, each behind
# a newline and a blank; a * for further words stands behind a newline alone. No word that is asked
# for can have a newline in it, so that none looks like anything else.

gate_take_word() { # from the front of $gate_rest to the end of $gate_line
    while :; do
        case $gate_rest in
        '' | [$gate_blank]*) return 0 ;;
        [\"\']*)
            gate_quote=${gate_rest%"${gate_rest#?}"} gate_rest=${gate_rest#?}
            case $gate_rest in *"$gate_quote"*) ;; *) return 1 ;; esac
            gate_line=$gate_line${gate_rest%%"$gate_quote"*} gate_rest=${gate_rest#*"$gate_quote"}
            ;;
        *)
            gate_piece=${gate_rest%%[\"\'$gate_blank]*}
            gate_line=$gate_line$gate_piece gate_rest=${gate_rest#"$gate_piece"}
            ;;
        esac
    done
}
# All words of $gate_rest -> $gate_line, or $gate_why not
gate_split() {
    gate_line=''
    while :; do
        gate_rest=${gate_rest#"${gate_rest%%[!$gate_blank]*}"}
        case $gate_rest in
        '' | '#'*) return 0 ;;
        '*' | '*'[$gate_blank]*) gate_line="$gate_line$gate_nl*" gate_rest=${gate_rest#?} ;;
        *)
            gate_line="$gate_line$gate_nl "
            gate_take_word || { gate_why="a quote is not closed"; return 1; }
            ;;
        esac
    done
}
# Does $gate_line say something that can be allowed? If not -> $gate_why
gate_judge() {
    gate_why="write 'address ADDRESS INTERFACE' or 'command|check|roll WORD...'"
    case $gate_line in
    *"$gate_nl*$gate_nl"*) gate_why="a * can only be the last word; or put it in quotes" ;;
    "$gate_nl command$gate_nl"* | "$gate_nl check$gate_nl"* | "$gate_nl roll$gate_nl"*) return 0 ;;
    "$gate_nl port$gate_nl "*[!0-9]*) gate_why="write 'port NUMBER'" ;;
    "$gate_nl port$gate_nl "?*) return 0 ;;
    "$gate_nl watchdog$gate_nl "*"$gate_nl"*) gate_why="write 'watchdog DEVICE'" ;;
    "$gate_nl watchdog$gate_nl "?*) return 0 ;;
    "$gate_nl address$gate_nl "*"$gate_nl "*)
        case ${gate_line#"$gate_nl address$gate_nl "} in
        *[!0-9A-Fa-f.:]*"$gate_nl "* | *"$gate_nl "*[!0-9A-Za-z._-]*) ;;
        *) return 0 ;;
        esac
        ;;
    esac
    return 1
}
# Adds the valid $gate_line to what is allowed. The lease loop wants the addresses as one set; see lists.sh.
gate_add() {
    case $gate_line in
    "$gate_nl address$gate_nl "*)
        gate_line=${gate_line#"$gate_nl address$gate_nl "}
        gate_addresses="$gate_addresses${gate_line%"$gate_nl "*}@${gate_line#*"$gate_nl "} "
        ;;
    *) gate_lines="$gate_lines$gate_line$gate_nl>" ;;
    esac
}
# Reads the file -> $gate_lines (empty: nothing is allowed), $gate_addresses, and what is wrong -> $gate_problem.
# A thousand lines take too long to parse for every lease, so that is done only when the text has changed.
gate_lines='' gate_parsed=''
gate_read() {
    if ! gate_is_safe; then gate_lines='' gate_addresses=' '; return 1; fi
    gate_text=$(cat $gate_conf)
    if [ -z "$gate_lines" ] || [ "$gate_text" != "$gate_parsed" ]; then
        gate_lines=$gate_nl'>' gate_addresses=' ' gate_mistake='' gate_number=0 gate_parsed=$gate_text
        while IFS= read -r gate_rest; do
            gate_number=$((gate_number + 1))
            if gate_split && { [ -z "$gate_line" ] || gate_judge; }; then
                gate_add
            elif [ -z "$gate_mistake" ]; then
                gate_mistake="is wrong in line $gate_number: $gate_why"
            fi
        done <<EOF
$gate_text
EOF
    fi
    gate_problem=$gate_mistake
}
# Is the file root's, and nobody else's to write? If not -> $gate_problem
gate_is_safe() {
    gate_problem="is missing; 'ephorctl config gate NODE' prints one"
    gate_listed=$(ls -ldLn $gate_conf 2>/dev/null) || return 1
    gate_problem="must belong to root, and be writable by nobody else"
    set -- $gate_listed
    case $1 in -????-??-*) [ "$3" = 0 ] && gate_problem='' ;; *) return 1 ;; esac
}

# Is there a line for these words? If not -> $why
gate_allows() {
    gate_line="$gate_nl>"
    for gate_word in "$@"; do
        gate_line="$gate_line$gate_nl $gate_word"
        case $gate_lines in *"$gate_line$gate_nl*$gate_nl>"*) return 0 ;; esac
    done
    case $gate_lines in *"$gate_line$gate_nl>"*) return 0 ;; esac
    gate_explain "$@"
}
# Why are these words not allowed? -> $why; it always fails.
gate_explain() {
    why="this node's $gate_conf $gate_problem"
    [ -n "$gate_lines" ] || return 1
    why="this node's $gate_conf has no line:"
    for gate_word in "$@"; do gate_show "$gate_word"; done
    [ -z "$gate_problem" ] || why="$why; it $gate_problem"
    return 1
}
# Add a word to $why as it has to stand in the file.
gate_show() {
    case $1 in '' | '*' | '#'* | *[\"\'$gate_blank]*) ;; *) why="$why $1"; return ;; esac
    gate_rest=$1 why="$why "
    while :; do
        why="$why'${gate_rest%%\'*}'"
        case $gate_rest in *\'*) ;; *) return ;; esac
        why="$why\"'\"" gate_rest=${gate_rest#*\'}
    done
}

# What the programs ask. Some ask several times a second: for them the file is read once in it.
gate_second=''
gate_read_once() {
    read -r gate_now gate_rest </proc/uptime
    [ "${gate_now%.*}" = "$gate_second" ] || { gate_read; gate_second=${gate_now%.*}; }
}
allowed_address() { # ADDRESS INTERFACE
    gate_read_once
    case $1$2 in *[@$gate_blank]*) ;; *) case $gate_addresses in *" $1@$2 "* | *" $1@auto "*) return 0 ;; esac ;; esac
    gate_explain address "$1" "$2"
}
allowed_command() { # WORD...
    gate_read
    gate_allows command "$@"
}
allowed_roll() { # COMMAND
    gate_read
    gate_allows roll "$1"
}
allowed_check() { # WORD...
    gate_read_once
    gate_allows check "$@"
}

@memory.sh@
@limit.sh@
@agent.sh@

gate_old="this node's gate is older than the controller: renew it, see 'ephorctl config gate --program'"
case $1 in
check)
    gate_read
    echo "$gate_conf ${gate_problem:-is right}"
    [ -z "$gate_problem" ]
    ;;
ephor-lease-1)
    gate_read
    [ -z "$gate_problem" ] || echo "error this node's $gate_conf $gate_problem"
    @lists.sh@
    @leader.sh@
    @addresses.sh@
    @guard.sh@
    @neighbours.sh@
    @links.sh@
    @ports.sh@
    @nat.sh@
    @expiry.sh@
    @hold.sh@
    @renew.sh@
    @lease.sh@
    ;;
ephor-watch-1)
    @watch.sh@
    ;;
ephor-order-1)
    @role.sh@
    @order.sh@
    ;;
ephor-ready-1)
    @bgp.sh@
    @ready.sh@
    ;;
ephor-check-1)
    @host_figures.sh@
    @host.sh@
    @check.sh@
    ;;
ephor-roll-1)
    @roll.sh@
    ;;
ephor-lease-*) echo "error $gate_old" ;;
*) echo "refused $gate_old" ;;
esac
