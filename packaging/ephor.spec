# From the release archive: rpmbuild -tb ephor-VERSION.tar.xz
# Dependencies have the names of Fedora.
%{!?_unitdir: %global _unitdir %{_prefix}/lib/systemd/system}

Name:           ephor
Version:        0.5.0~dev15
Release:        1%{?dist}
Summary:        Health checks, restarts and failover of services
License:        Apache-2.0
Source0:        %{name}-%{version}.tar.xz

BuildRequires:  gcc
BuildRequires:  gettext
BuildRequires:  make
BuildRequires:  protobuf-c-compiler
BuildRequires:  pkgconfig(check) >= 0.15
BuildRequires:  pkgconfig(gnutls) >= 3.7
BuildRequires:  pkgconfig(jansson) >= 2.13
BuildRequires:  pkgconfig(libcap-ng) >= 0.7
BuildRequires:  pkgconfig(libconfig) >= 1.5
BuildRequires:  pkgconfig(libcurl) >= 7.74
BuildRequires:  pkgconfig(libmariadb) >= 3.3
BuildRequires:  pkgconfig(libmicrohttpd) >= 0.9.70
BuildRequires:  pkgconfig(libmnl) >= 1.0
BuildRequires:  pkgconfig(libnftnl) >= 1.1
BuildRequires:  pkgconfig(nettle) >= 3.4
BuildRequires:  pkgconfig(libpq) >= 14
BuildRequires:  pkgconfig(libprotobuf-c) >= 1.3
BuildRequires:  pkgconfig(libssh2) >= 1.10
BuildRequires:  pkgconfig(libuv) >= 1.40
BuildRequires:  pkgconfig(libidn2) >= 2.2
BuildRequires:  pkgconfig(jose) >= 11
BuildRequires:  pkgconfig(libnghttp2) >= 1.41
BuildRequires:  pkgconfig(libpcre2-8) >= 10.34
BuildRequires:  pkgconfig(libxxhash) >= 0.8
BuildRequires:  pkgconfig(yaml-0.1) >= 0.2.2
BuildRequires:  pkgconfig(openssl) >= 3.0
BuildRequires:  pkgconfig(sqlite3) >= 3.34
BuildRequires:  pkgconfig(libzstd)
BuildRequires:  pkgconfig(zlib)
Requires:       openssh-clients
Requires(post): systemd
Requires(preun): systemd
Requires(post): %{_sbindir}/update-alternatives
Requires(preun): %{_sbindir}/update-alternatives
Recommends:     python3-dns
Suggests:       %{name}-database-checks

%description
Ephor monitors services from one or several controllers, decides by quorum
what is down, explains why, and restarts the service or moves it to another
node with its virtual IP addresses. It runs Nagios plugins and built-in
checks, and works over SSH without an agent on the nodes.

%package node
Summary:        Program that holds the virtual IP addresses of Ephor on a node
Requires(post): %{_sbindir}/update-alternatives
Requires(preun): %{_sbindir}/update-alternatives

%description node
This package is optional on nodes. Controllers start its program over SSH in
place of a shell script, to move many addresses at once and to use less
processor time. At a shutdown it lets them move the services first. It has no
daemon and no configuration.

%package database-checks
Summary:        Checks of Ephor that log in to PostgreSQL, MySQL and MariaDB
Requires:       %{name}%{?_isa} = %{version}-%{release}

%description database-checks
With this package, checks of the types postgres and mysql can log in, to run
queries and to examine roles and replication.

%package devel
Summary:        Headers for writing checks for Ephor in C
BuildArch:      noarch

%description devel
ephor_check.h is for checks that are shared objects, ephor_resident.h for
plugins that keep running. ephor-plugins(7) describes both.

%prep
%setup -q

# noinst_PROGRAMS are those of the test lab.
%build
%configure --docdir=%{_datadir}/doc/%{name} --with-systemdsystemunitdir=%{_unitdir}
%make_build noinst_PROGRAMS=

%install
%make_install noinst_PROGRAMS=
# "make install" uses the folder of Debian's zsh.
mv %{buildroot}%{_datadir}/zsh/vendor-completions %{buildroot}%{_datadir}/zsh/site-functions
for package in ephor ephor-node; do
    install packaging/node_command.sh %{buildroot}%{_libexecdir}/%{name}/$package-command
done

# As in debian/ephor.postinst: only a running ephord is restarted, and only if the new one can start.
%post
%{_libexecdir}/%{name}/ephor-command install %{_libexecdir}/%{name}/ephor-node-portable 10
systemd-sysusers ephor.conf
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload
    if systemctl --quiet is-active ephor.service; then
        if %{_sbindir}/ephord --check-config >/dev/null; then
            systemctl restart ephor.service
        else
            echo "ephor was not restarted: correct the configuration, then run: systemctl restart ephor" >&2
        fi
    fi
fi
exit 0

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
    systemctl disable --now ephor-commands.socket ephor.service ephor-handover.service
fi
[ "$1" != 0 ] || %{_libexecdir}/%{name}/ephor-command remove %{_libexecdir}/%{name}/ephor-node-portable
exit 0

%post node
%{_libexecdir}/%{name}/ephor-node-command install %{_libexecdir}/%{name}/ephor-node 20
[ "$1" != 1 ] || systemctl --quiet enable ephor-node-handover.service
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload
    ! systemctl --quiet is-enabled ephor-node-handover.service || systemctl --no-block start ephor-node-handover.service
fi
exit 0

%preun node
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
    systemctl disable --now ephor-node-handover.service
fi
[ "$1" != 0 ] || %{_libexecdir}/%{name}/ephor-node-command remove %{_libexecdir}/%{name}/ephor-node
exit 0

%files
%license LICENSE
%doc %{_datadir}/doc/%{name}
%dir %{_sysconfdir}/%{name}
%dir %{_sysconfdir}/%{name}/conf.d
%{_bindir}/ephorctl
%{_sbindir}/ephord
%{_libexecdir}/%{name}
%exclude %{_libexecdir}/%{name}/ephor-node
%exclude %{_libexecdir}/%{name}/ephor-node-command
%exclude %{_libexecdir}/%{name}/ephor-node-handover
%dir %{_prefix}/lib/%{name}
%dir %{_prefix}/lib/%{name}/checks
%{_prefix}/lib/%{name}/plugins
%{_prefix}/lib/%{name}/discovery
%{_prefix}/lib/%{name}/providers
%{_prefix}/lib/%{name}/databases
%{_prefix}/lib/sysusers.d/ephor.conf
%{_unitdir}/ephor.service
%{_unitdir}/ephor-commands.service
%{_unitdir}/ephor-commands.socket
%{_unitdir}/ephor-handover.service
%dir %{_unitdir}/session-.scope.d
%{_unitdir}/session-.scope.d/ephor-handover.conf
%{_datadir}/%{name}
%{_datadir}/ansible
%{_datadir}/bash-completion/completions/ephorctl.bash
%{_datadir}/fish/vendor_completions.d/ephorctl.fish
%{_datadir}/zsh/site-functions/_ephorctl
%{_mandir}/man[578]/ephor*

%files node
%license LICENSE
%dir %{_libexecdir}/%{name}
%{_libexecdir}/%{name}/ephor-node
%{_libexecdir}/%{name}/ephor-node-command
%{_libexecdir}/%{name}/ephor-node-handover
%{_unitdir}/ephor-node-handover.service
%dir %{_unitdir}/session-.scope.d
%{_unitdir}/session-.scope.d/ephor-node-handover.conf

%files database-checks
%{_prefix}/lib/%{name}/checks/*.so

%files devel
%license LICENSE
%{_includedir}/ephor_check.h
%{_includedir}/ephor_resident.h
