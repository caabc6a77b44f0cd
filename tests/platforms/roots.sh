# shellcheck shell=bash
# Installations of Debian in folders, for platforms.sh and tests/packages/. The caller sets "top" to the checkout.

# What git knows and what is new; nothing that was built.
copy_checkout() { # DIR
    mkdir -p "$1"
    git -C "${top:?}" ls-files -z --cached --others --exclude-standard --deduplicate |
        (cd "$top" && tar -c --null --files-from=- --ignore-failed-read) | tar -x -C "$1"
}

# debootstrap can leave /proc mounted in its folder. A copy of that folder would then fill the disk.
bootstrap() { # ARGUMENT...
    unshare --mount --propagation private debootstrap --variant=minbase "$@"
}

# COMMAND as root in the installation DIR, with processes and mounts of its own. It shares the
# network of this machine, from which it installs packages. A chroot would not do: the lab's nodes
# enter each other's mounts.
run_in() { # DIR COMMAND...
    # shellcheck disable=SC2016 # the inner shell expands it
    unshare --mount --pid --ipc --uts --fork --kill-child --propagation private bash -euc '
        cd "$1"
        shift
        mount --bind . .
        cd "$PWD" # into what was mounted
        mount -t proc proc proc
        mount --rbind /sys sys
        mount --rbind /dev dev
        mount -t tmpfs tmpfs dev/shm
        mount -t tmpfs -o mode=755 tmpfs run
        mkdir -p old
        pivot_root . old
        umount -l /old
        [ ! -d /ephor ] || cd /ephor
        exec env -i HOME=/root LANG=C.UTF-8 PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@"
        ' run_in "$@"
}

# Starts the installation DIR as a virtual machine, in which systemd runs SCRIPT and then switches it off.
boot() { # DIR SCRIPT
    local disk=$1.disk
    install -m 755 "$2" "$1/systemd_guest.sh"
    install -m 644 "$top/tests/platforms/guest_expect.sh" "$1/"
    install -m 644 "$top/tests/platforms/systemd_guest.service" "$1/etc/systemd/system/"
    ln -sf ../systemd_guest.service "$1/etc/systemd/system/multi-user.target.wants/"
    ln -sf /dev/null "$1/etc/systemd/system/serial-getty@ttyS0.service" # it would take the console
    rm -f "$disk"
    mke2fs -q -t ext4 -d "$1" "$disk" 4G
    # Without any network. Its clock counts instructions, so that no timeout depends on the speed of the emulation.
    qemu-system-x86_64 -accel tcg -icount shift=0,sleep=off -m 1024 -nic none -nodefaults -display none \
        -serial stdio -no-reboot -kernel "$1"/boot/vmlinuz-* -initrd "$1"/boot/initrd.img-* \
        -append 'root=/dev/vda rw console=ttyS0 quiet systemd.show_status=0' \
        -drive "file=$disk,if=virtio,format=raw,cache=unsafe" | tee "$1/console"
    rm "$disk"
    grep -q '^[0-9]* passed, 0 failed' "$1/console"
}
