#!/bin/bash
# Builds Ephor against the glibc and the kernel headers of AlmaLinux 9 and with libcurl 7.74, and runs the unit tests:
#
#   el9.sh DIR [TEST]...
#
# The compiler, the other libraries, and the glibc and kernel on which the tests run are those of this machine.
# DIR keeps everything for the next run. JOBS limits the parallel jobs. The last line is "N passed, N failed".
set -euo pipefail
top=$(cd "$(dirname "$0")/../.." && pwd)
mkdir -p "${1:?usage: el9.sh DIR [TEST]...}"
dir=$(cd "$1" && pwd)
shift
jobs=${JOBS:-$(nproc)}
readonly top dir jobs sysroot=$dir/alma/x86_64-conda-linux-gnu/sysroot EXIT_SKIP=77

# The source of Debian 11, from the mirror of this machine.
fetch_curl() {
    local mirror apt=(apt-get -qq -o "Dir::State=$dir/apt" -o "Dir::Cache=$dir/apt" -o Dir::Etc::sourceparts=/dev/null
        -o "Dir::Etc::sourcelist=$dir/apt/sources.list" -o "APT::Sandbox::User=$(id -un)")
    # shellcheck disable=SC2016 # apt expands it
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
    rm -rf "$dir/apt"
    mkdir -p "$dir/apt/lists/partial"
    cd "$dir/apt"
    echo "deb-src ${BULLSEYE_MIRROR:-$mirror} bullseye main" >sources.list
    "${apt[@]}" update
    "${apt[@]}" source --download-only curl
    tar -xf curl_7.74.0.orig.tar.gz
}

# Binaries of that age use OpenSSL 1.1. Ephor shares TLS contexts with libcurl, so both need OpenSSL 3, as on RHEL 9.
build_curl() {
    cd "$dir/apt/curl-7.74.0"
    ./configure --quiet --prefix="$dir/curl" --with-ssl --with-nghttp2 --disable-static --disable-ldap \
        --disable-dependency-tracking --without-librtmp --with-ca-path=/etc/ssl/certs \
        --with-ca-bundle=/etc/ssl/certs/ca-certificates.crt CFLAGS='-O0 -w'
    make -s -j"$jobs" -C lib install
    make -s -C include install
    make -s install-pkgconfigDATA
}

# The libraries of this machine may use symbols of its newer glibc; Ephor's own code must not.
configure_build() {
    local own=x86_64-linux-gnu
    [ -x "$top/configure" ] || (cd "$top" && ./autogen.sh)
    PKG_CONFIG_PATH=$dir/curl/lib/pkgconfig "$top/configure" --quiet --sysconfdir=/etc --localstatedir=/var \
        --enable-werror --without-jose CC="gcc --sysroot=$sysroot -B$sysroot/usr/lib64" \
        CFLAGS='-O0 -Wno-format-truncation -Wno-cpp' \
        CPPFLAGS="-I$dir/curl/include -idirafter /usr/include/$own -idirafter /usr/include" \
        LDFLAGS="-L$dir/curl/lib -L$sysroot/usr/lib64 -L/usr/lib/$own -Wl,--allow-shlib-undefined,-rpath,$dir/curl/lib"
}

if [ "$(uname -m)" != x86_64 ] || ! command -v micromamba >/dev/null; then
    echo "needs amd64 and micromamba"
    exit $EXIT_SKIP
fi
[ -d "$sysroot" ] || micromamba create -q -y -p "$dir/alma" -c conda-forge sysroot_linux-64=2.34
if [ ! -e "$dir/curl/lib/pkgconfig/libcurl.pc" ]; then
    fetch_curl
    build_curl
fi
mkdir -p "$dir/build"
cd "$dir/build"
[ -e Makefile ] || configure_build
tests=("$@")
[ $# -gt 0 ] || mapfile -t tests < <(sed -n 's/^\(test_[a-z0-9_]*\)_SOURCES = .*/\1/p' Makefile)
make -k -j"$jobs"
make -k -j"$jobs" "${tests[@]}" resident_c
ldd ephor-checker | grep -F "$dir/curl/lib/libcurl"
rm -f ./test_*.trs
make -k -j"$jobs" check TESTS="${tests[*]}" check_PROGRAMS= check_LIBRARIES= || true
passed=$(cat ./test_*.trs | grep -c '^:test-result: PASS' || true)
failed=$(cat ./test_*.trs | grep -cE '^:test-result: (FAIL|ERROR)' || true)
printf '%s passed, %s failed\n' "$passed" "$failed"
[ "$failed" = 0 ] && [ "$passed" -gt 0 ]
