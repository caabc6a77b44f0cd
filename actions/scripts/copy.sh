# Installs ephor-node for "ephorctl setup" and "ephorctl node add"; see dialogue.sh. After a failure an earlier copy
# stays as it is.
folder=/usr/local/lib/ephor
new=$folder/ephor-node.$$
for program in /usr/libexec/ephor/ephor-node /usr/libexec/ephor/ephor-node-portable; do
    ! $program --version >/dev/null 2>&1 || finish "ephor-node is installed from its package; update it there"
done
need_root
parent=$folder
while [ ! -d "$parent" ]; do parent=$(dirname "$parent"); done
case ,$(findmnt -n -o OPTIONS -T "$parent" 2>/dev/null | tail -n 1), in
*,ro,* | *,noexec,*) fail "$folder is mounted read-only or with noexec: install the package ephor-node" ;;
esac
if [ -e $folder/ephor-node ]; then receive "$new" again; else receive "$new" "$(uname -m)"; fi
chmod 755 "$new"
version=$("$new" --version 2>&1 </dev/null) ||
    fail "it does not run on this node ($(uname -m)): ${version##*"$new: "};" \
        "install the package ephor-node for the node's architecture and release"
replace $folder/ephor-node
finish "$version is installed in $folder; controllers that are running use it after their next restart"
