#!/bin/bash
# In a fresh Debian with the packages in /debs (run.sh): what they contain and pull in, and what installation,
# upgrade, downgrade, removal and purge do. Nothing runs here; guest.sh has systemd.
#
#   installed.sh VERSION LATER-VERSION COMMIT
set -uo pipefail
version=$1 later=$2 commit=$3
# shellcheck source=tests/platforms/guest_expect.sh
. /guest_expect.sh

has_no_database_client() { ! dpkg-query -W libpq5 libmariadb3 2>/dev/null | grep -E '\s[0-9]'; }

has_users() {
    getent passwd ephor ephor-checker ephor-plugins ephor-actor ephor-status && getent group ephor
}

has_files() { # FILE...
    ls -dL "$@"
}

# Paths below /usr that belong to Ephor, and links between documents.
has_what_documents_name() {
    local docs=/usr/share/doc/ephor file
    # shellcheck disable=SC2046 # no blanks in these names, but patterns
    has_files $({ zcat /usr/share/man/man?/ephor*; cat $docs/*.md; } |
        grep -oE '/usr/(share/doc|share|lib|libexec)/ephor[a-zA-Z0-9_./*-]*[a-z0-9]' | sort -u |
        grep -vx /usr/lib/ephor-removed) || return
    ! zgrep -E '(^|[^/])(doc|etc/samples)/' /usr/share/man/man?/ephor* || return
    for file in "$docs"/*.md "$docs"/decisions/*.md; do
        (cd "${file%/*}" && xargs -r ls -d) < <(grep -oP '\]\(\K[^)#:]+(?=[)#])' "$file") || return
    done
}

# Nothing listens there.
check_database() { # TYPE
    cat >/root/database.conf <<CONF
name = "test";
nodes : { here : { address = "127.0.0.1"; transport = "none"; checks = [ "db" ]; }; };
checks : { db : { type = "$1"; scope = "node"; user = "test"; port = 1; }; };
CONF
    unshare --net ephorctl check run db here --config /root/database.conf
}

is_installed() { # VERSION
    ephord --version | grep -F " $1 " && dpkg-query -W -f '${Status} ${Version}' ephor | grep -x "install ok installed $1"
}

keeps_data() { has_files /etc/ephor/ephor.conf /var/lib/ephor/log.db && has_users; }

expect "apt installs ephor-node alone" install_package this ephor-node
expect "it runs" says "ephor-node $version" /usr/libexec/ephor/ephor-node --version
expect "so does the command" says "ephor-node $version" ephor-node --version
expect "no library of the daemon comes with it" eval '! ls /usr/lib/*/libuv.so*'
expect "apt installs ephor" says 'ephorctl setup' install_package this ephor
expect "no database client comes with it" has_no_database_client
expect "no header comes with it" eval '! ls /usr/include/ephor*'
expect "it creates the users" has_users
expect "ephord knows its version and commit" says "$version (commit $commit)" ephord --version
expect "it has what setup and operators need" has_files /etc/ephor /usr/bin/ssh-keyscan \
    /usr/share/man/man{8/{ephord,ephorctl,ephor-gate,ephor-node}.8,5/ephor.conf.5,7/ephor-{plugins,providers}.7}.gz \
    /usr/lib/ephor/providers/{aws,hetzner,openstack,rfc2136,route,ephor_provider.py} \
    /usr/share/doc/ephor/{README,NEWS,SECURITY,operations}.md /usr/share/ephor/examples/{ephor,reference}.conf \
    /usr/share/{bash-completion/completions/ephorctl.bash,zsh/vendor-completions/_ephorctl} \
    /usr/share/fish/vendor_completions.d/ephorctl.fish /usr/lib/ephor/plugins/check_ephor \
    /usr/libexec/ephor/ephor-node-portable
expect "what documents refer to is installed" has_what_documents_name
expect "systemd-analyze accepts the unit without a remark" \
    eval '! systemd-analyze verify --man=no ephor.service 2>&1 | grep . && systemd-analyze verify --man=no ephor.service'
for type in postgres mysql; do
    expect "a $type check names the missing package" says 'package ephor-database-checks' check_database $type
done
expect "apt installs the other packages" install_package this ephor-database-checks ephor-dev
for type in postgres mysql; do
    expect "a $type check then tries to connect" says 'unreachable' check_database $type
done
expect "the headers are there" has_files /usr/include/ephor_{check,resident}.h

expect "an upgrade works" install_package later ephor
expect "so does a downgrade while nothing is stored" install_package this ephor
mkdir -p /var/lib/ephor
echo data >/var/lib/ephor/log.db
echo 'nonsense;' >/etc/ephor/ephor.conf
expect "an upgrade warns of a configuration that it rejects" says 'not restarted' install_package later ephor
expect "a downgrade is refused" says 'nothing was changed' install_package this ephor
expect "the later version stays" is_installed "$later"
expect "the downgrade can be forced" eval 'EPHOR_DOWNGRADE=yes install_package this ephor'
expect "the earlier version is back" is_installed "$version"

expect "apt removes it" apt-get remove --yes ephor
expect "configuration, data and users stay" keeps_data
expect "a purge says what stays" says '/var/lib/ephor was kept' apt-get purge --yes ephor 'ephor-*'
expect "they stay then, too" keeps_data
expect "nothing else does" eval '! find /usr /etc/systemd -name "*ephor*" | grep .'
finish
