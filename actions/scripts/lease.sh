# The lease loop. Sent to a node over one long-lived channel, behind the functions of memory.sh,
# neighbours.sh and renew.sh; needs a POSIX shell, ip and /proc.
# Protocol (one line each way):
#   any:    cluster ID NAME                                first: which cluster this controller is of
#   any:    serve CONTROLLER SESSION                       once, at the start: whose shell this is
#   node:   ready UPTIME BOOT EPOCH nft|- WHY-NOT...       can it guard addresses?
#   any:    clock                                          are you there, and how late is it?
#   node:   clock UPTIME BOOT EPOCH
#   leader: hold SEQ EPOCH BOOT UNTIL CAP WORD ...         the complete set to hold now
#             +ADDR@DEV  =ADDR@DEV                         bare: the address has a lifetime
#             +ADDR@DEV/keep  =ADDR@DEV/keep               kept: until a line comes without it
#             ^ADDR@DEV/UNTIL  ~ADDR@DEV/UNTIL             guarded: by nft, each with its own date
#             ?+ADDR@DEV ...                               once nobody else on its link answers for it
#             and !ADDR@DEV/UNTIL                          not yet: its guard is opened for what may come
#                 -ADDR@DEV                                not any more, whoever put it there
#   node:   held SEQ UPTIME BOOT EPOCH ADDR@DEV ...        what is held after that
#           guardless WHY...                               it cannot guard addresses any more
#           frozen WHY...  thawed                          before any answer, when that has changed:
#                                                          there is a file "freeze" in its folder
#           claimed WHY...  claimed                        likewise: it belongs to another cluster, or
#                                                          not any more
#           refused SEQ REASON...                          nothing was changed
#           outranked SEQ EPOCH REASON...                  likewise: others have the word
#           foreign SEQ ADDR@DEV                           before held: there, but not ours, so that it
#                                                          is neither taken nor taken away
#           forbidden SEQ ADDR@DEV WHY...                  before held: the gate does not allow it
#           unable SEQ ADDR@DEV WHY...                     likewise: this node cannot have it
#           taken ADDR@DEV MAC                             likewise: who answers for it
#           contested ADDR@DEV MAC                         likewise: it is held here, and there, too
#   leader: announce ADDR@DEV
#           resident                                       short leases will come: see renew.sh
#   node:   error TEXT                                     something else went wrong
# Every controller may keep its shell open; which one has the word is decided with each hold line. A
# new epoch takes it from whoever had it. Within an epoch it belongs to the controller that came
# first, and there to its latest SESSION: a number that rises for as long as that epoch lasts.
# The first cluster that leads here owns the node, until an operator names another one in the file
# "handover". Who does not say its cluster is of an earlier version, and obeyed by its epoch alone.
# UPTIME, UNTIL, CAP are centiseconds of this node's /proc/uptime. "+" and "^" acquire: they may
# create the address, and it is as they say afterwards or gone. "=" and "~" extend: they never create.
# Values are checked by patterns and never evaluated.
# End of input: exit; addresses stay and end by their own lifetime.
PATH=/usr/sbin:/usr/bin:/sbin:/bin; export PATH
LC_ALL=C; export LC_ALL
umask 077
# Where ephor-node is installed and runs, it replaces this loop. It needs root.
for program in /usr/libexec/ephor/ephor-node /usr/local/lib/ephor/ephor-node; do
    if [ -O / ] && [ -x $program ] && $program --version >/dev/null 2>&1; then
        exec $program ${gate_conf:+--gate} ephor-lease
    fi
done
dir=/run/ephor
label=ephor
boot= ; read -r boot </proc/sys/kernel/random/boot_id

now() { # -> $uptime, centiseconds
    read -r uptime rest </proc/uptime
    uptime=${uptime%.*}${uptime#*.}
}
say() { printf '%s\n' "$*"; }

# Does another cluster own this node? -> $claimed, told when that has changed. Was it handed over to this
# one, so that nothing counts that is remembered of the other? -> $heir
cluster='' cluster_name='' claimed=''
look_for_claim() {
    was=$claimed claimed='' heir=''
    recall cluster
    if [ -n "$cluster" ] && [ -n "$found" ] && [ "${found%% *}" != "$cluster" ]; then
        claimed="it belongs to cluster ${found#* }; hand it over there: echo $cluster >$dir/handover"
        recall handover
        [ -r "$dir/handover" ] || [ ! -e "$dir/handover" ] || claimed="cannot read $dir/handover as $(id -un)"
        [ "$found" != "$cluster" ] || claimed='' heir=yes
    fi
    [ "$claimed" = "$was" ] || say "claimed $claimed"
}
own_node() { # all that is of another cluster has been forgotten before its name is
    [ -z "$heir" ] || { set +f; rm -f "$dir"/order.*; set -f; }
    remember epoch "$1" && remember word "$1 $controller $session" || return 1
    [ -z "$cluster" ] || remember cluster "$cluster $cluster_name" || [ -z "$heir" ] || return 1
    [ -z "$heir" ] || rm -f "$dir/handover"
    heir=''
}

# The highest epoch seen -> $epoch, and who has the word in it -> $who $which.
look_up_word() {
    recall epoch; seen=${found:-0}
    recall word; set -- $found
    epoch=${1:-0} who=${2:-} which=${3:-0}
    case $epoch$which in ''|*[!0-9]*) epoch=0 which=0 who="" ;; esac
    case $seen in ''|*[!0-9]*) seen=0 ;; esac
    [ "$seen" -le "$epoch" ] || { epoch=$seen which=0; who=""; }
    [ -z "$heir" ] || { epoch=0 which=0; who=""; }
}
# Has this session the word in epoch $1, or does it take it now? If not -> $reason.
take_word() {
    look_for_claim
    look_up_word
    if [ -n "$claimed" ]; then
        reason=$claimed
    elif [ "$1" -lt "$epoch" ]; then
        reason="epoch $1 is old, $epoch was seen (after a new installation, run there: cd $dir && rm -f epoch word order.*)"
    elif [ "$1" -gt "$epoch" ] || [ -z "$who" ]; then
        reason=
    elif [ "$who" != "$controller" ]; then
        reason="$who leads in epoch $1"
    elif [ "$session" -lt "$which" ]; then
        reason="a later session of $who was opened"
    elif [ "$session" -eq "$which" ]; then
        return 0
    else
        reason=
    fi
    [ -z "$reason" ] || return 1
    reason="cannot write $dir: is the disk full, or read-only?"
    own_node "$1" || return 1
    epoch=$1 settled='' renewed='' # others may have been at work, of an earlier version, too
}
# Is there a file that says "hands off"? Told once.
frozen=
look_for_freeze() {
    was=$frozen frozen=''
    if [ -e $dir/freeze ]; then
        read -r frozen 2>/dev/null <$dir/freeze
        [ -n "$frozen" ] || frozen="it gives no reason"
    elif [ -n "$was" ]; then # An error is no order to resume.
        case $(ls -dL $dir/freeze 2>&1) in
        *"No such file"*) ;;
        *) frozen="cannot access $dir to find out whether it is still there" ;;
        esac
    fi
    [ "$frozen" = "$was" ] || if [ -n "$frozen" ]; then say "frozen $frozen"; else say thawed; fi
}
locked() { # run "$@" while no other shell of ours changes anything
    if command -v flock >/dev/null 2>&1; then
        exec 9>>$dir/lock && lock_within 2 || { say "refused $seq another session holds the lock"; return; }
        "$@"
        exec 9>&-
    else
        tries=0
        until mkdir $dir/lock.d 2>/dev/null; do
            tries=$((tries + 1))
            if [ $tries -gt 20 ]; then # does it still work, or was it killed?
                owner=; read -r owner 2>/dev/null <$dir/lock.d/owner
                if [ -n "$owner" ] && kill -0 "$owner" 2>/dev/null; then
                    say "refused $seq another session holds the lock"; return
                fi
                rm -rf $dir/lock.d; tries=0
            fi
            sleep 0.1 2>/dev/null || sleep 1
        done
        echo $$ >$dir/lock.d/owner
        "$@"
        rm -rf $dir/lock.d
    fi
}

command -v allowed_address >/dev/null || allowed_address() { why=''; } # the gate has a list; -> $why not
may_hold() { # a word of a line
    case $1 in -*) return 0 ;; esac
    w=${1#"?"}; w=${w#?}; w=${w%/*}
    allowed_address "${w%@*}" "${w#*@}" || { say "forbidden $seq $w $why"; return 1; }
}
# Is the word ADDR@DEV well-formed? -> $addr $dev $plen $fam, and $link: $dev if the address is one of its
# link alone, so that others may have the same
parse() {
    addr=${1%@*}; dev=${1#*@}
    case $addr in ''|*[!0-9a-fA-F.:]*) return 1 ;; esac
    case $dev in ''|*[!0-9A-Za-z._-]*) return 1 ;; esac
    case $addr in *:*) plen=128 fam=-6 ;; *) plen=32 fam=-4 ;; esac
    case $addr in [Ff][Ee][89ABab]?:*) link=$dev ;; *) link='' ;; esac
    return 0
}
# The label of our addresses on $dev: at most 15 bytes.
label_of() {
    mark=$dev:$label
    [ ${#mark} -le 15 ] || mark=$dev:eph
    [ ${#mark} -le 15 ] || mark=$dev:e
    [ ${#mark} -le 15 ] || mark=$dev: # and for longer names there is no label
}
# Does this line of `ip -o addr show` show an address with our mark? IPv4: the label. IPv6 has no
# labels: a /128 with a lifetime and without duplicate address detection.
is_marked() { # "N: DEV FAMILY ADDR/LEN REST..."
    case $1 in
    *" inet "*) case $1 in *" $dev:ephor"*|*" $dev:eph\\ "*|*" $dev:e\\ "*|*" $dev:\\ "*) return 0 ;; esac ;;
    *"/128 "*" nodad "*) case $1 in *"valid_lft forever"*) ;; *) return 0 ;; esac ;;
    esac
    return 1
}
# What is at $addr on any interface: none, ours (on $dev, with our mark), foreign. -> $there; fails if it
# cannot be told, and then says none
look() { # with "again" also where nothing was listed
    there=none
    [ -n "$1" ] || case $listed in *" $addr"[/\ ]*) ;; *) return 0 ;; esac
    found=$("$ip" $fam -o addr show ${link:+dev "$link"} to "$addr/$plen" 2>/dev/null) || return 1
    [ -n "$found" ] || return 0
    there=foreign
    case $found in *" $dev "*) is_marked "$found" && there=ours ;; esac
}
# All of ours -> $ours: " ADDR@DEV ADDR@DEV ". Fails when they cannot be listed: "none" would be
# taken for a release.
list_ours() {
    listed=$("$ip" -o addr show 2>&1) || { settled=''; return 1; }
    pick_ours
}
pick_ours() {
    ours=' ' settled='' listed_at=$uptime
    while IFS= read -r found; do
        dev=${found#*: }; dev=${dev%% *}; dev=${dev%@*}
        is_marked "$found" || continue
        addr=${found#*inet* }; addr=${addr%%/*}
        ours="$ours$addr@$dev "
    done <<EOF
$listed
EOF
}

drop() { # ADDR@DEV, because of $problem
    changed=yes
    parse "$1" || return
    cause=${problem:-}
    [ -z "$nft" ] || guard_shut # without a guard, nft has a problem of its own
    problem=$cause
    ip $fam addr del "$addr/$plen" dev "$dev" 2>/dev/null
}
# All of ours that the line does not name -> $gone. Somebody waits for them: they are deleted and what
# is left is listed in one go, and the guard is shut when that has been said.
let_go() {
    gone='' commands=''
    for w in $ours; do
        case $named in *" $w "*) continue ;; esac
        gone="$gone $w"
        parse "$w"
        commands="${commands}addr del $addr/$plen dev $dev
"
    done
    [ -n "$gone" ] || return 0
    if listed=$("$ip" -o -batch - 2>/dev/null <<EOF
${commands}addr show
EOF
    ); then pick_ours; return; fi
    for w in $gone; do drop "$w"; done # one of them has ended by itself
    list_ours
}
KEPT_S=4000000000 # nobody lives to see the end; without any, IPv6 would have no mark
# What tells ip that $addr is to be on $dev for $left seconds, with "add" only if it is not there -> $life.
# The node's own connections must not begin at it, or they would break when it leaves: IPv4 chooses none of
# the scope "host", for which nobody gets an answer where arp_ignore is 3, and IPv6 (RFC 6724, rule 3) none
# that is not preferred.
life_of() {
    scope=host
    for at in all "$dev"; do # the status of read tells nothing: dash never meets the end of such a line
        ignored=''; { read -r ignored </proc/sys/net/ipv4/conf/$at/arp_ignore; } 2>/dev/null
        [ "$ignored" != 3 ] || scope=global
    done
    label_of
    life="addr ${1:-replace} $addr/$plen dev $dev valid_lft $left preferred_lft"
    if [ $fam = -4 ]; then life="$life $left scope $scope label $mark"; else life="$life 0 nodad"; fi
}
set_life() { # likewise; -> $problem
    life_of "$@"
    problem=$("$ip" $life 2>&1)
}

# ---- The guard: packets from and to an address in `owned` pass only while it is in `alive`, and the
# kernel takes it out of there to the millisecond. The address itself ends a little later, should
# somebody flush the rules. Elements of `owned` end, too, after the address has certainly gone: what is
# left behind blocks nothing for long, and at no time what is only forwarded. On all interfaces: Linux
# answers on each for any address, and on lo clients of this node. "guard-*" also see what is passed on to a
# container (DNAT), and nothing of a VRF, whose addresses "fib" does not find: for those there are "local-*".
# The names have a "-" since words such as "in" are reserved in some versions of nft.
BEHIND_S=2 OWNED_MS=20000 LATE_CS=5
slow=0 # how long telling the kernel takes here, in centiseconds, when that is not next to nothing
guard_rules() {
    cat <<'EOF'
table inet ephor1 {
    set owned4 { type ipv4_addr; flags timeout; }
    set alive4 { type ipv4_addr; flags timeout; }
    set owned6 { type ipv6_addr; flags timeout; }
    set alive6 { type ipv6_addr; flags timeout; }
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
# Of link-local addresses, each with its interface: only where there are some, for older versions of nft.
has_link=''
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
# Can addresses be guarded here? -> $nft, or $why_not
probe_guard() {
    nft="" why_not="nft is not installed"
    for p in /usr/sbin/nft /sbin/nft /usr/bin/nft; do [ -n "$nft" ] || [ ! -x $p ] || nft=$p; done
    [ -n "$nft" ] || return
    why_not=$("$nft" -c -f - 2>&1 <<EOF
$(guard_rules)
EOF
    ) && return
    nft="" why_not=${why_not%%
*}
    [ -n "$why_not" ] || why_not="nft does not work"
}
# Run nft with the commands $1, all or none. -> $problem
nft_run() {
    [ -z "$uses_resident" ] || { resident_run "$1"; return; }
    problem=$("$nft" -f - 2>&1 <<EOF
$1
EOF
    ) || { problem=${problem%%
*}; return 1; }
}
guard_ready() { # the tables, with these rules alone, whatever there was; what is in the sets stays
    nft_run "$(guard_rules)
flush table inet ephor1
flush table arp ephor1
$(guard_rules)" || return 1
    [ -z "$has_link" ] || nft_run "$(link_rules)
flush table ip6 ephor1
$(link_rules)"
}
# The tables that know $addr, its kind, and what it is there -> $tables $v $key
guard_of() {
    v=${fam#-} tables=inet key=$addr
    [ "$v" = 6 ] || tables="inet arp"
    [ -z "$link" ] || { tables=ip6 key="\"$link\" . $addr" has_link=yes; }
}
# Commands that keep $addr in the guard until $date -> $commands. Fails when that is past. The time
# counts from when the kernel is told, so that what that takes is left out.
guard_commands() { # "" to extend what is alive, or "new"
    left_ms=$(((date - uptime - slow) * 10)) commands=''
    [ $left_ms -gt 0 ] || return 1
    guard_of
    for t in $tables; do
        begin=''; [ -z "$1" ] || begin="add element $t ephor1 alive$v { $key }"
        commands="${commands}add element $t ephor1 owned$v { $key }
delete element $t ephor1 owned$v { $key }
add element $t ephor1 owned$v { $key timeout $((left_ms + OWNED_MS))ms }
$begin
delete element $t ephor1 alive$v { $key }
add element $t ephor1 alive$v { $key timeout ${left_ms}ms }
"
    done
}
# Was the kernel told in the time that was reckoned with? If not, the end is later than it should be:
# with what it takes now, it has to be told again.
in_time() { # it began at $begun
    now
    took=$((uptime - begun))
    if [ $took -le $((slow + LATE_CS)) ]; then
        [ $took -gt $LATE_CS ] || slow=0
        return 0
    fi
    slow=$took
    return 1
}
guard_delete() { # $addr from these sets; it need not be there
    guard_of
    commands=''
    for t in $tables; do
        for set in "$@"; do
            commands="${commands}add element $t ephor1 $set$v { $key }
delete element $t ephor1 $set$v { $key }
"
        done
    done
    nft_run "$commands"
}
guard_shut() { # $addr
    guard_delete alive
}
guard_forget() { # $addr is to be held without the guard
    guard_delete owned alive
}
# ^ADDR@DEV/UNTIL -> $addr $dev $date
parse_guarded() {
    parse "${1%/*}" || return 1
    date=${1##*/}
    case $date in ''|*[!0-9]*) return 1 ;; esac
}
# Keep the addresses $extended, which are here, for all their dates in one go. What was meant to end
# at a date must not end later because this took its time: then it is done again. One whose time was
# over makes it fail as a whole; then each gets its own turn, and those that fail go.
guard_extend() {
    tries=0
    while [ $tries -lt 3 ]; do
        tries=$((tries + 1))
        now; begun=$uptime all=''
        for word in $extended; do
            parse_guarded "$word" && guard_commands "" || return 1
            all=$all$commands
        done
        nft_run "$all" || return 1
        ! in_time || return 0
    done
    return 1
}
extend_guarded() {
    [ -n "$extended" ] || return
    kept=$extended
    if ! guard_extend; then
        several=$extended kept=''
        for extended in $several; do
            if guard_extend; then kept="$kept $extended"; else drop "${extended%/*}"; fi
        done
    fi
    [ $listed_at -ge $began ] || return 0 # to set its life would bring back one that is gone
    set_guarded_lives
}
set_guarded_lives() { # of the words of $kept
    commands=''
    for word in $kept; do
        parse_guarded "$word"
        left=$(((date - uptime + 99) / 100 + BEHIND_S))
        life_of
        commands="$commands$life
"
    done
    problem=$("$ip" -force -batch - 2>&1 <<EOF
$commands
EOF
    ) || say "error ${problem%%
*}"
}
acquire_guarded() { # $addr $dev $date, with "open" all but the address; fails when it cannot be as it should
    tries=0
    while [ $tries -lt 3 ]; do
        tries=$((tries + 1))
        now; begun=$uptime
        guard_commands new || return 1
        if ! nft_run "$commands" && ! { guard_ready && nft_run "$commands"; }; then
            if [ -z "$link" ]; then say "guardless $problem"; else say "unable $seq $addr@$dev $problem"; fi
            return 1
        fi
        left=$(((date - uptime + 99) / 100 + BEHIND_S))
        [ -n "$1" ] || set_life || { say "unable $seq $addr@$dev $problem"; return 1; }
        ! in_time || return 0
    done
    return 1
}
# An address that is on its way from another node: all is done here that can be before it comes, so that
# clients wait for less. Nobody answers for an address that is not there, whatever the guard lets through.
open_guard() { # the words of $opens -> $opened, until the next line
    for w in $opens; do
        if [ -z "$nft" ] || ! parse_guarded "$w" || [ $((date - uptime)) -gt "$cap" ]; then continue; fi
        case $listed in *" $addr"[/\ ]*) continue ;; esac
        [ -n "$arping" ] || find_arping
        if acquire_guarded open; then opened="$opened$w "; else guard_shut; fi
    done
}
# Was the guard opened for ADDR@DEV, and for some time yet?
is_open() {
    case $opened in *" $1/"*) ;; *) return 1 ;; esac
    w_date=${opened#*" $1/"}; w_date=${w_date%% *}
    [ $((w_date - uptime)) -gt $((2 * LATE_CS)) ]
}
# Its lease is what the guard was opened for, and no longer, until that is extended with the others.
acquire_open() { # $addr $dev $date
    is_open "$addr@$dev" || return 1
    left=$(((date - uptime + 99) / 100 + BEHIND_S))
    set_life add || return 1
    tell_all; ask_beside
    extended="$extended $addr@$dev/$date"
}
# To take an address costs much more than to keep one, and the answer must not come so late that leases
# run out: after the first few, what is not begun in this time waits for the next line.
TAKE_FEW=4 TAKE_CS=10
has_time() {
    now
    [ $taken -lt $TAKE_FEW ] || [ $((uptime - began)) -lt $TAKE_CS ]
}
# Can $word, about ADDR@DEV, be carried out with this line?
may_take() {
    case $ours in *" $1 "*) return 0 ;; esac
    case $word in "?"*) is_vacant "$1" ;; *) has_time ;; esac && taken=$((taken + 1))
}
# This node may have ADDR@DEV, which is $addr $dev, and somebody else has put it there: what guarded it does
# not stand in its way.
say_foreign() {
    case $unguarded in *" $1 "*) ;; *)
        [ -z "$nft" ] || guard_forget
        unguarded="$unguarded$1 " ;;
    esac
    say "foreign $seq $1"
}
hold_guarded() { # the words of a line
    extended=
    [ -n "$nft" ] || probe_guard # it may have come since
    [ -n "$nft" ] || say "guardless $why_not"
    for word in "$@"; do
        w=${word#"?"}
        case $w in "^"*|"~"*) w=${w#?} ;; *) continue ;; esac
        if ! parse_guarded "$w"; then say "error malformed address $w"; continue; fi
        case $word in "~"*)
            case $ours in *" ${w%/*} "*) extended="$extended $w" ;; esac
            continue ;;
        esac
        may_take "${w%/*}" || continue
        case $opened in *" ${w%/*}/"*) look again ;; *) look ;; esac # what was listed is of the line before
        if [ $there = foreign ]; then
            now; [ $((date - uptime)) -le 0 ] || say_foreign "${w%/*}" # what is late opens no guard
            continue
        fi
        changed=yes
        ! acquire_open || continue
        if [ -z "$nft" ] || ! acquire_guarded; then drop "${w%/*}"; continue; fi
        [ $there = ours ] || { tell_all; ask_beside; } # at once; the leader has it said again
    done
    [ -z "$nft" ] || extend_guarded
}
BARE_LATE_CS=50
# The kernel counts from when it is told, however long that took. What it got too much is taken back.
live_until() { # $until, in whole seconds -> $problem, and $late where only time is the problem
    tries=0
    while [ $tries -lt 3 ]; do
        tries=$((tries + 1))
        now; begun=$uptime left=$(((until - uptime) / 100))
        if [ $left -lt 1 ]; then
            [ $tries -eq 1 ] || drop "$w"
            problem="it is too late" late=late
            return 1
        fi
        set_life || return 1
        now
        [ $((uptime - begun)) -gt $BARE_LATE_CS ] || return 0
    done
    drop "$w"; problem="it takes too long" late=late
    return 1
}
hold_bare() { # UNTIL, the words of a line
    until=$1; shift
    for word in "$@"; do
        case $word in
        =*/keep) continue ;; # it stays by itself
        [+=]*|"?+"*) w=${word#"?"}; w=${w#?}; w=${w%/keep} ;;
        *) continue ;;
        esac
        if ! parse "$w"; then say "error malformed address $w"; continue; fi
        case $word in =*) ;; *) may_take "$w" || continue ;; esac
        look
        case $there$word in
        foreign*) say_foreign "$w"; continue ;;
        none=*) continue ;;
        *+*) [ -z "$nft" ] || guard_forget ;;
        esac
        changed=yes left=$KEPT_S late=''
        if case $word in */keep) set_life ;; *) live_until ;; esac; then
            [ $there = ours ] || { tell_all; ask_beside; }
        else
            case $word$late in
            =*) say "error $w: $problem" ;;
            *late) drop "$w"; say "error $w: $problem" ;;
            *) drop "$w"; say "unable $seq $w $problem" ;;
            esac
        fi
    done
}
# Programs are what a line costs. While a leader asks for the same again, and all of it was there, it
# is looked up once a second, and the life of guarded addresses, which end later, is set then.
LOOK_CS=100 listed_at=0 listed='' settled='' opened=' ' unguarded=' '
look_again() {
    if [ "$known" != "$settled" ] || [ $((uptime - listed_at)) -ge $LOOK_CS ]; then list_ours; fi
}
settle() { # after a line: is all that it names there, and nothing else?
    settled=''
    [ ${#ours} -eq ${#named} ] || return 0
    for w in $named; do case $ours in *" $w "*) ;; *) return 0 ;; esac; done
    settled=$named
}
# What the words name -> $named, without what the guard is open for -> $known, what it is to be opened
# for -> $opens, what is to be gone -> $leaves; is any kept, bare, guarded -> $kept $bare $guarded; their
# latest date -> $latest
look_over() {
    named=' ' known=' ' opens='' leaves='' kept='' bare='' guarded='' latest=$until
    for word in "$@"; do
        word=${word#"?"}; w=${word#?}
        case $word in
        "!"*) opens="$opens $w"; continue ;;
        -*) leaves="$leaves $w"; continue ;;
        */keep) kept=yes ;;
        [+=]*) bare=yes ;;
        *) guarded=yes date=${w##*/}
           case $date in ''|*[!0-9]*) continue ;; esac
           [ "$date" -le "$latest" ] || latest=$date ;;
        esac
        named="$named${w%/*} "
        is_open "${w%/*}" || known="$known${w%/*} "
    done
}
hold() { # EPOCH BOOT UNTIL CAP words...
    e=$1 b=$2 until=$3 cap=$4; shift 4
    if [ "$b" != "$boot" ]; then say "refused $seq the node was restarted"; return; fi
    if ! take_word "$e"; then say "outranked $seq $epoch $reason"; return; fi
    if ! await_renewals; then say "refused $seq another session holds the lock"; return; fi
    [ -z "$resident" ] || remember "looked.$controller" ""
    # What may not be held is as if it were not named: it goes if it is here.
    for word in "$@"; do shift; ! may_hold "$word" || set -- "$@" "$word"; done
    now; began=$uptime
    look_over "$@"
    if [ -n "$bare" ] && [ $(((until - uptime) / 100)) -lt 1 ]; then say "refused $seq too late"; return; fi
    if [ "$named$opens" != ' ' ] && [ $((latest - uptime)) -le 0 ]; then say "refused $seq too late"; return; fi
    if [ $((latest - uptime)) -gt "$cap" ]; then say "refused $seq dated too far ahead"; return; fi
    [ -z "$opens$leaves" ] || settled='' # look who has it
    if ! look_again; then say "refused $seq the addresses cannot be listed"; return; fi
    changed='' taken=0
    if ! let_go; then say "refused $seq the addresses cannot be listed"; return; fi
    [ -z "$guarded" ] || hold_guarded "$@"
    opened=' '
    [ -z "$kept$bare" ] || hold_bare "$until" "$@"
    if [ -n "$changed" ] && ! list_ours; then say "refused $seq the addresses cannot be listed"; return; fi
    settle
    [ -z "$leaves$changed" ] || unguarded=' '
    for w in $leaves; do
        parse "$w" || continue
        if ! look || [ $there = foreign ]; then say "foreign $seq $w"; fi
    done
    [ -z "$opens" ] || open_guard
    [ ! -s $dir/contested ] || tell_contested
    now
    say "held $seq $uptime $boot $epoch$ours"
    [ -z "$nft" ] || for w in $gone; do
        case $opened in *" $w/"*) ;; *) parse "$w"; guard_shut ;; esac
    done
    if [ -n "$nft" ] && [ -n "$guarded" ] && [ -z "$renewed" ]; then guard_ready && renewed=yes; fi
}

# What this node holds depends on answers in time: they come before whatever else it is busy with. A
# session has a priority of its own as well, where the kernel shares out time among sessions.
renice -n -19 -p $$ >/dev/null 2>&1
{ echo -19 >/proc/$$/autogroup; } 2>/dev/null
# Lines pass through the sshd of this connection, also the first one of a new leader. Commands that it starts do
# not inherit its priority.
raise_sshd() {
    above=$PPID
    while read -r _ parent _ further _ </proc/$above/stat && [ "$parent" = "(sudo)" ]; do above=$further; done
    case $parent in "(sshd"*) ;; *) return ;; esac
    echo -19 >/proc/$above/autogroup
    chrt -R -o -p 0 $above && renice -n -19 -p $above
}
raise_sshd >/dev/null 2>&1

# The real ip: BusyBox has one of its own that knows no lifetimes.
ip=
for p in /usr/sbin/ip /sbin/ip /usr/bin/ip /bin/ip; do
    [ -z "$ip" ] && [ -x $p ] && case $($p -V 2>&1) in *iproute2*) ip=$p ;; esac
done
if [ -z "$ip" ]; then say "error this node has no ip command (install iproute2)"; exit 1; fi
ip() { "$ip" "$@"; }
probe_guard
find_memory || { say "error $why"; exit 1; }
# One shell for each controller: the last one to start stays. Others of it lost their connection.
serve() {
    await_renewals
    recall "lease.$controller"; old=${found%% *}
    case $found in *" "*) [ "${found#* }" = "$cluster" ] || old='' ;; esac # of the same name elsewhere
    case $old in ''|"$$"|*[!0-9]*) ;; *)
        case $(tr '\0' ' ' 2>/dev/null </proc/"$old"/cmdline) in *ephor-lease*) kill "$old" 2>/dev/null ;; esac ;;
    esac
    remember "lease.$controller" "$$ $cluster"
    look_for_freeze
    [ -n "$frozen" ] || say thawed
    look_for_claim
    look_up_word
    # While there is room: a new leader needs them when there may be none.
    [ -s "$dir/word" ] || remember word "$epoch"
    [ -s "$dir/epoch" ] || remember epoch "$epoch"
    [ -s "$dir/cluster" ] || remember cluster ""
    now
    if [ -n "$nft" ]; then say "ready $uptime $boot $epoch nft"; else say "ready $uptime $boot $epoch - $why_not"; fi
}
set -f
seq=0 session=0 controller=""
while read -r verb a1 rest; do
    case $verb in
    cluster)
        case $a1 in ''|*[!0-9a-f]*) say "error malformed line"; continue ;; esac
        cluster=$a1 cluster_name=$rest
        ;;
    serve)
        case $a1$rest in *[!0-9A-Za-z._-]*) say "error malformed line"; exit 1 ;; esac
        case $rest in ''|*[!0-9]*) say "error malformed line"; exit 1 ;; esac
        controller=$a1 session=$rest
        locked serve
        ;;
    clock)
        look_for_freeze
        look_for_claim
        look_up_word
        now
        say "clock $uptime $boot $epoch"
        ;;
    hold)
        look_for_freeze
        seq=$a1
        case $seq in ''|*[!0-9]*) say "error malformed line"; continue ;; esac
        set -- $rest
        [ $# -ge 4 ] || { say "refused $seq malformed line"; continue; }
        case $1$3$4 in *[!0-9]*) say "refused $seq malformed number"; continue ;; esac
        [ -n "$controller" ] || { say "refused $seq whose shell is this?"; continue; }
        renew "$@" || locked hold "$@"
        ;;
    resident) [ -n "$resident" ] || [ -z "$nft" ] || [ -z "$controller" ] || resident_start ;;
    announce)
        if [ -n "$resident" ] && parse "$a1"; then say "announce $a1" >&6; else announce "$a1"; fi
        jobs >/dev/null 2>&1 # which makes the shell forget those that ended
        ;;
    *) say "error unknown line" ;;
    esac
done
exit 0
