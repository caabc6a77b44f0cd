#!/bin/sh
# How long etc/systemd/handover.sh delays a shutdown. Each of its sleeps takes one virtual second.
top=$(dirname "$0")/../..
# shellcheck source=tests/harness/harness.sh
. "$top/tests/harness/harness.sh"
sed -e "s,/run/ephor,$work/run," -e "s,/proc/uptime,$work/uptime," "$top/etc/systemd/handover.sh" >"$work/handover"

# The leader answers "wait" until the second LAST, and ANSWER in that one.
stop_unit() ( # STATE-OF-SYSTEMD PID-OF-SESSION LAST ANSWER
    state=$1 last=$3 final=$4 seconds=0
    systemctl() { echo "$state"; }
    sleep() {
        seconds=$((seconds + 1))
        echo "$seconds.08 0" >"$work/uptime"
        [ $seconds -ge "$last" ] || echo "wait $seconds" >"$work/run/leave"
        [ $seconds -ne "$last" ] || echo "$final $seconds" >"$work/run/leave"
    }
    rm -rf "$work/run" && mkdir "$work/run"
    echo "$2 11" >"$work/run/lease.c1"
    echo "0.08 0" >"$work/uptime"
    set -- stop
    # shellcheck disable=SC1091
    . "$work/handover"
    echo "it took $seconds s"
)

check "a stop of the unit alone does not wait" prints 0 "took 0 s" stop_unit running $$ 9 go
check "and marks nothing" test ! -e "$work/run/leaving"
check "no controller is logged in" prints 0 "took 0 s" stop_unit stopping 0 9 go
check "no controller leads" prints 0 "took 3 s" stop_unit stopping $$ 0 go
check "the services have moved" prints 0 "took 9 s" stop_unit stopping $$ 9 go
check "the leader is lost" prints 0 "took 14 s" stop_unit stopping $$ 9 wait
check "a move does not end" prints 0 "took 60 s" stop_unit stopping $$ 99 go
check "the node is marked" test -e "$work/run/leaving"
sh "$work/handover" start
check "until the unit starts" test ! -e "$work/run/leaving"

end_test
