"""What serves pages and files."""
from __future__ import annotations

import subprocess
from collections.abc import Callable

from guest import CRITICAL, OK, UNKNOWN, Guest, software

HTTP = 'type = "http"; url = "http://localhost/";'
HTTPS = 'type = "http"; url = "https://localhost/";'


def ask_pages(place: Guest, status_without_application: str) -> None:
    """What both web servers are set up for."""
    place.expect("healthy", OK, f'{HTTP} body = "well";')
    place.expect("healthy", OK, f'{HTTPS} body = "well"; {place.ca}')
    place.expect("certificate of an unknown CA", CRITICAL, HTTPS)
    place.expect("page missing", CRITICAL, 'type = "http"; url = "http://localhost/none";', "404")
    secret = 'type = "http"; url = "http://localhost/secret/";'
    place.expect("authentication enabled", OK, secret + place.login("ephor", "right"))
    place.expect("authentication enabled", UNKNOWN, secret)
    place.expect("wrong password", UNKNOWN, secret + place.login("ephor", "wrong"))
    place.expect("application behind it is down", CRITICAL, 'type = "http"; url = "http://localhost/app";',
                 status_without_application)
    own = 'type = "http"; url = "https://localhost:444/";'
    place.expect("client certificate required", OK, f"{own} {place.ca} {place.client_cert}")
    place.expect("client certificate required", UNKNOWN, own + place.ca)


@software("nginx", "nginx-light|nginx", tier="quick")
def nginx(place: Guest) -> None:
    cert, key = place.certificate()
    place.write("/srv/index.html", "all is well\n")
    place.write("/srv/secret/index.html", "all is well\n")
    place.write("/srv/users", "ephor:{PLAIN}right\n")
    place.write("/srv/nginx.conf", f"""user www-data; daemon off; error_log stderr; pid /srv/pid;
events {{ }}
http {{
  access_log off; root /srv; ssl_certificate {cert}; ssl_certificate_key {key};
  server {{ listen 80; listen 443 ssl;
    location /secret/ {{ auth_basic x; auth_basic_user_file /srv/users; }}
    location /app {{ proxy_pass http://127.0.0.1:8080; }} }}
  server {{ listen 444 ssl; ssl_verify_client on; ssl_client_certificate {cert}; }}
}}
""")
    server = place.start("nginx", "-c", "/srv/nginx.conf", port=80)
    ask_pages(place, "502")
    place.hang(server, HTTP)
    place.stop(server)
    place.expect("stopped", CRITICAL, HTTP, "refused")


@software("Apache", "apache2")
def apache(place: Guest) -> None:
    cert, key = place.certificate()
    place.write("/srv/index.html", "all is well\n")
    place.write("/srv/secret/index.html", "all is well\n")
    place.run("htpasswd", "-bc", "/srv/users", "ephor", "right")
    modules = ("mpm_event", "authn_core", "authn_file", "authz_core", "authz_user", "auth_basic", "dir", "ssl", "proxy",
               "proxy_http", "socache_shmcb")
    load = "".join(f"LoadModule {name}_module /usr/lib/apache2/modules/mod_{name}.so\n" for name in modules)
    place.write("/srv/apache.conf", f"""{load}ServerName localhost
PidFile /srv/pid
ErrorLog /dev/stderr
User www-data
Group www-data
Listen 80
Listen 443
Listen 444
StartServers 1
ServerLimit 1
ThreadsPerChild 4
MaxRequestWorkers 4
MinSpareThreads 1
MaxSpareThreads 4
DocumentRoot /srv
DirectoryIndex index.html
ProxyPass /app http://127.0.0.1:8080
<Location /secret>
  AuthType Basic
  AuthName x
  AuthUserFile /srv/users
  Require valid-user
</Location>
<VirtualHost *:443>
  SSLEngine on
  SSLCertificateFile {cert}
  SSLCertificateKeyFile {key}
</VirtualHost>
<VirtualHost *:444>
  SSLEngine on
  SSLCertificateFile {cert}
  SSLCertificateKeyFile {key}
  SSLCACertificateFile {cert}
  SSLVerifyClient require
</VirtualHost>
""")
    server = place.start("apache2", "-DFOREGROUND", "-f", "/srv/apache.conf", port=80)
    ask_pages(place, "503")
    with place.connections(80, 20) as sockets:
        for each in sockets:
            each.sendall(b"GET / HTTP/1.1\r\n")
        place.expect("connection limit reached", CRITICAL, f'{HTTP} timeout = "500ms";')
    place.hang(server, HTTP)
    place.stop(server)
    place.expect("stopped", CRITICAL, HTTP, "refused")


@software("HAProxy", "haproxy", tier="quick")
def haproxy(place: Guest) -> None:
    cert, key = place.certificate()
    place.run("sh", "-c", f"cat {cert} {key} >/srv/both.pem")
    place.write("/srv/haproxy.cfg", """global
  maxconn 20
defaults
  mode http
  timeout connect 1s
  timeout client 30s
  timeout server 30s
userlist people
  user ephor insecure-password right
frontend web
  bind 127.0.0.1:80
  bind 127.0.0.1:443 ssl crt /srv/both.pem
  monitor-uri /up
  http-request auth unless { path /up /app } or { http_auth(people) }
  use_backend app if { path /app }
  default_backend stats
backend stats
  stats enable
  stats uri /
backend app
  server a 127.0.0.1:8080 check inter 100ms fall 1
""")
    server = place.start("haproxy", "-db", "-f", "/srv/haproxy.cfg", port=80)
    up, app = (f'type = "http"; url = "http://localhost/{path}";' for path in ("up", "app"))
    place.expect("healthy", OK, up)
    place.expect("healthy", OK, f'type = "http"; url = "https://localhost/up"; {place.ca}')
    place.expect("authentication enabled", OK, HTTP + place.login("ephor", "right"))
    place.expect("authentication enabled", UNKNOWN, HTTP)
    place.expect("wrong password", UNKNOWN, HTTP + place.login("ephor", "wrong"))
    place.expect("no server behind it", CRITICAL, app, "503")
    with place.connections(80, 30):
        place.expect("connection limit reached", CRITICAL, f'{up} timeout = "500ms";')
    place.hang(server, up)
    place.stop(server)
    place.expect("stopped", CRITICAL, up, "refused")


FTP = 'type = "ftp";'


def ftp_users(place: Guest) -> None:
    place.run("useradd", "-m", "ephor")
    place.run("chpasswd", given="ephor:right\n")


@software("vsftpd", "vsftpd", "libwrap0", unpacked=["vsftpd"])
def vsftpd(place: Guest) -> None:
    def start(text: str) -> subprocess.Popen[bytes]:
        place.write("/srv/vsftpd.conf", f"""listen=YES
background=NO
listen_address=127.0.0.1
anonymous_enable=NO
local_enable=YES
secure_chroot_dir=/srv/empty
pam_service_name=vsftpd
rsa_cert_file=/etc/ssl/world.pem
rsa_private_key_file=/etc/ssl/world.key
ssl_enable=YES
force_local_logins_ssl=NO
force_local_data_ssl=NO
{text}
""")
        return place.start("vsftpd", "/srv/vsftpd.conf", port=21)

    place.run("install", "-d", "/srv/empty")
    ask_ftp(place, start, tls_only="force_local_logins_ssl=YES", full="max_clients=1", full_for_one="max_per_ip=1")


def ask_ftp(place: Guest, start: Callable[[str], subprocess.Popen[bytes]], tls_only: str, full: str,
            full_for_one: str) -> None:
    """start: with one of these settings, or none."""
    right = place.login("ephor", "right")
    place.certificate()
    ftp_users(place)
    server = start("")
    place.expect("healthy", OK, FTP)
    place.expect("healthy", OK, FTP + right)
    place.expect("healthy", OK, f'{FTP} {right} tls = "start"; {place.ca}')
    place.expect("wrong password", UNKNOWN, FTP + place.login("ephor", "wrong"))
    place.hang(server, FTP)
    place.stop(server)
    place.expect("stopped", CRITICAL, FTP, "refused")
    server = start(tls_only)
    place.expect("TLS only", OK, FTP)
    place.expect("TLS only", UNKNOWN, FTP + right)
    place.expect("TLS only", OK, f'{FTP} {right} tls = "start"; {place.ca}')
    place.stop(server)
    for text, state, what in ((full, CRITICAL, "connection limit reached"),
                              (full_for_one, UNKNOWN, "too many connections from this address")):
        server = start(text)
        with place.connections(21, 1, FTP):
            place.expect(what, state, FTP)
        place.stop(server)


@software("ProFTPD", "proftpd-core|proftpd-basic", "proftpd-mod-crypto|proftpd-basic")
def proftpd(place: Guest) -> None:
    def start(text: str) -> subprocess.Popen[bytes]:
        place.write("/srv/proftpd.conf", f"""Include /etc/proftpd/modules.conf
LoadModule mod_tls.c
ServerType standalone
DefaultAddress 127.0.0.1
UseIPv6 off
User proftpd
Group nogroup
RequireValidShell off
AuthOrder mod_auth_unix.c
ScoreboardFile /srv/scoreboard
PidFile /srv/pid
DelayEngine off
TLSEngine on
TLSRSACertificateFile /etc/ssl/world.pem
TLSRSACertificateKeyFile /etc/ssl/world.key
{text}
""")
        return place.start("proftpd", "-n", "-c", "/srv/proftpd.conf", port=21)

    ask_ftp(place, start, tls_only="TLSRequired on", full="MaxInstances 1", full_for_one="MaxConnectionsPerHost 1")
