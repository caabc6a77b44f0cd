#!/bin/bash
# Builds Ephor for another architecture, without root and without installing anything: the libraries
# of that architecture are downloaded with apt's own tools and unpacked below the build folder.
set -euo pipefail
top=$(cd "$(dirname "$(readlink -f "$0")")/../.." && pwd)
readonly top EXIT_SKIP=77
# shellcheck source=tests/platforms/own_apt.sh
. "$top/tests/platforms/own_apt.sh"

usage() {
    cat <<'TEXT'
Usage: cross.sh [--test] [--dir DIR] [--cflags FLAGS] ARCH [SUITE [MAKE-TARGET...]]
  ARCH      arm64, armhf or i386
  SUITE     whose libraries: bookworm, trixie (default: this machine's)
  --test    also run the unit tests, with qemu-user where this processor cannot
  --dir     where everything is written; libraries are kept there for the next run
            (default: build/cross in the source folder)
  --cflags  for the compiler (default: "-O2 -g0")
Needs the cross compiler (gcc-aarch64-linux-gnu, gcc-arm-linux-gnueabihf, gcc-i686-linux-gnu), for
--test also qemu-user, and what a native build needs of autotools and protobuf-c-compiler.
Exits with 0: passed, 1: failed, 77: cannot be done here, and says why. With --test, the last line is
"N passed, N failed".
TEXT
}

skip() {
    printf 'cross: cannot build for %s here: %s\n' "$arch" "$*"
    exit $EXIT_SKIP
}

# ---------------------------------------------------------------- libraries

# Development packages; apt adds what they depend on.
packages=(libc6-dev libprotobuf-c-dev libuv1-dev libcurl4-openssl-dev libssh2-1-dev libssl-dev
    libmicrohttpd-dev libgnutls28-dev libjansson-dev libjose-dev libsqlite3-dev libcap-ng-dev libyaml-dev
    libidn2-dev libnghttp2-dev libpcre2-dev
    libxxhash-dev libzstd-dev libconfig-dev libmnl-dev libnftnl-dev nettle-dev zlib1g-dev check
    libpq-dev libmariadb-dev libzookeeper-mt-dev)
# Libraries alone: programs of that architecture that maintainer scripts would run are not needed.
readonly wanted='^(lib|zlib)|dev$|^check$'

fetch_libraries() {
    local names
    printf 'cross: downloading the libraries of %s %s\n' "$suite" "$arch"
    prepare_apt
    # A mirror without this architecture or suite does no harm if the others have all.
    own_apt update >"$dir/apt/update.log" 2>&1 || true
    names=$(own_apt install --simulate --no-install-recommends "${packages[@]}" 2>>"$dir/apt/update.log") ||
        skip "apt finds no libraries: $(tail -n 3 "$dir/apt/update.log")"
    mapfile -t names < <(sed -n 's/^Inst \([^ :]*\).*/\1/p' <<<"$names" | grep -E "$wanted")
    (cd "$dir/apt/archives" && own_apt download "${names[@]}") || skip "the download failed"
    rm -rf "$sysroot.new"
    mkdir -p "$sysroot.new/usr/lib"
    ln -s usr/lib "$sysroot.new/lib"
    for file in "$dir"/apt/archives/*.deb; do
        dpkg-deb --fsys-tarfile "$file" | tar -x --keep-directory-symlink --no-same-owner -C "$sysroot.new"
    done
    printf '%s\n' "${packages[*]}" >"$sysroot.new/packages"
    rm -rf "$sysroot"
    mv "$sysroot.new" "$sysroot"
    rm -rf "$dir/apt"
}

# ---------------------------------------------------------------- building

# The compiler's own copy of libc's headers and libraries is of this machine's release: those of the
# sysroot come first. Programs name the sysroot's loader and libraries, so that they run from there.
configure_build() {
    local lib=$sysroot/usr/lib/$triplet cc="$compiler --sysroot=$sysroot" loader
    loader=$(find "$sysroot/usr/lib" "$lib" -maxdepth 1 -name 'ld-linux*.so.*' | head -n 1)
    cc+=" -nostdinc -isystem $($compiler -print-file-name=include)"
    cc+=" -isystem $sysroot/usr/include/$triplet -isystem $sysroot/usr/include -B$lib"
    [ -z "${CCACHE_DIR:-}" ] || cc="ccache $cc"
    mkdir -p "$dir/build"
    cd "$dir/build"
    PKG_CONFIG_LIBDIR=$lib/pkgconfig:$sysroot/usr/share/pkgconfig PKG_CONFIG_SYSROOT_DIR=$sysroot \
        "$top/configure" --host="$host" --sysconfdir=/etc --localstatedir=/var --enable-werror \
        CC="$cc" CFLAGS="$cflags" \
        LDFLAGS="-Wl,--dynamic-linker=$loader -Wl,--disable-new-dtags -Wl,-rpath,$lib" \
        >configure.log 2>&1 || {
        tail -n 5 configure.log
        return 1
    }
}

# ---------------------------------------------------------------- tests

find_qemu() {
    local name=$arch
    case $arch in
    arm64) name=aarch64 ;;
    armhf) name=arm ;;
    esac
    command -v "qemu-$name" || command -v "qemu-$name-static"
}

# For binfmt_misc: what begins like a program of this architecture is run by qemu.
binfmt_rule() {
    local class=1 machine=03
    [ "$arch" != armhf ] || machine=28
    [ "$arch" != arm64 ] || class=2 machine=b7
    printf '%s' ':ephor:M::\x7fELF\x0'$class'\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\x'$machine'\x00' \
        ':\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff:'"$qemu:PF"
}

# In a user namespace, where the rule holds alone (Linux 6.7 and later): the machine stays as it is.
# Root gets one with all users, which tests of servers need; others are themselves.
run_here() { # COMMAND...
    local user back=() holder='' status=0
    if [ "$(id -u)" = 0 ]; then
        unshare --user sleep infinity &
        holder=$!
        until [ "$(readlink "/proc/$holder/ns/user")" != "$(readlink /proc/self/ns/user)" ]; do
            sleep 0.01
        done
        echo 0 0 65536 | tee "/proc/$holder/uid_map" >"/proc/$holder/gid_map"
        user=(nsenter --user --target "$holder")
    else
        user=(unshare --user --map-root-user)
        back=(unshare --user --map-user="$(id -u)" --map-group="$(id -g)")
    fi
    # shellcheck disable=SC2016 # the inner shell expands it
    "${user[@]}" unshare --mount --net --pid --fork --kill-child --mount-proc bash -c '
        ip link set lo up
        if [ -n "$0" ]; then
            mount -t binfmt_misc binfmt_misc /proc/sys/fs/binfmt_misc || exit
            printf %s "$0" >/proc/sys/fs/binfmt_misc/register || exit
        fi
        exec "$@"' "$rule" "${back[@]}" "$@" || status=$?
    [ -z "$holder" ] || kill "$holder"
    return $status
}

# What an emulator cannot show: TEST: WHY.
list_impossible() {
    printf '%s: qemu does not know the socket option %s\n' test_holder IPV6_MULTICAST_IF \
        test_neighbours IPV6_MULTICAST_IF test_mysql TCP_INFO test_mysql_8_4 TCP_INFO test_postgres TCP_INFO
    # it makes vfork a fork
    printf '%s: qemu does not tell when a program cannot start\n' test_exec test_plugin test_resident
    printf '%s: a limit of memory hits qemu\n' test_machine_scale
    [ "$("$qemu" --version | sed -n 's/.* version \([0-9]*\).*/\1/p')" -ge 10 ] ||
        printf '%s: programs are started with a pidfd, which qemu knows since version 10\n' \
            test_actor test_checker test_commands test_holds test_hours test_providers test_remote_check \
            test_shipped
}

run_tests() {
    local tests names qemu='' rule='' impossible='' passed failed
    if ! ./ephorctl --version >/dev/null 2>&1; then
        qemu=$(find_qemu) || skip "install qemu-user to run its programs"
        rule=$(binfmt_rule)
        impossible=$(list_impossible)
    fi
    mapfile -t tests < <(sed -n 's/^\(test_[a-z0-9_]*\)_SOURCES = .*/\1/p' Makefile)
    make -j"$(nproc)" "${tests[@]}" resident_c
    run_here ./ephorctl --version || skip "this kernel does not run its programs"
    names=$(printf '%s\n' "${tests[@]}" | grep -vxFf <(cut -d: -f1 <<<"$impossible") | tr '\n' ' ')
    rm -f ./test_*.trs
    # Twice, since an emulator on a busy machine misses deadlines.
    run_here make -k check TESTS="$names" check_PROGRAMS= check_LIBRARIES= >check.log ||
        run_here make -k recheck TESTS="$names" check_PROGRAMS= check_LIBRARIES= >recheck.log || true
    passed=$(cat ./test_*.trs | grep -c '^:test-result: PASS' || true)
    failed=$(cat ./test_*.trs | grep -cE '^:test-result: (FAIL|ERROR)' || true)
    sed 's/^./SKIP: &/' <<<"$impossible"
    for result in $(grep -lE '^:test-result: (FAIL|ERROR|SKIP)' ./test_*.trs); do
        tail -n 20 "${result%.trs}.log"
    done
    printf '%s passed, %s failed\n' "$passed" "$failed"
    [ "$failed" = 0 ] && [ "$passed" -gt 0 ]
}

is_test=no
cflags="-O2 -g0"
base=$top/build/cross
while [ $# -gt 0 ]; do
    case $1 in
    --test) is_test=yes ;;
    --dir) base=$2 && shift ;;
    --cflags) cflags=$2 && shift ;;
    --help) usage && exit ;;
    -*) usage >&2 && exit 1 ;;
    *) break ;;
    esac
    shift
done
[ $# -ge 1 ] || { usage >&2 && exit 1; }
arch=$1
suite=${2:-$(. /etc/os-release && printf '%s' "${VERSION_CODENAME:-}")}
case $arch in
arm64) triplet=aarch64-linux-gnu host=$triplet ;;
armhf) triplet=arm-linux-gnueabihf host=$triplet ;;
i386) triplet=i386-linux-gnu host=i686-linux-gnu ;;
*) skip "it is not one of arm64, armhf, i386" ;;
esac
compiler=$host-gcc
command -v "$compiler" >/dev/null || skip "install gcc-$host"
mkdir -p "$base"
dir=$(cd "$base" && pwd)/$arch-$suite
sysroot=$dir/sysroot
mkdir -p "$dir"
[ "$(cat "$sysroot/packages" 2>/dev/null)" = "${packages[*]}" ] || fetch_libraries
[ -x "$top/configure" ] || (cd "$top" && ./autogen.sh)
[ -e "$dir/build/config.status" ] || configure_build || exit 1
cd "$dir/build"
make -j"$(nproc)" "${@:3}"
[ $is_test = no ] || run_tests
