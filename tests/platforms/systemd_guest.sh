#!/bin/bash
# In the virtual machine of platforms.sh: Ephor as a service of systemd guards nginx on this machine.
# Prints a line for each thing that was tried, and at the end how many were right.
set -uo pipefail
# shellcheck source=tests/platforms/guest_expect.sh
. /guest_expect.sh

set_up() {
    mkdir -p /etc/ephor /root/.ssh
    ssh-keygen -q -t ed25519 -N '' -f /etc/ephor/ssh_key
    cat /etc/ephor/ssh_key.pub >/root/.ssh/authorized_keys
    sed 's/^/127.0.0.1 /' /etc/ssh/ssh_host_ed25519_key.pub >/etc/ephor/known_hosts
    cat >/etc/ephor/ephor.conf <<'CONF'
name = "guest";
local : { canaries = [ ]; };
nodes : { here : { address = "127.0.0.1"; }; };
checks : {
  http : { type = "http"; url = "http://127.0.0.1/"; interval = "2s"; timeout = "5s"; };
  procs : { type = "plugin"; command = [ "/usr/lib/nagios/plugins/check_procs", "-c", "1:" ]; interval = "5s"; };
  ping : { type = "icmp"; interval = "5s"; };
};
vips : { web : { address = "192.0.2.100"; interface = "dummy0"; }; };
services : {
  web : { checks = [ "http", "procs", "ping" ]; vips = [ "web" ]; members = ( { node = "here"; } );
          restart = [ "systemctl", "restart", "nginx" ]; };
};
CONF
    ip link add dummy0 type dummy && ip link set dummy0 up
}

child() { pgrep --parent "$(main_pid)" "$1" | head -n 1; }
has_restarted() { # CHILD PID
    local now
    now=$(child "$1")
    [ -n "$now" ] && [ "$now" != "$2" ]
}

sends_watchdog() {
    local first
    first=$(systemctl show --value --property WatchdogTimestampMonotonic ephor)
    until_true eval '[ "$(systemctl show --value --property WatchdogTimestampMonotonic ephor)" != '"$first"' ]'
}

expect "set-up" set_up
expect "the configuration is valid" ephord --check-config
expect "systemd starts it" systemctl enable --now ephor
[ $failed = 0 ] || finish # the rest would only wait
expect "the service works, and has its address" until_true is_ok
expect "each process has its own user" has_own_users
expect "systemd's watchdog is told that it works" sends_watchdog
systemctl stop nginx
expect "nginx was stopped, and is started again" until_true systemctl --quiet is-active nginx
expect "the service works again" until_true is_ok
for process in checker quorum actor status; do
    pid=$(child "ephor-$process")
    kill -KILL "$pid"
    expect "ephor-$process was killed, and is started again" until_true has_restarted "ephor-$process" "$pid"
done
expect "the service still works" until_true is_ok
expect "the configuration is read again" systemctl reload ephor
cp /etc/ephor/ephor.conf /run/good
echo 'nodes : {' >>/etc/ephor/ephor.conf
expect "a broken configuration is refused" eval '! systemctl reload ephor'
expect "and changes nothing" is_ok
cp /run/good /etc/ephor/ephor.conf
pid=$(main_pid)
kill -KILL "$pid"
expect "systemd starts it after a crash" until_true eval 'systemctl --quiet is-active ephor && [ "$(main_pid)" != '"$pid"' ]'
expect "the service works after it" until_true is_ok
expect "it stops" systemctl stop ephor
expect "nothing of it is left" eval '! pgrep ephor'
expect "it starts from its state" systemctl start ephor
expect "the service works then, too" until_true is_ok
expect "nothing was refused" eval '! was_refused'
systemd-analyze security ephor --no-pager | tail -n 1
finish
