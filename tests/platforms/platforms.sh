#!/bin/bash
# Builds and tests the checkout on every supported platform, each in a folder of its own that is
# removed afterwards:
#
#   platforms.sh [--minutes N] FOLDER [PLATFORM]...
#
#   debian13 debian12  the quick and deep tests on a fresh installation, made by debootstrap; needs root
#   systemd            installed by doc/installation.md, and run by systemd in a virtual machine (Debian 13)
#   clang              the programs and tests with clang -Werror, as shipped
#   arm64 armhf i386   cross-compiled with -Werror, unit tests under qemu-user
#   el9                with the glibc and kernel headers of AlmaLinux 9 and libcurl 7.74; unit tests
#   container          the Containerfile, run from the unpacked image; needs root
#
# Logs stay in FOLDER. Mounts belong to a namespace that ends with the last process in it.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
top=$(cd "$here/../.." && pwd)
readonly here top EXIT_SKIP=77 ALL='clang arm64 armhf i386 el9 container systemd debian13 debian12'
minutes=60
# shellcheck source=tests/platforms/roots.sh
. "$here/roots.sh"

die() {
    printf 'platforms: %s\n' "$*" >&2
    exit 1
}

test_debian() { # SUITE DIR
    if [ "$(id -u)" != 0 ] || ! command -v debootstrap >/dev/null; then
        echo "needs root and debootstrap"
        return $EXIT_SKIP
    fi
    bootstrap "$1" "$2"
    cp -L /etc/resolv.conf "$2/etc/resolv.conf"
    copy_checkout "$2/ephor"
    # Behind a proxy with its own CA, npm has to trust what it trusts on this machine.
    [ -z "${NODE_EXTRA_CA_CERTS:-}" ] || cp -L "$NODE_EXTRA_CA_CERTS" "$2/etc/npm-ca.pem"
    run_in "$2" ./quickstart test
    # The longer tests need a newer Node.js than Debian has.
    cp -L "$(command -v node)" "$2/usr/local/bin/"
    cp -r "$(dirname "$(readlink -f "$(command -v npm)")")/.." "$2/usr/local/lib/npm"
    ln -s ../lib/npm/bin/npm-cli.js "$2/usr/local/bin/npm"
    run_in "$2" ${NODE_EXTRA_CA_CERTS:+NODE_EXTRA_CA_CERTS=/etc/npm-ca.pem} ./quickstart test deep --resume
}

# Its commands to install Ephor, for somebody who is root and says yes.
install_commands() {
    sed -n '/^## Without the packages/,/systemd-sysusers/s/^    \(sudo \)\?//p' "$top/doc/installation.md"
}

test_systemd() { # DIR
    local program
    for program in debootstrap mke2fs qemu-system-x86_64; do
        if [ "$(id -u)" != 0 ] || ! command -v "$program" >/dev/null; then
            echo "needs root, debootstrap, mke2fs and qemu-system-x86_64"
            return $EXIT_SKIP
        fi
    done
    bootstrap --include=linux-image-cloud-amd64,initramfs-tools,systemd-sysv,dbus,iproute2,\
iputils-arping,openssh-server,openssh-client,nginx-light,monitoring-plugins-basic,procps trixie "$1"
    cp -L /etc/resolv.conf "$1/etc/resolv.conf"
    echo 'APT::Get::Assume-Yes "true";' >"$1/etc/apt/apt.conf.d/50yes"
    copy_checkout "$1/ephor"
    install_commands >"$1/install.sh"
    run_in "$1" bash -ex /install.sh
    rm -r "$1/ephor"
    boot "$1" "$here/systemd_guest.sh"
}

test_clang() { # DIR
    command -v clang-19 >/dev/null || {
        echo "needs clang-19"
        return $EXIT_SKIP
    }
    copy_checkout "$1/source"
    cd "$1/source"
    ./autogen.sh
    ./configure --enable-werror CC=clang-19
    make -j"$(nproc)"
    make -j"$(nproc)" check
}

test_platform() { # PLATFORM DIR
    case $1 in
    debian13) test_debian trixie "$2" ;;
    debian12) test_debian bookworm "$2" ;;
    el9 | container) "$here/$1.sh" "$2" ;;
    clang) test_clang "$2" ;;
    systemd) test_systemd "$2" ;;
    *) "$here/cross.sh" --test --dir "$2" "$1" ;;
    esac
}

# The last line of its log that counts tests: quickstart's, cross.sh's or automake's.
count_in() { # LOG
    awk '/^[0-9]+ passed, [0-9]+ failed/ { count = $0 }
         /^# PASS: / { pass = $3 } /^# FAIL: / { count = pass " passed, " $3 " failed" }
         END { print count }' "$1"
}

if [ "${1:-}" = --one ]; then # ourselves, under a time limit
    shift
    test_platform "$@"
    exit
fi
if [ "${1:-}" = --minutes ]; then
    minutes=$2
    shift 2
fi
[ $# -gt 0 ] || die "usage: platforms.sh [--minutes N] FOLDER [PLATFORM]..."
mkdir -p "$1"
folder=$(cd "$1" && pwd)
shift
[ $# -gt 0 ] || read -ra chosen <<<"$ALL"
[ $# = 0 ] || chosen=("$@")
for platform in "${chosen[@]}"; do
    [[ " $ALL " == *" $platform "* ]] || die "unknown platform '$platform'; there are: $ALL"
done

root='' child=''
clean_up() {
    if [ -n "$child" ]; then
        kill "$child" 2>/dev/null || true
        wait "$child" || true
    fi
    [ -z "$root" ] || rm -rf --one-file-system "$root"
}
trap clean_up EXIT
trap 'exit 1' INT TERM
failed=0
for platform in "${chosen[@]}"; do
    begin=$SECONDS status=0 result=passed
    root=$(mktemp -d "$folder/$platform-XXXXXX")
    chmod 755 "$root"
    timeout --kill-after=30 "${minutes}m" "$0" --one "$platform" "$root" >"$folder/$platform.log" 2>&1 </dev/null &
    child=$!
    wait "$child" || status=$?
    child=
    case $status in
    0) ;;
    "$EXIT_SKIP") result="skipped: $(tail -n 1 "$folder/$platform.log")" ;;
    124 | 137) result="FAILED: not ready after $minutes minutes" failed=$((failed + 1)) ;;
    *) result="FAILED: see $folder/$platform.log" failed=$((failed + 1)) ;;
    esac
    rm -rf --one-file-system "$root"
    root=
    printf '%-9s %4d s  %-24s %s\n' "$platform" $((SECONDS - begin)) "$(count_in "$folder/$platform.log")" "$result"
done
[ $failed = 0 ]
