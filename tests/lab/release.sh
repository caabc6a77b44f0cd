#!/bin/bash
# Builds an earlier release from the history of this repository, for upgrades in the lab (upgrade.py) and to
# packages (tests/packages/), and for tests/releases/:
#
#   release.sh COMMIT DIR     puts its programs into DIR, and the files of "make install" into DIR/installed.tar,
#                             unless they are there
#   release.sh COMMIT DIR LIBRARY...
#                             builds only these libraries, and keeps them and the source in DIR/source (tests/past/)
set -euo pipefail
top=$(cd "$(dirname "$0")/../.." && pwd)
[ $# -ge 2 ] || { echo "usage: release.sh COMMIT DIR [LIBRARY...]" >&2; exit 1; }
readonly commit=$1 libraries=("${@:3}")
if [ "$commit" = 2adab6d ] && ! grep -qx VERSION_CODENAME=bookworm /etc/os-release; then
    echo "skipped: $commit compiles on Debian 12 only"
    exit 77
fi
mkdir -p "$2"
cd "$2"
if [ ${#libraries[@]} = 0 ]; then
    [ ! -e installed.tar ] || [ ! -e ephorctl ] || exit 0
else
    [ "$(cat source/libraries 2>/dev/null)" != "${libraries[*]}" ] || exit 0
fi
git -C "$top" cat-file -e "$commit^{commit}" 2>/dev/null || {
    echo "release.sh: this clone does not reach back to $commit: git fetch --unshallow" >&2
    exit 1
}
rm -rf source
mkdir -p source/build
git -C "$top" archive "$commit" | tar -x -C source
(
    cd source
    ./autogen.sh
    cd build
    # An upgrade does not depend on optimization, which would triple the time of the build.
    ../configure --prefix=/usr --sysconfdir=/etc --localstatedir=/var CFLAGS="${CFLAGS:--O0}"
    if [ ${#libraries[@]} != 0 ]; then
        make -j"$(nproc)" programs WANTED="${libraries[*]}"
        echo "${libraries[*]}" >../libraries
        exit
    fi
    make -j"$(nproc)"
    make install DESTDIR="$PWD/installed"
    find installed -type f \( -name ephord -o -name ephorctl -o -path '*/libexec/*' \) -exec cp -t ../.. {} +
    tar -C installed -cf installed.tar .
    mv installed.tar ../..
)
[ ${#libraries[@]} != 0 ] || rm -rf source
