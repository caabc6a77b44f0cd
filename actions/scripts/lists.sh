# Part of the lease loop (lease.sh): lists of addresses.
#
# A name is ADDRESS@DEVICE. A set is a text of names with a blank on both sides of each, and " " when it is
# empty. An item is NAME/DETAIL, such as 192.0.2.1@eth0/123456, and a list is a text of items between white
# space. Names are validated when they arrive, and the loop runs with "set -f", so lists are split without quotes.
# shellcheck disable=SC2034,SC2086 # The parts share their variables.

newline='
'
blanks=" 	$newline"

# The shell copies its result for each item, and compares each item with the whole set. Both grow with
# the product of the lengths, and beyond this one grep is faster.
PICK_BY_GREP=20000000

# Selects the items whose names are in the set, or those whose names are not.
pick() { # in|out LIST SET -> $picked
    if [ "$3" = ' ' ]; then
        if [ $1 = in ]; then picked=''; else picked=$2; fi
        return 0
    fi
    if [ $((${#2} * (${#2} + ${#3}))) -gt $PICK_BY_GREP ]; then
        if [ $1 = in ]; then pick_options=-F; else pick_options=-Fv; fi
        picked=$({ printf ' %s\n' $2 | grep $pick_options -e "$(printf ' %s/\n' $3)"; } 2>/dev/null)
        [ $? -gt 1 ] || return 0 # Otherwise grep has failed.
    fi
    picked=''
    for item in $2; do
        case $3 in
        *" ${item%/*} "*) [ $1 = out ] || picked="$picked $item" ;;
        *) [ $1 = in ] || picked="$picked $item" ;;
        esac
    done
}

names_of() { # LIST -> the set $names
    names=' '
    for item in $1; do names="$names${item%/*} "; done
}

split_list() { # COUNT LIST -> the first COUNT items in $front, the others in $back
    split_count=$1 front='' back=''
    set -- $2
    if [ $# -le $split_count ]; then front=$*; return; fi
    split_left=$split_count
    for item; do
        front="$front $item" split_left=$((split_left - 1))
        [ $split_left -gt 0 ] || break
    done
    shift $split_count
    back=$*
}

split_item() { # ITEM -> $name $addr $dev $detail, and the options of ip for it: $family $length
    name=${1%/*} detail=${1#*/} addr=${1%@*}
    dev=${name#*@}
    case $addr in *:*) family=-6 length=128 ;; *) family=-4 length=32 ;; esac
}

# Other devices of the node may have the same link-local address.
is_link_local() { # NAME or ITEM
    case $1 in [Ff][Ee][89ABab]?:*) return 0 ;; esac
    return 1
}

is_name() { # TEXT
    case $1 in
    *[!0-9a-fA-F.:]*@* | *@*[!0-9A-Za-z._-]*) return 1 ;;
    ?*@?*) return 0 ;;
    esac
    return 1
}
