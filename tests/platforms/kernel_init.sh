#!/bin/busybox sh
# shellcheck shell=dash
# The first process of the machine of kernel.sh. The second serial port takes the output, the third the exit status.
set -e
/bin/busybox --install -s /bin
for module in /*.ko; do
    insmod "$module"
done
mkdir /host /changes /new
mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 host /host
mount -t tmpfs tmpfs /changes
mkdir /changes/upper /changes/work
mount -t overlay -o lowerdir=/host,upperdir=/changes/upper,workdir=/changes/work overlay /new
mount -t proc proc /new/proc
mount -t sysfs sysfs /new/sys
mount -t devtmpfs devtmpfs /new/dev
mount -t tmpfs -o mode=755 tmpfs /new/run
mkdir -p /new/dev/pts /new/dev/shm /new/lib/modules
mount -t devpts devpts /new/dev/pts
mount -t tmpfs tmpfs /new/dev/shm
mount --bind /modules /new/lib/modules
ln -s /proc/self/fd /new/dev/fd
ln -s fd/0 /new/dev/stdin
ln -s fd/1 /new/dev/stdout
ln -s fd/2 /new/dev/stderr
ip link set lo up
cp /bin/busybox /command /new/run
# The second stty waits until the output has been sent.
exec switch_root /new /bin/sh -c '
    stty -F /dev/ttyS1 -opost 115200
    /bin/bash /run/command </dev/null >/dev/ttyS1 2>&1
    echo $? >/dev/ttyS2
    stty -F /dev/ttyS1 opost
    /run/busybox poweroff -f'
