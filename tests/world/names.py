"""Names, directories and the time."""
from __future__ import annotations

import subprocess

from guest import CRITICAL, OK, UNKNOWN, Guest, software

DNS = 'type = "dns"; query = "www.example.org"; expect = "192.0.2.80";'


def ask_dns(place: Guest, long_text: bool = True) -> None:
    """What all servers of names have to answer."""
    place.expect("healthy", OK, DNS)
    place.expect("healthy", OK, 'type = "dns"; query = "www.example.org"; record = "AAAA"; expect = "2001:DB8:0::80";')
    if long_text:
        place.expect("an answer longer than a packet", OK,
                     f'type = "dns"; query = "long.example.org"; record = "TXT"; expect = "{"x" * 200 + "y" * 200}";')
    place.expect("no such name", CRITICAL, 'type = "dns"; query = "none.example.org";', "")


ZONE = f"""$TTL 60
@ SOA ns admin 7 3600 600 86400 60
@ NS ns
ns A 127.0.0.1
www A 192.0.2.80
www AAAA 2001:db8::80
long TXT "{"x" * 200}" "{"y" * 200}"
long TXT "{"z" * 200}" "{"v" * 200}"
long TXT "{"w" * 200}" "{"u" * 200}"
long TXT "{"t" * 200}" "{"s" * 200}"
"""


@software("BIND", "bind9")
def bind(place: Guest) -> None:
    def start(options: str = "", file: str = "/srv/zone") -> subprocess.Popen[bytes]:
        place.write("/srv/named.conf", f"""options {{ directory "/srv"; listen-on {{ 127.0.0.1; }};
            listen-on-v6 {{ none; }};
            dnssec-validation no; pid-file none; session-keyfile "/srv/key"; {options} }}; controls {{ }};
            zone "example.org" {{ type primary; file "{file}"; }};
            zone "copy.example" {{ type secondary; primaries {{ 127.0.0.9; }}; }};""")
        return place.start("named", "-g", "-c", "/srv/named.conf", "-u", "bind", port=53)

    place.write("/srv/zone", ZONE)
    place.run("chown", "bind", "/srv")
    server = start()
    place.wait(lambda: place.check(DNS)[0] == OK, "it has loaded its zone")
    ask_dns(place)
    place.expect("healthy", OK, 'type = "dns"; query = "example.org"; record = "SOA";', "serial=7")
    place.expect("secondary without its data", CRITICAL, 'type = "dns"; query = "www.copy.example";', "SERVFAIL")
    place.hang(server, DNS)
    place.stop(server)
    place.expect("stopped", CRITICAL, DNS)
    server = start(file="/srv/none")
    place.expect("zone not loaded", CRITICAL, DNS, "SERVFAIL")
    place.stop(server)
    server = start("allow-query { 192.0.2.1; };")
    place.wait(lambda: "SERVFAIL" not in place.check(DNS)[1], "it has loaded its zone")
    place.expect("address not allowed", CRITICAL, DNS, "REFUSED")
    place.stop(server)


@software("Unbound", "unbound")
def unbound(place: Guest) -> None:
    def start(more: str = "") -> subprocess.Popen[bytes]:
        texts = "".join(f"""local-data: 'long.example.org TXT "{pair[0] * 200}" "{pair[1] * 200}"'\n"""
                        for pair in ("xy", "zv", "wu"))
        place.write("/srv/unbound.conf", f"""server:
            interface: 127.0.0.1
            chroot: ""
            pidfile: ""
            username: ""
            use-syslog: no
            do-ip6: no
            do-not-query-localhost: no
            local-zone: example.org static
            local-data: "www.example.org A 192.0.2.80"
            local-data: "www.example.org AAAA 2001:db8::80"
            {texts}
            {more}
        forward-zone:
            name: "."
            forward-addr: 127.0.0.9
        """)
        return place.start("unbound", "-d", "-c", "/srv/unbound.conf", port=53)

    server = start()
    ask_dns(place)
    place.expect("no server to forward to", CRITICAL, 'type = "dns"; query = "www.example.net"; timeout = "20s";')
    place.hang(server, DNS)
    place.stop(server)
    place.expect("stopped", CRITICAL, DNS)
    server = start("access-control: 127.0.0.0/8 refuse")
    place.expect("address not allowed", CRITICAL, DNS, "REFUSED")
    place.stop(server)


@software("dnsmasq", "dnsmasq-base")
def dnsmasq(place: Guest) -> None:
    place.run("sh", "-c", "id dnsmasq >/dev/null 2>&1 || useradd --system dnsmasq")
    options = ("dnsmasq", "-d", "-C", "/dev/null", "-h", "-R", "--listen-address=127.0.0.1",
               "--bind-interfaces", "--address=/www.example.org/192.0.2.80",
               "--address=/www.example.org/2001:db8::80", "--local=/example.org/")
    server = place.start(*options, port=53)
    ask_dns(place, long_text=False)
    place.expect("no server to forward to", CRITICAL, 'type = "dns"; query = "www.example.net";', "REFUSED")
    place.hang(server, DNS)
    place.stop(server)
    place.expect("stopped", CRITICAL, DNS)


LDAP = 'type = "ldap";'


@software("OpenLDAP", "slapd", tier="quick")
def openldap(place: Guest) -> None:
    cert, key = place.certificate("openldap")

    def start(more: str = "", access: str = "access to * by * read") -> subprocess.Popen[bytes]:
        place.write("/srv/slapd.conf", f"""include /etc/ldap/schema/core.schema
            modulepath /usr/lib/ldap
            moduleload back_mdb
            moduleload syncprov
            TLSCertificateFile {cert}
            TLSCertificateKeyFile {key}
            {more}
            database mdb
            suffix "dc=example,dc=org"
            rootdn "cn=ephor,dc=example,dc=org"
            rootpw right
            directory /srv/db
            {access}
            overlay syncprov
            """.replace("            ", ""))
        return place.start("slapd", "-d", "0", "-f", "/srv/slapd.conf", "-u", "openldap", "-h",
                           "ldap://127.0.0.1 ldaps://127.0.0.1", port=389)

    place.run("install", "-d", "-o", "openldap", "/srv/db")
    server = start()
    base = f'{LDAP} base = "dc=example,dc=org";'
    login, wrong = (place.login("cn=ephor,dc=example,dc=org", password) for password in ("right", "false"))
    place.expect("without data", OK, LDAP)
    place.expect("without data", CRITICAL, base + login, "no such entry")
    place.expect("without data", UNKNOWN, base, "no such entry")
    place.stop(server)
    place.run("slapadd", "-w", "-f", "/srv/slapd.conf", user="openldap", given="""\
dn: dc=example,dc=org
objectClass: dcObject
objectClass: organization
o: example
dc: example
""")
    server = start()
    place.expect("healthy", OK, LDAP)
    place.expect("healthy", OK, base, "contextCSN")
    place.expect("healthy", OK, base + login, "contextCSN")
    place.expect("healthy", OK, f'{base} tls = "start"; {place.ca}')
    place.expect("healthy", OK, f'{base} tls = "yes"; {place.ca}')
    place.expect("wrong password", UNKNOWN, base + wrong, "wrong user or password")
    place.hang(server, base)
    place.stop(server)
    place.expect("stopped", CRITICAL, base, "refused")
    server = start("disallow bind_anon\nrequire authc")
    place.expect("authentication required", UNKNOWN, LDAP)
    place.expect("authentication required", UNKNOWN, base)
    place.expect("authentication required", OK, base + login)
    place.stop(server)
    server = start("security tls=128")
    place.expect("TLS only", UNKNOWN, base + login)
    place.expect("TLS only", OK, f'{base} {login} tls = "start"; {place.ca}')
    place.stop(server)
    server = start("readonly on")
    place.expect("read-only", OK, base + login)
    place.stop(server)
    server = start(access="access to * by users read by * none")
    place.expect("hidden from strangers", UNKNOWN, base)
    place.stop(server)


NTP = 'type = "ntp";'


@software("chrony", "chrony")
def chrony(place: Guest) -> None:
    def start(text: str) -> subprocess.Popen[bytes]:
        place.write("/srv/chrony.conf", f"allow\ncmdport 0\nbindcmdaddress /\npidfile /srv/pid\n{text}\n")
        return place.start("chronyd", "-x", "-d", "-u", "root", "-f", "/srv/chrony.conf", port=123)

    server = start("local stratum 5")
    place.expect("healthy", OK, NTP, "stratum 5")
    place.hang(server, NTP)
    place.stop(server)
    place.expect("stopped", CRITICAL, NTP)
    server = start("server 127.0.0.9")
    place.expect("not synchronised", CRITICAL, NTP, "not synchronised")
    place.stop(server)


@software("ntpsec", "ntpsec", unpacked=["ntpsec"])
def ntpsec(place: Guest) -> None:
    clock = "refclock local stratum 5 prefer minpoll 3 maxpoll 3\n"

    def start(text: str) -> subprocess.Popen[bytes]:
        place.write("/srv/ntp.conf", f"{text}\n")
        return place.start("ntpd", "-n", "-c", "/srv/ntp.conf", port=123)

    server = start(clock)
    place.wait(lambda: place.check(NTP)[0] == OK, "it is synchronised")
    place.expect("healthy", OK, NTP)
    place.hang(server, NTP)
    place.stop(server)
    place.expect("stopped", CRITICAL, NTP)
    server = start("server 127.0.0.9")
    place.expect("not synchronised", CRITICAL, NTP, "not synchronised")
    place.stop(server)
    server = start(f"{clock}restrict default kod limited\nlimit average 1 burst 2")
    answers: list[tuple[int, str]] = []

    def is_refused() -> bool:
        """It says so once, and then nothing for a while."""
        answers.append(place.check(NTP))
        return "RATE" in answers[-1][1]

    place.wait(is_refused, "it is asked too often")
    place.note("too many questions", "" if answers[-1][0] == UNKNOWN else answers[-1][1])
    place.stop(server)
