#!/bin/sh
# Provides the command ephor-node for the packages ephor and ephor-node, which each contain a copy of this script.
#
#   install PROGRAM PRIORITY   after an installation or upgrade
#   remove PROGRAM             before a removal, when ephord has stopped; see "Removing Ephor" in ephor-node(8)
set -eu
root=${DPKG_ROOT:-}
# Controllers do not look here, so they return to the shell script. /run and /var may be mounted with noexec.
kept=/usr/lib/ephor-removed

offer() { # PROGRAM PRIORITY
    update-alternatives --install /usr/sbin/ephor-node ephor-node "$1" "$2" >/dev/null
}

withdraw() { # PROGRAM
    update-alternatives --remove ephor-node "$1" >/dev/null
}

# ephor-node replaces its input when it outlives a session.
has_controller() {
    for session in "$root"/run/ephor/lease.*; do
        read -r pid _ 2>/dev/null <"$session" && grep -qs ephor-lease "/proc/$pid/cmdline" &&
            [ "$(readlink "/proc/$pid/fd/0")" != /dev/null ] && return 0
    done
    return 1
}

# The session of this machine's own controller needs a moment to end, and another one may be restarting.
is_in_use() {
    for _ in 1 2 3 4 5; do
        sleep 1
        ! has_controller || return 0
    done
    return 1
}

# The package manager may remove the libraries together with the package.
keep_copy() { # PROGRAM
    install -D "$root$1" "$root$kept/ephor-node"
    ldd "$root$1" 2>/dev/null | awk '/lib(mnl|nftnl|nettle).* => \// { print $3 }' | xargs -r cp -t "$root$kept"
    install /dev/stdin "$root$kept/run" <<SCRIPT
#!/bin/sh -e
# A removed package of Ephor has left this folder for "ephor-node --release", which deletes it.
LD_LIBRARY_PATH=$root$kept $root$kept/ephor-node "\$@"
[ "\$*" = --release ] || exit 0
update-alternatives --remove ephor-node $kept/run >/dev/null
rm -r $root$kept
SCRIPT
    offer $kept/run 0
}

advise() { # REASON
    echo "The addresses and nftables tables of Ephor stay on this node, because $1."
    echo "To remove them, stop ephord on all controllers, then run here: ephor-node --release"
}

remove() { # PROGRAM
    withdraw "$1"
    [ -e "$root/run/ephor/epoch" ] || return 0 # It has not been a node since it booted.
    if [ -L "$root/usr/sbin/ephor-node" ]; then
        advise "another package of Ephor is installed"
        return
    elif [ "${EPHOR_RELEASE:-}" = no ]; then
        advise "EPHOR_RELEASE=no is set"
    elif is_in_use; then
        advise "a controller is still connected"
    elif "$root$1" --release; then
        echo "No controller is connected, so the addresses and nftables tables of Ephor were removed from this node."
        return
    else
        advise "their removal has failed"
    fi
    keep_copy "$1"
}

case ${1:-} in
install)
    offer "$2" "$3"
    if [ -d "$root$kept" ]; then
        withdraw $kept/run
        rm -r "$root$kept"
    fi
    ;;
remove)
    remove "$2"
    if [ "${2##*/}" = ephor-node-portable ] && [ -e "$root/var/lib/ephor/log.db" ]; then
        echo "If this was the last controller, run on each other node: ephor-node --release"
        echo "Reboot the nodes that have held addresses and never had that program."
    fi
    ;;
*) echo "usage: $0 install PROGRAM PRIORITY | remove PROGRAM" >&2 && exit 64 ;;
esac
