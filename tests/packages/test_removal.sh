#!/bin/sh
# The removal of a package releases the addresses only if nothing uses them, and otherwise leaves the command for it.
set -u
top=$(cd "${srcdir:-.}" && pwd)
# shellcheck source=tests/harness/harness.sh
. "$top/tests/harness/harness.sh"
have dpkg dpkg || end_test
export DPKG_ROOT="$work"
script=$top/packaging/node_command.sh node=/usr/libexec/ephor-node portable=/usr/libexec/ephor-node-portable
cd "$work" || exit 99
mkdir -p bin run/ephor usr/libexec usr/sbin var/log
ln -s /bin/true bin/sleep
PATH=$work/bin:$PATH

add() { # PROGRAM
    rm -f released
    printf '#!/bin/sh\n[ ! -e broken ] && touch released\n' >"$work$1"
    chmod +x "$work$1"
    "$script" install "$1" 10
}

remove() { "$script" remove "$1" && rm "$work$1"; }
release() { "$work$(readlink etc/alternatives/ephor-node)" --release; }
is_clean() { ! find usr etc -name '*ephor*' | grep .; }

start_session() { # INPUT
    [ -z "$daemon" ] || kill "$daemon"
    bash -c 'exec -a ephor-lease /bin/sleep 600' <"$1" &
    daemon=$!
    echo "$daemon cluster" >run/ephor/lease.c1
    wait_for "the session runs" grep -q ephor-lease "/proc/$daemon/cmdline"
}

expect_advice() { # REASON
    add $node
    check "the removal says '$1'" prints 0 "$1" remove $node
    check "$1: the addresses stay" test ! -e released
    rm -f broken
    check "$1: the command still works" eval 'release && test -e released'
}

touch ephord.log
add $node
check "a machine that is no node is left alone" eval 'remove $node && is_clean && test ! -e released'
touch run/ephor/epoch
add $portable
expect_advice "another package"
rm released
check "the last package releases" eval 'remove $portable && is_clean && test -e released'

start_session /dev/zero
expect_advice "still connected"
check "the command deletes itself" is_clean
add $node
check "an installation deletes the copy" eval 'remove $node && add $node && test ! -e usr/lib/ephor-removed'
start_session /dev/null
check "a process without a channel is no controller" eval 'remove $node && is_clean && test -e released'

touch broken
expect_advice "has failed"
export EPHOR_RELEASE=no
expect_advice "EPHOR_RELEASE=no"
end_test
