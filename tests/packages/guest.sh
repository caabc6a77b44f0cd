#!/bin/bash
# In a virtual machine with the packages in /debs (run.sh): from apt to a guarded nginx, and what upgrades and
# removal do to the running unit.
set -uo pipefail
# shellcheck source=tests/platforms/guest_expect.sh
. /guest_expect.sh

prepare_node() {
    ip link add dummy0 type dummy && ip link set dummy0 up &&
        ssh-keygen -q -t ed25519 -N '' -f /etc/ephor/ssh_key &&
        install -D -m 600 /etc/ephor/ssh_key.pub /root/.ssh/authorized_keys
}

set_up() {
    # shellcheck disable=SC2016 # a macro of Ephor
    ephorctl setup --service web --node here=127.0.0.1 --vip 192.0.2.100 --interface dummy0 \
        --check 'http://$ADDRESS$/' --restart 'systemctl restart nginx' --yes
}

is_active() { systemctl --quiet is-active ephor; }
is_same() { is_active && [ "$(main_pid)" = "$pid" ]; }
runs_version() { ephorctl --json status | grep -F "\"version\": \"$1\""; }
version_of() { dpkg-deb --field /debs/"$1"/ephor_*.deb Version; }

expect "apt installs it" install_package this ephor
expect "that neither starts nor enables it" eval '! is_active && ! systemctl is-enabled ephor'
expect "the node accepts the key" prepare_node
expect "setup succeeds" set_up
[ $failed = 0 ] || finish # the rest would only wait
expect "ephord answers as soon as setup has ended" runs_version "$(version_of this)"
expect "the unit is active and enabled" eval 'is_active && systemctl is-enabled ephor'
expect "the service works, and has its address" until_true is_ok
expect "each process has its own user" has_own_users
pid=$(main_pid)
expect "setup can be repeated" set_up
expect "that restarts nothing" is_same
systemctl stop nginx
expect "nginx was stopped, and is started again" until_true systemctl --quiet is-active nginx
expect "the service works again" until_true is_ok

cp /etc/ephor/ephor.conf /run/good
echo 'nonsense;' >>/etc/ephor/ephor.conf
expect "apt installs it again, with a broken configuration" install_package this ephor
expect "the running ephord is left alone" is_same
cp /run/good /etc/ephor/ephor.conf

ip monitor address >/run/addresses &
monitor=$!
expect "apt upgrades it" install_package later ephor
expect "the later version runs" until_true runs_version "$(version_of later)"
expect "the service works after it" until_true is_ok
extensions=$(wc -l </run/addresses)
expect "the lease is extended again" until_true eval '[ "$(wc -l </run/addresses)" -gt '"$extensions"' ]'
kill $monitor
expect "the address was never removed" eval '! grep Deleted /run/addresses'

pid=$(main_pid)
expect "a downgrade is refused" says 'nothing was changed' install_package this ephor
expect "that restarts nothing either" is_same
expect "nothing was refused to ephord" eval '! was_refused'
systemctl stop ephor
expect "apt installs it again while it is stopped" install_package later ephor
expect "it stays stopped" eval '! is_active'
expect "it starts" systemctl start ephor
expect "apt removes it" apt-get remove --yes ephor
expect "nothing of it runs" eval '! pgrep ephor'
expect "apt purges it" apt-get purge --yes ephor
expect "the unit is no longer enabled" eval '! find /etc/systemd -name "ephor*" | grep .'
expect "configuration and data are kept" ls /etc/ephor/ephor.conf /var/lib/ephor/log.db
finish
