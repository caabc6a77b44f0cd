# Part of the lease loop (lease.sh): lists, adds and deletes the addresses of the node, each time with one ip.
#
# Ephor's addresses have a mark. For IPv4 it is a label, or the metric 74907490 if the name of the device leaves
# no room for one; a /32 has no route that the metric could affect. IPv6 has no labels, so there it is a /128 with a
# lifetime and without duplicate address detection.
# shellcheck disable=SC2034,SC2086,SC2154 # The parts share their variables.

KEPT_S=4000000000 # No machine runs for so long. Without a lifetime an IPv6 address would have no mark.
BEHIND_S=2        # A guarded address outlives its guard by this.

# The shell of BusyBox has an ip of its own, which knows no lifetimes.
find_ip() { # -> $ip
    for ip in /usr/sbin/ip /sbin/ip /usr/bin/ip /bin/ip; do
        [ ! -x $ip ] || case $($ip -V 2>&1) in *iproute2*) return 0 ;; esac
    done
    return 1
}

# ---------------------------------------------------------------- listing

ours=' '   # the set of addresses with Ephor's mark
lives=''   # the same at the time of the listing, as a list of NAME/SECONDS-LEFT
others=' ' # the addresses without the mark: ADDRESS, or NAME if it is link-local
homes=' '  # the devices with a global IPv4 address of the machine itself
is_listed='' # Can $ours be reported? An empty set would confirm every release.

note_address() { # the words of $line: "N: DEVICE FAMILY ADDRESS/LENGTH ... valid_lft SECONDS preferred_lft SECONDS"
    dev=${2%@*} addr=${4%/*}
    case $3$line in
    "inet6"*"valid_lft forever"*) ;;
    "inet6"*"/128 "*" nodad "* | *" $dev:ephor"* | *" $dev:eph\\ "* | *" $dev:e\\ "* | *" $dev:\\ "* | \
        *"/32 metric 74907490 "*)
        shift $(($# - 3))
        ours="$ours$addr@$dev " lives="$lives $addr@$dev/${1%sec}"
        return
        ;;
    esac
    case $3$line in inet6*) ;; *" scope global "*) [ "$dev" = lo ] || homes="$homes$dev " ;; esac
    if is_link_local "$addr"; then others="$others$addr@$dev "; else others="$others$addr "; fi
}

# A listing may omit addresses if others expire meanwhile. ip then prints a warning, but succeeds.
read_listing() { # $listing
    case $listing in *"Dump was interrupted"*) return 1 ;; esac
    ours=' ' lives='' others=' ' homes=' ' is_listed=yes
    IFS=$newline; set -- $listing; IFS=$blanks
    for line; do note_address $line; done
}

list_addresses() {
    is_listed=''
    for _ in 1 2 3; do
        listing=$("$ip" -o addr show 2>&1) || return 1
        ! read_listing || return 0
    done
    return 1
}

# Does the node have this address without Ephor's mark?
is_foreign() { # ITEM
    case $others in *" ${1%@*} "* | *" ${1%/*} "*) return 0 ;; esac
    return 1
}

# ---------------------------------------------------------------- changing

# Runs $commands, which has one line for each item. Calls "ON_FAILURE ITEM REASON" for those that fail.
run_ip() { # LIST ON_FAILURE
    output=$("$ip" -force -batch - 2>&1 <<EOF
$commands
EOF
    ) && return
    on_failure=$2 number=1 failure='ip has failed'
    set -- $1
    IFS=$newline
    for line in $output; do # ip prints the reason, and then "Command failed -:NUMBER".
        IFS=$blanks
        case $line in "Command failed "*) ;; *) failure=$line; continue ;; esac
        shift $((${line##*:} - number))
        $on_failure "$1" "$failure"
        shift
        number=$((${line##*:} + 1)) failure=''
    done
    IFS=$blanks
    # After some errors ip exits at once, and does not say how far it came.
    [ -z "$failure" ] || for item; do $on_failure "$item" "$failure"; done
}

# Also lists what is left, with the same ip, because the next holder waits for this.
delete_addresses() { # LIST
    commands=''
    for item in $1; do
        split_item $item
        commands="${commands}addr del $addr/$length dev $dev$newline"
    done
    listing=$("$ip" -o -force -batch - 2>&1 <<EOF
${commands}addr show
EOF
    ) && read_listing && return
    list_addresses # One of them had expired already.
}

# The node's own connections must not use the address as their source, or they would break when it leaves.
# IPv4 prefers the first address of a device, as do "redirect" and "hostname -I", and a global one comes last. A device
# without an address of its own needs the scope "host", which is never a source. With arp_ignore = 3 the kernel does
# not answer ARP for that scope.
# IPv6 avoids addresses that are not preferred (RFC 6724, rule 3).
choose_ipv4_options() { # $dev -> $ipv4_options
    case $homes in *" $dev "*) scope=global ;; *) scope=host ;; esac
    for conf in all "$dev"; do # In dash, the status of read is never 0 for these files.
        arp_ignore=''
        { read -r arp_ignore </proc/sys/net/ipv4/conf/$conf/arp_ignore; } 2>/dev/null
        [ "$arp_ignore" != 3 ] || scope=global
    done
    for label in "$dev:ephor" "$dev:eph" "$dev:e" "$dev:"; do
        [ ${#label} -gt 15 ] || break # The kernel allows 15 bytes.
    done
    ipv4_options="scope $scope label $label"
    [ ${#label} -gt 15 ] || return 0
    # Older kernels would ignore the metric and add the address without a mark. They reject the label.
    case ${kernel_release:=$(uname -r)} in '' | [23].* | 4.?.* | 4.1[0-7].*) return 0 ;; esac
    ipv4_options="scope $scope metric 74907490"
}

# The lifetime of an address whose guard is open until DATE. For $spare_s see plan_lifetimes in hold.sh.
choose_guarded_life() { # DATE -> $life_s
    [ $spare_s -eq 0 ] || set -- $latest
    life_s=$((($1 + moved_cs - uptime + 99) / 100 + BEHIND_S + 3 * spare_s))
}

# Sets the lifetimes, counted from $uptime. This creates addresses that are missing.
set_lifetimes() { # LIST ON_FAILURE; the details are "keep", "bare" or the date of the guard
    commands='' options_dev=''
    for item in $1; do
        split_item $item
        case $detail in
        keep) life_s=$KEPT_S ;;
        bare) life_s=$(((until - uptime) / 100)) ;;
        *) choose_guarded_life $detail ;;
        esac
        if [ $family = -6 ]; then
            options="0 nodad"
        else
            [ "$dev" = "$options_dev" ] || { choose_ipv4_options; options_dev=$dev; }
            options="$life_s $ipv4_options"
        fi
        commands="${commands}addr replace $addr/$length dev $dev valid_lft $life_s preferred_lft $options$newline"
    done
    run_ip "$1" $2
}
