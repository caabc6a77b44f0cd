#!/bin/bash
# The first release, for upgrades in the lab (upgrade.py) and to packages (tests/packages/):
#
#   first_release.sh BUILD      makes BUILD/first-release/ephord and installed.tar, which has the files of
#                               "make install", unless they are there
#
# Its sources are in the history of this repository; they compile on Debian 12.
set -euo pipefail
readonly commit=2adab6d
top=$(cd "$(dirname "$0")/../.." && pwd)
[ $# = 1 ] || { echo "usage: first_release.sh BUILD" >&2; exit 1; }
mkdir -p "$1/first-release"
cd "$1/first-release"
[ ! -e installed.tar ] || exit 0
git -C "$top" cat-file -e "$commit^{commit}" 2>/dev/null || {
    echo "first_release.sh: this clone does not reach back to $commit: git fetch --unshallow" >&2
    exit 1
}
mkdir -p source/build
git -C "$top" archive "$commit" | tar -x -C source
cd source
./autogen.sh
cd build
../configure --prefix=/usr --sysconfdir=/etc --localstatedir=/var
make -j"$(nproc)" install DESTDIR="$PWD/installed"
tar -C installed -cf installed.tar .
mv ephord installed.tar ../..
rm -rf ../../source
