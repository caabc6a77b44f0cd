#!/bin/bash
# Builds the packages of this checkout, and tests them on fresh installations of Debian. Needs root.
#
#   run.sh BUILD [PART]...        all parts, unless some are named; RELEASES="trixie" for one release
#
#   archive   "make dist" gives the same bytes twice, and its programs will know the commit
#   rpm       rpmbuild makes packages of that archive
#   amd64     git clone and dpkg-buildpackage, with nothing installed but Build-Depends; lintian
#   arm64     the same with a cross compiler; the programs start under qemu
#   install   contents, dependencies and life cycle of the packages (installed.sh)
#   lab       ephorctl setup, and rolling upgrades (scenarios.py)
#   systemd   setup, upgrade and removal in a virtual machine (guest.sh)
#
# The last three use the packages of "amd64". Packages, logs and installations are in BUILD/packages. The
# installations are kept for the next run (9 GB); remove BUILD/packages/roots to get current ones.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
top=$(cd "$here/../.." && pwd)
readonly here top EXIT_SKIP=77 ALL='archive rpm amd64 arm64 install lab systemd'
# shellcheck source=tests/platforms/roots.sh
. "$top/tests/platforms/roots.sh"
version=$(sed -n '1s/^ephor (\(.*\)) .*/\1/p' "$top/debian/changelog")
later=$(awk -F . '{ print $1 "." $2 + 1 ".0" }' <<<"$version")

need() { # PROGRAM PACKAGE
    command -v "$1" >/dev/null || {
        echo "$1 missing: apt-get install $2"
        exit $EXIT_SKIP
    }
}

# ---------------------------------------------------------------- installations

apt_in() { # DIR ARGUMENT...
    run_in "$1" DEBIAN_FRONTEND=noninteractive apt-get -y -qq --no-install-recommends "${@:2}"
}

make_base() {
    need debootstrap debootstrap
    [ ! -e "$base/ready" ] || return 0
    rm -rf --one-file-system "$base"
    bootstrap "$suite" "$base"
    cp -L /etc/resolv.conf "$base/etc/resolv.conf"
    echo force-unsafe-io >"$base/etc/dpkg/dpkg.cfg.d/unsafe-io"
    apt_in "$base" update
    touch "$base/ready"
}

# Sets "root" to a copy of the minimal installation, which is made once.
use_root() { # PURPOSE [PACKAGE]...
    make_base
    root=$base-$1
    if [ ! -d "$root" ]; then
        rm -rf --one-file-system "$root.new"
        cp -a "$base" "$root.new"
        mv "$root.new" "$root"
    fi
    [ $# = 1 ] || apt_in "$root" install "${@:2}"
}

# Sets "root" to a minimal installation with the packages in /debs. What they depend on is downloaded but not
# installed, so that apt works there without a network.
use_fresh_root() { # PURPOSE [PACKAGE]...
    use_root "$@"
    [ -d "$debs/later" ] || { echo "there are no packages yet: run the part amd64" && exit 1; }
    rm -rf "$root/debs"
    mkdir "$root/debs"
    cp -r "$debs/amd64" "$root/debs/this"
    cp -r "$debs/later" "$root/debs/later"
    apt_in "$root" install --download-only "/debs/this/ephor_${version}_amd64.deb" \
        "/debs/this/ephor-node_${version}_amd64.deb" "/debs/this/ephor-database-checks_${version}_amd64.deb"
}

# ---------------------------------------------------------------- building

commit_all() { # DIR
    git -C "$1" add --all
    git -C "$1" -c user.name=test -c user.email=test commit --quiet --no-gpg-sign --message test
}

# A repository with what is not committed yet, too.
make_origin() { # DIR
    rm -rf "$1"
    copy_checkout "$1"
    git -C "$1" init --quiet
    commit_all "$1"
}

# The next release, made as CONTRIBUTING.md says. Its programs are of another build.
make_later() { # DIR
    sed -i "/^AC_INIT/s/$version/$later/" "$1/configure.ac"
    sed -i "1s/$version/$later/" "$1/debian/changelog"
    echo "/* $later */" >>"$1/orchestrator/ephord.c"
    commit_all "$1"
}

# As an ordinary user, from the repository /home/origin of "root".
build_debs() { # OUTPUT OPTION...
    chown -R nobody "$root/home"
    run_in "$root" HOME=/home PATH=/usr/lib/ccache:/usr/bin:/bin setpriv --reuid=nobody --regid=nogroup \
        --clear-groups sh -ec 'rm -rf /home/work && mkdir /home/work && cd /home/work
            git clone file:///home/origin ephor && cd ephor && dpkg-buildpackage -us -uc -b "$@"
            echo "files that git sees after the build:" && ! git status --porcelain | grep .' sh "${@:2}"
    rm -rf "$1" "$root/home/work/ephor"
    mkdir -p "$debs"
    mv "$root/home/work" "$1"
}

# That of the release itself.
lint() ( # DIR
    use_root lintian lintian
    rm -rf "$root/debs"
    cp -r "$1" "$root/debs"
    run_in "$root" sh -c 'lintian --allow-root --display-info --fail-on error,warning /debs/*.changes'
)

test_amd64() {
    use_root amd64 git ccache
    make_origin "$root/home/origin"
    apt_in "$root" build-dep /home/origin
    git -C "$root/home/origin" rev-parse HEAD >"$folder/$suite-commit"
    build_debs "$debs/amd64"
    chown -R root "$root/home/origin"
    make_later "$root/home/origin"
    build_debs "$debs/later"
    lint "$debs/amd64"
}

test_arm64() {
    use_root arm64
    run_in "$root" dpkg --add-architecture arm64
    apt_in "$root" update
    apt_in "$root" install git ccache qemu-user crossbuild-essential-arm64
    make_origin "$root/home/origin"
    apt_in "$root" build-dep --host-architecture arm64 /home/origin
    build_debs "$debs/arm64" --host-arch arm64 --build-profiles=cross,nocheck
    dpkg-deb -x "$debs/arm64/ephor_${version}_arm64.deb" "$root/home/work"
    run_in "$root" qemu-aarch64 /home/work/usr/bin/ephorctl version | grep -F "$version"
    run_in "$root" qemu-aarch64 /home/work/usr/sbin/ephord --version | grep -F "$version"
    run_in "$root" qemu-aarch64 /home/work/usr/libexec/ephor/ephor-node-portable --version | grep -F "$version"
    lint "$debs/arm64"
}

make_archive() ( # DIR UMASK
    umask "$2"
    git clone --quiet "$folder/archive/origin" "$1"
    cd "$1"
    ./autogen.sh
    ./configure
    make dist
)

test_archive() {
    local dir=$folder/archive name=ephor-$version
    rm -rf "$dir"
    make_origin "$dir/origin"
    make_archive "$dir/one" 022
    TZ=Asia/Tokyo make_archive "$dir/another" 077
    cmp "$dir/one/$name.tar.xz" "$dir/another/$name.tar.xz"
    tar -xf "$dir/one/$name.tar.xz" -C "$dir"
    [ "$("$dir/$name/packaging/commit.sh" id)" = "$(git -C "$dir/origin" rev-parse HEAD | cut -c 1-12)" ]
    echo "files of the repository that are not in the archive:"
    ! git -C "$dir/origin" ls-files | grep -vxFf <(find "$dir/$name" -type f -printf '%P\n' && echo .gitignore)
}

# Debian's rpm knows no installed packages, so BuildRequires cannot be verified.
test_rpm() {
    local dir=$folder/rpm commit
    need rpmbuild rpm
    rm -rf "$dir"
    rpmbuild -tb --nodeps --define "_topdir $dir" --define "_dbpath $dir/db" \
        "$folder/archive/one/ephor-$version.tar.xz"
    rpm2archive - <"$dir/RPMS/$(uname -m)/ephor-$version-1.$(uname -m).rpm" | tar -xz -C "$dir"
    commit=$(git -C "$folder/archive/origin" rev-parse HEAD | cut -c 1-12)
    "$dir/usr/sbin/ephord" --version | grep -F "$version (commit $commit)"
    echo "database clients that the main package requires:"
    ! rpm --dbpath "$dir/db" -qp --requires "$dir"/RPMS/*/"ephor-$version"-*.rpm | grep -E 'libpq|mariadb'
}

# ---------------------------------------------------------------- using

# Sets "copy" to a copy of "root" that is removed at the end.
copy_root() {
    copy=$root.used
    trap 'rm -rf --one-file-system "$copy" "$copy.disk"' EXIT
    rm -rf --one-file-system "$copy"
    cp -a "$root" "$copy"
}

test_install() {
    use_fresh_root fresh
    copy_root
    install -m 755 "$here/installed.sh" "$top/tests/platforms/guest_expect.sh" "$copy/"
    run_in "$copy" /installed.sh "$version" "$later" "$(cut -c 1-12 "$folder/$suite-commit")"
}

# Its sources compile on Debian 12 only.
add_first_release() { # DIR
    local to=$1
    use_root amd64 libsmartcols-dev
    if [ ! -e "$root/home/first-release/installed.tar" ]; then
        rm -rf "$root/ephor"
        git clone --quiet "$top" "$root/ephor"
        cp "$top/tests/lab/release.sh" "$root/ephor/tests/lab/"
        run_in "$root" tests/lab/release.sh 2adab6d /home/first-release
        rm -rf "$root/ephor"
    fi
    cp "$root/home/first-release/installed.tar" "$to/debs/first-release.tar"
}

test_lab() {
    local names=(setup_guards_a_service between_packages)
    use_fresh_root fresh
    if [ "$suite" = bookworm ]; then
        (add_first_release "$root")
        names+=(first_release_to_the_package)
    fi
    make -C "$build" tests/tools/vipwatch
    EPHOR_ROOT=$root python3 "$here/scenarios.py" --build "$build" --jobs 1 --keep "$folder/lab-failures" "${names[@]}"
}

test_systemd() {
    need qemu-system-x86_64 qemu-system-x86
    need mke2fs e2fsprogs
    use_fresh_root systemd linux-image-cloud-amd64 initramfs-tools systemd-sysv dbus iproute2 iputils-arping \
        openssh-server nginx-light procps
    copy_root
    boot "$copy" "$here/guest.sh"
}

# ---------------------------------------------------------------- the whole

if [ "${1:-}" = --one ]; then # BUILD PART SUITE: ourselves, so that "set -e" holds
    build=$2 folder=$2/packages suite=$4
    base=$folder/roots/$suite debs=$folder/debs/$suite
    "test_$3"
    exit
fi
[ $# -gt 0 ] || { echo "usage: run.sh BUILD [PART]..." >&2 && exit 1; }
[ "$(id -u)" = 0 ] || { echo "skipped: the tests of packages need root" && exit $EXIT_SKIP; }
mkdir -p "$1/packages/roots"
build=$(cd "$1" && pwd)
passed=0 failed=0
parts=${*:2}
for part in ${parts:-$ALL}; do
    [[ " $ALL " == *" $part "* ]] || { echo "unknown part '$part'; there are: $ALL" >&2 && exit 1; }
    suites=${RELEASES:-bookworm trixie}
    [ "$part" != archive ] && [ "$part" != rpm ] || suites=here
    for suite in $suites; do
        begin=$SECONDS status=0 log=$build/packages/$part-$suite.log
        timeout --foreground --kill-after=30 "${MINUTES:-60}m" "$0" --one "$build" "$part" "$suite" \
            >"$log" 2>&1 </dev/null || status=$?
        case $status in
        0) result=passed passed=$((passed + 1)) ;;
        "$EXIT_SKIP") result="skipped: $(tail -n 1 "$log")" ;;
        *) result="FAILED: see $log" failed=$((failed + 1)) ;;
        esac
        printf '%-8s %-9s %4d s  %s\n' "$part" "$suite" $((SECONDS - begin)) "$result"
    done
done
echo "$passed passed, $failed failed"
[ $failed = 0 ]
