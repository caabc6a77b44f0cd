# Takes the place of lease.sh on a node whose last session had ephor-node. A shell needs tens of milliseconds just to
# read that script, and after an outage of the network clients wait for it. The gate does not contain this program.
#   node:     absent          ephor-node does not run any more; the controller then sends lease.sh
PATH=/usr/sbin:/usr/bin:/sbin:/bin; export PATH
LC_ALL=C; export LC_ALL
umask 077
for program in /usr/libexec/ephor/ephor-node /usr/libexec/ephor/ephor-node-portable /usr/local/lib/ephor/ephor-node; do
    if [ -O / ] && [ -x $program ] && $program --version >/dev/null 2>&1; then
        exec $program ephor-lease
    fi
done
echo absent
while read -r _; do :; done
