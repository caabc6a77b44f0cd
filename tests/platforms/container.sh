#!/bin/bash
# Builds the Containerfile with buildah, unpacks the image, and runs container_guest.sh in it:
#
#   container.sh DIR [FOLDER-OF-PACKAGES]
#
# debootstrap makes the base image, and namespaces stand in for a container runtime. Everything is written below DIR.
set -euo pipefail
top=$(cd "$(dirname "$0")/../.." && pwd)
mkdir -p "${1:?usage: container.sh DIR [FOLDER-OF-PACKAGES]}"
dir=$(cd "$1" && pwd)
readonly top dir packages=${2:-$top/build/deb} EXIT_SKIP=77
# Those of Podman, and NET_RAW.
readonly CAPABILITIES=-all,+chown,+dac_override,+fowner,+fsetid,+kill,+net_bind_service,+setfcap,+setgid,+setpcap,\
+setuid,+sys_chroot,+net_raw
# shellcheck source=tests/platforms/roots.sh
. "$top/tests/platforms/roots.sh"

own_buildah() {
    buildah --root "$dir/storage" --runroot "$dir/run" --storage-driver vfs "$@"
}

make_base() {
    local container
    container=$(own_buildah from scratch)
    bootstrap "$(. /etc/os-release && echo "$VERSION_CODENAME")" "$(own_buildah mount "$container")"
    own_buildah commit --quiet --rm "$container" localhost/base
}

if [ "$(id -u)" != 0 ] || ! hash buildah umoci debootstrap; then
    echo "needs root, buildah, umoci and debootstrap"
    exit $EXIT_SKIP
fi
[ $# -gt 1 ] || "$top/quickstart" package
own_buildah inspect localhost/base >/dev/null 2>&1 || make_base
own_buildah build --pull-never --isolation chroot --build-arg BASE=localhost/base -f "$top/Containerfile" \
    -t "oci:$dir/image:ephor" "$packages"
rm -rf --one-file-system "$dir/bundle"
umoci unpack --image "$dir/image:ephor" "$dir/bundle"
mapfile -t entry < <(python3 -c 'import json, sys; print(*json.load(sys.stdin)["process"]["args"], sep="\n")' \
    <"$dir/bundle/config.json")
cp "$top/tests/platforms/container_guest.sh" "$top/tests/platforms/guest_expect.sh" "$dir/bundle/rootfs/"
export -f run_in
unshare --net bash -c 'ip link set lo up && run_in "$@"' container "$dir/bundle/rootfs" \
    setpriv --bounding-set "$CAPABILITIES" /container_guest.sh "${entry[@]}"
