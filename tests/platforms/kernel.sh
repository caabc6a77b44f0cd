#!/bin/bash
# Runs a command as root under the kernel of a release of Debian, in an emulated machine without a network:
#
#   kernel.sh FOLDER SUITE COMMAND...
#
# The command gets this machine's files, working directory, PATH and srcdir, and its output and exit status become
# those of this script. What it writes is lost. FOLDER/SUITE keeps the kernel and the last log of its console.
#
# The machine's clock counts instructions while it is busy, so that the slow emulation causes no timeouts. With
# PROCESSORS=n it has that many processors instead of one, and the real time.
# QEMU_OPTIONS and KERNEL_OPTIONS add options. Without a command, this only fetches the kernel.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
: "${2:?usage: kernel.sh FOLDER SUITE COMMAND...}"
dir=$(realpath -m "$1/$2")
readonly here dir suite=$2 arch=amd64 EXIT_SKIP=77 BOOT_MODULES=(virtio_pci virtio_rng 9pnet_virtio 9p overlay)
shift 2
# shellcheck source=tests/platforms/own_apt.sh
. "$here/own_apt.sh"

skip() {
    echo "skipped: $*"
    exit $EXIT_SKIP
}

fetch_kernel() {
    local image file root=$dir/apt/root
    prepare_apt
    own_apt update >"$dir/apt/update.log" 2>&1 || true
    image=$(own_apt install --simulate --no-install-recommends linux-image-amd64 | grep -o 'linux-image-[0-9][^ ]*' |
        tail -n 1) || skip "apt finds no kernel of $suite: $(tail -n 3 "$dir/apt/update.log")"
    (cd "$dir/apt/archives" && own_apt download "$image" busybox-static) || skip "the download failed"
    mkdir -p "$root"/usr/{bin,lib}
    ln -sf usr/bin usr/lib "$root"
    for file in "$dir"/apt/archives/*.deb; do
        dpkg-deb --fsys-tarfile "$file" | tar -x --keep-directory-symlink --no-same-owner -C "$root"
    done
    depmod --basedir "$root" "${image#linux-image-}"
    mv "$root" "$dir/root"
    rm -r "$dir/apt"
}

make_initrd() { # COMMAND...
    local root=$work/initrd file number=10
    install -D "$dir/root/bin/busybox" "$root/bin/busybox"
    install "$here/kernel_init.sh" "$root/init"
    modprobe --dirname "$dir/root" --set-version "$(ls "$dir/root/lib/modules")" --show-depends --all "${BOOT_MODULES[@]}" |
        awk '$1 == "insmod" && !seen[$2]++ { print $2 }' |
        while read -r file; do
            number=$((number + 1))
            xz --decompress --force --stdout "$file" >"$root/$number.ko"
        done
    ln -s "/new$dir/root/lib/modules" "$root/modules"
    printf 'cd %q && exec env HOME=/root LANG=C.UTF-8 PATH=%q srcdir=%q %s\n' \
        "$PWD" "$PATH" "${srcdir:-$here/../..}" "${*@Q}" >"$root/command"
    (cd "$root" && find . | bin/busybox cpio -o -H newc 2>/dev/null) >"$work/initrd.img"
}

if [ "$(dpkg --print-architecture)" != $arch ] || ! hash qemu-system-x86_64 depmod xz; then
    skip "this needs Debian on $arch with qemu-system-x86, kmod and xz-utils"
fi
[ -d "$dir/root" ] || fetch_kernel
[ $# -gt 0 ] || exit 0
read -ra options <<<"${QEMU_OPTIONS:-}"
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
make_initrd "$@"
processors=(-icount shift=0)
[ -z "${PROCESSORS:-}" ] || processors=(-smp "$PROCESSORS")
qemu-system-x86_64 -accel tcg "${processors[@]}" -m 2048 -nic none -nodefaults -display none -no-reboot "${options[@]}" \
    -kernel "$dir"/root/boot/vmlinuz-* -initrd "$work/initrd.img" -device virtio-rng-pci \
    -append "console=ttyS0 loglevel=5 panic=-1 mitigations=off cryptomgr.notests ${KERNEL_OPTIONS:-}" \
    -virtfs local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap \
    -serial "file:$dir/console" -serial stdio -serial "file:$work/status" </dev/null | cat
status=$(tr -dc 0-9 <"$work/status")
[ -n "$status" ] || tail -n 40 "$dir/console"
exit "${status:-1}"
