# Installs ephor-node for "ephorctl setup" and "ephorctl node add". The gate does not contain this
# program, because it would let the SSH key run anything.
#   node:     packaged        the package provides ephor-node, and a copy would not be used; or
#             waiting
#   ephorctl: BYTES LINES     the file follows in so many lines of base64
#   node:     copied VERSION
# At any time the node may answer "failed WHY" instead. An earlier copy then stays as it is.
PATH=/usr/sbin:/usr/bin:/sbin:/bin; export PATH
LC_ALL=C; export LC_ALL
umask 022
folder=/usr/local/lib/ephor
new=$folder/ephor-node.$$
fail() {
    # shellcheck disable=SC2048,SC2086 # This joins the lines of an error.
    (set -f; set -- $*; printf 'failed %s\n' "$*")
    exit 1
}

for program in /usr/libexec/ephor/ephor-node /usr/libexec/ephor/ephor-node-portable; do
    if $program --version >/dev/null 2>&1; then echo packaged; exit 0; fi
done
[ -O / ] || fail "it needs root: set ssh.sudo = true"
echo waiting
read -r bytes lines || exit 0

trap 'rm -f "$new"' EXIT
trap 'exit 1' HUP PIPE TERM
why=$({ mkdir -p $folder && head -n "$lines" | base64 -d >"$new" && chmod 755 "$new"; } 2>&1) || fail "$why"
[ $(($(wc -c <"$new"))) = "$bytes" ] || fail "the file is incomplete"
version=$("$new" --version 2>&1 </dev/null) ||
    fail "it does not run on this node ($(uname -m)): ${version##*"$new: "};" \
        "install the package ephor-node for the node's architecture and release"
sync "$new" 2>/dev/null
why=$(mv -f "$new" $folder/ephor-node 2>&1) || fail "$why"
echo "copied $version"
