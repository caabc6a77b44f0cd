#!/bin/sh
# Makes a machine of kernel.sh a node of the lab: drbd_guest.sh FOLDER NUMBER
set -e
cp -r "$1/n$2" /run/node
mkdir -p /run/sshd /run/home /run/lock /run/resource-agents /srv/www /var/lib/drbd
cp /run/node/passwd /run/node/shadow "$1/drbd.conf" /etc
install -D /run/node/ephor-node /usr/local/lib/ephor/ephor-node
mount -o remount,noexec /run # as on Debian
hostname "n$2"
modprobe --all virtio_net virtio_blk crc32c_generic ext4 drbd nf_tables
ip address add "10.77.0.1$2/24" dev eth0
ip link set eth0 up
exec /usr/sbin/sshd -D -e -f /run/node/sshd_config
