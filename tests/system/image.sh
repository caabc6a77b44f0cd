#!/bin/bash
# Installs the system from which all machines of the system test boot: image.sh DIR PACKAGE...
#
# It is this machine's release of Debian with the servers, and with what the PACKAGE files depend on, so that
# apt can install them there without a network. DIR is kept until these lists change. The monitored hosts boot
# from a copy, DIR-hosts.
set -euo pipefail
top=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=tests/platforms/roots.sh
. "$top/tests/platforms/roots.sh"
readonly root=$1
wanted=(systemd systemd-sysv systemd-container libpam-systemd dbus openssh-server sudo iproute2 nftables
    iputils-arping haproxy nginx-light postgresql curl ca-certificates monitoring-plugins-basic tzdata
    ufw firewalld network-manager ifupdown
    python3-apt xz-utils) # Ansible needs these two.
for package in "${@:2}"; do
    wanted+=("$(dpkg-deb --field "$package" Depends)")
done
[ "$(cat "$root-hosts/installed" 2>/dev/null)" != "${wanted[*]}" ] || exit 0

if [ ! -e "$root/installed" ]; then
    rm -rf --one-file-system "$root"
    # shellcheck disable=SC1091
    bootstrap "$(. /etc/os-release && echo "$VERSION_CODENAME")" "$root"
    echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/unsafe-io"
fi
cp -L /etc/resolv.conf "$root/etc/resolv.conf"
install -m 755 <(printf '#!/bin/sh\nexit 101\n') "$root/usr/sbin/policy-rc.d"
run_in "$root" apt-get update -qq
run_in "$root" DEBIAN_FRONTEND=noninteractive apt-get -y -qq --no-install-recommends satisfy "${wanted[@]}"
run_in "$root" apt-get clean
run_in "$root" sh -c 'cd /var/cache && rm -f openssh-server_*.deb && apt-get install -y -qq openssh-server &&
    apt-get download -qq openssh-server'
# Single steps start these.
run_in "$root" systemctl disable ufw firewalld NetworkManager networking

# Each machine gets its own identity, and none of them runs timers that would look for a network.
rm -rf "$root"/{usr/sbin/policy-rc.d,etc/ssh/ssh_host_*,var/lib/dbus/machine-id,var/lib/apt/lists/*}
rm -f "$root"/etc/systemd/system/timers.target.wants/*
: >"$root/etc/machine-id"
: >"$root/etc/resolv.conf"
echo "${wanted[*]}" >"$root/installed"
rm -rf --one-file-system "$root-hosts" "$root-copy"
cp -a "$root" "$root-copy"
mv "$root-copy" "$root-hosts"
