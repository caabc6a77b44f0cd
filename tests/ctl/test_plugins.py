#!/usr/bin/env python3
"""Every plugin of Debian's monitoring-plugins-basic and -standard by itself and as a check of Ephor:
state, text and performance data have to be the same. Most of them against servers in a network
namespace of the test's own. Needs root; skipped otherwise. Run from the build directory.

  test_plugins.py [PLUGIN]...   only those, and what they say"""
import concurrent.futures
import json
import os
import re
import shlex
import socket
import ssl
import subprocess
import sys
import threading
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import HANG_S, Daemon, claim, run_cases, wait_for  # noqa: E402

PLUGINS = "/usr/lib/nagios/plugins"
PACKAGES = ("monitoring-plugins-basic", "monitoring-plugins-standard")
ENVIRONMENT = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C"}
STATES = ["ok", "warning", "critical", "unknown"]
SIDE_BY_SIDE = 8

# Exit status by hand, and the command. WORK is a folder, WAY another one for each of the two runs.
# "~": figures change from one run to the next and do not count, but labels, units and thresholds do.
# "?": the exit status depends on what else is installed.
CASES = """
0  check_apt --input-file=WORK/nothing -t 30
2  check_breeze -H 127.0.0.1 -C public -w 1 -c 2
0~ check_by_ssh -t 30 -H 127.0.0.1 -i WORK/key -F WORK/ssh.conf -q -C 'echo "fine | a=1;2;3"'
3  check_by_ssh -H 127.0.0.1 -p 1 -C true
0~ check_clamd -H 127.0.0.1
2  check_clamd -H 127.0.0.1 -p 1
0  check_cluster -s -l all -d 0,2,0 -w 1 -c @3:
2  check_cluster -h -d 1,1,1 -c @2:
0~ check_curl -I 127.0.0.1 -w 5 -c 10
2~ check_curl -I 127.0.0.1 -u /missing -e 200
0~ check_curl -I 127.0.0.1 -S -C 10
?  check_dbi -d none -q 1
2  check_dhcp -i lo -t 1
0~ check_dig -H 127.0.0.1 -l web.example -a 10.1.2.3 -w 5 -c 9
1~ check_dig -H 127.0.0.1 -l web.example -a 10.9.9.9
0~ check_disk -w 0 -c 0 -p /
0~ check_disk -u GB -w 0% -c 0% -W 0% -K 0% -p / -p /dev/shm -p /dev
2~ check_disk -w 100% -c 100% -p /
2  check_disk -w 1 -c 1 -p /no/such
?  check_disk_smb -H 127.0.0.1 -s share
0~ check_dns -s 127.0.0.1 -H web.example -a 10.1.2.3 -w 5 -c 9
2  check_dns -s 127.0.0.1 -H web.example -a 10.9.9.9
0  check_dummy 0
1  check_dummy 1 'with  blanks | and = more'
2  check_dummy 2 'x | a=1;2;3;4;5 b=U'
3  check_dummy 3 "it's | 'it''s'=1.5ms;@~:3;;; c=2c x"
3  check_dummy 9
0~ check_file_age -w 99999999 -c 999999999 -f WORK/nothing
2  check_file_age -f /no/such
3  check_flexlm -F WORK/nothing
0~ check_fping 127.0.0.1 -n 2 -w 5000,50% -c 9000,90%
0~ check_ftp -H 127.0.0.1
2  check_ftp -H 127.0.0.1 -p 1
0~ check_host -w 5000,50% -c 9000,90% 127.0.0.1
2  check_hpjd -H 127.0.0.1
0~ check_http -I 127.0.0.1
0~ check_http -I 127.0.0.1 -s hello -w 5 -c 10 -m 1:9999
1~ check_http -I 127.0.0.1 -u /missing
0~ check_http.deprecated -I 127.0.0.1
2  check_http -I 127.0.0.1 -p 1
0  check_http -I 127.0.0.1 -S -C 10
0~ check_icmp -n 2 -w 5000,50% -c 9000,90% 127.0.0.1
2~ check_icmp -n 1 -t 1 127.0.0.1 198.51.100.1
2  check_ide_smart -d /dev/null
1  check_ifoperstatus -H 127.0.0.1 -k 1000
0  check_ifoperstatus -H 127.0.0.1 -k 1
0  check_ifstatus -H 127.0.0.1
0~ check_imap -H 127.0.0.1 -e '* OK'
2  check_imap -H 127.0.0.1 -p 1
0~ check_ircd -H 127.0.0.1
0~ check_jabber -H 127.0.0.1
2~ check_ldap -H 127.0.0.1 -b o=x -t 5
2~ check_ldaps -H 127.0.0.1 -b o=x -t 5
0~ check_load -w 9999,9999,9999 -c 9999,9999,9999
2~ check_load -r -w 0,0,0 -c 0,0,0
0  check_log -F WORK/messages -O WAY/seen -q error
3  check_log -F /no/such -O WAY/seen -q error
?  check_mailq -M nullmailer -w 1 -c 2
0  check_mrtg -F WORK/mrtg -a AVG -v 1 -w 500 -c 900 -e 99999999
0  check_mrtgtraf -F WORK/mrtg -a AVG -w 500,500 -c 900,900 -e 99999999
2  check_mysql -H 127.0.0.1 -u nobody
2  check_mysql_query -H 127.0.0.1 -u nobody -q 'select 1'
0~ check_nagios -F WORK/nagios -e 99999999 -C tail
0~ check_nntp -H 127.0.0.1
0~ check_nntps -H 127.0.0.1
2  check_nt -H 127.0.0.1 -v CLIENTVERSION -t 2
2  check_ntp -H 127.0.0.1 -t 4
2  check_ntp_peer -H 127.0.0.1 -t 2
2  check_ntp_time -H 127.0.0.1 -t 4
1  check_nwstat -H 127.0.0.1 -v LOAD1
3  check_oracle --tns x
3  check_overcr -H 127.0.0.1
2  check_pgsql -H 127.0.0.1
0~ check_ping -H 127.0.0.1 -p 2 -w 5000,50% -c 9000,90%
2~ check_ping -H 198.51.100.1 -p 1 -w 500,50% -c 900,90%
0~ check_pop -H 127.0.0.1
0  check_procs -C tail -a WORK/nothing -c 1:1
2  check_procs -C nosuch -c 1:
0~ check_procs -m RSS -w 999999999 -v
3  check_radius -H 127.0.0.1 -F WORK/nothing -u a -p b -t 1 -r 1
2  check_real -H 127.0.0.1
?  check_rpc -H 127.0.0.1 -C portmapper
0~ check_rta_multi -n 2 -w 5000,50% -c 9000,90% -H 127.0.0.1
?  check_sensors
0~ check_simap -H 127.0.0.1
0~ check_smtp -H 127.0.0.1
2~ check_smtp -H 127.0.0.1 -p 1
0  check_snmp -H 127.0.0.1 -C public -o 1.3.6.1.2.1.1.6.0 -r here
0  check_snmp -H 127.0.0.1 -C public -o 1.3.6.1.2.1.2.1.0,1.3.6.1.2.1.1.7.0 -w 5,99 -c 9,999 -l 'of it' -u x
2  check_snmp -H 127.0.0.1 -C public -o 1.3.6.1.2.1.2.1.0 -c 100:
0~ check_spop -H 127.0.0.1
0~ check_ssh -H 127.0.0.1
2  check_ssh -H 127.0.0.1 -p 1
0~ check_ssmtp -H 127.0.0.1
0~ check_swap -w 1% -c 0% -n ok
0~ check_tcp -H 127.0.0.1 -p 80 -w 5 -c 9 -s 'GET / HTTP/1.0\\r\\n\\r\\n' -e HTTP/1.1
2  check_tcp -H 127.0.0.1 -p 1
0~ check_time -H 127.0.0.1 -w 9999 -c 99999
2  check_udp -H 127.0.0.1 -p 1 -s x -e y
0~ check_ups -H 127.0.0.1 -u it
0  check_users -w 99999 -c 99999
2~ check_wave -H 127.0.0.1
"""
# Not here, with the reason.
LEFT_OUT = {"check_game": "it crashes without qstat", "check_mssql": "it needs DBD::Sybase"}


# ---------------------------------------------------------------- servers

def serve(port, answers, greeting=b"", tls=None):
    """What is said first, and then to a line that begins with a key of `answers`."""
    listener = socket.create_server(("127.0.0.1", port), backlog=50)

    def talk(connection):
        try:
            connection.settimeout(HANG_S)
            if tls is not None:
                connection = tls.wrap_socket(connection, server_side=True)
            connection.sendall(greeting)
            while piece := connection.recv(4096):
                for key, answer in answers.items():
                    if piece.upper().startswith(key):
                        connection.sendall(answer)
                        break
                if piece.upper().startswith(b"QUIT"):
                    break
        except OSError:
            pass  # plugins go when they know enough
        connection.close()

    def accept():
        while True:
            threading.Thread(target=talk, args=(listener.accept()[0],), daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()


def play_servers(work):
    """Those of which a plugin wants only a few words."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(f"{work}/cert.pem", f"{work}/tls.key")
    smtp = {b"EHLO": b"250 mail.example\r\n", b"HELO": b"250 mail.example\r\n", b"QUIT": b"221 bye\r\n"}
    serve(21, {b"QUIT": b"221 bye\r\n"}, b"220 files.example\r\n")
    serve(25, smtp, b"220 mail.example ESMTP\r\n")
    serve(465, smtp, b"220 mail.example ESMTP\r\n", tls)
    serve(37, {}, (int(time.time()) + 2208988800).to_bytes(4, "big"))
    for port, context in ((110, None), (995, tls)):
        serve(port, {b"QUIT": b"+OK bye\r\n"}, b"+OK ready\r\n", context)
    for port, context in ((119, None), (563, tls)):
        serve(port, {b"QUIT": b"205 bye\r\n"}, b"200 news.example ready\r\n", context)
    for port, context in ((143, None), (993, tls)):
        serve(port, {b"A1 LOGOUT": b"* BYE\r\na1 OK\r\n"}, b"* OK ready\r\n", context)
    serve(3310, {b"PING": b"PONG\n"})
    serve(3493, {b"GET VAR IT UPS.STATUS": b'VAR it ups.status "OL"\n', b"GET VAR": b"ERR VAR-NOT-SUPPORTED\n",
                 b"LIST": b"ERR\n"})
    serve(5222, {b"<STREAM": b"<?xml version='1.0'?><stream:stream xmlns:stream="
                             b"'http://etherx.jabber.org/streams' id='1'>"})
    serve(6667, {b"NICK": b":irc 251 nick :There are 3 users and 1 invisible on 1 server\r\n"
                          b":irc 255 nick :I have 3 clients and 1 servers\r\n"})


def write(path, text, mode=0o644):
    with open(path, "w", encoding="utf-8") as f:
        f.write(text)
    os.chmod(path, mode)


def start(work, *command):
    with open(f"{work}/log", "ab") as log:
        return subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], stdin=subprocess.DEVNULL,
                                stdout=log, stderr=log)


def start_servers(work):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                    "-nodes", "-days", "100", "-subj", "/CN=test", "-keyout", f"{work}/tls.key", "-out",
                    f"{work}/cert.pem"], check=True, capture_output=True)
    for name in ("key", "host"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", f"{work}/{name}"], check=True)
    play_servers(work)
    write(f"{work}/nginx.conf", f"""
        daemon off; user root; worker_processes 1; pid {work}/nginx.pid; events {{ }}
        http {{
            access_log off; client_body_temp_path {work}/t1; proxy_temp_path {work}/t2;
            fastcgi_temp_path {work}/t3; uwsgi_temp_path {work}/t4; scgi_temp_path {work}/t5;
            server {{
                listen 127.0.0.1:80; listen 127.0.0.1:443 ssl;
                ssl_certificate {work}/cert.pem; ssl_certificate_key {work}/tls.key;
                location = / {{ return 200 "hello | a=1\\n"; }}
                location / {{ return 404; }}
            }}
        }}""")
    write(f"{work}/sshd.conf", f"""ListenAddress 127.0.0.1\nHostKey {work}/host\nPidFile none\nUsePAM no
        AuthorizedKeysFile {work}/key.pub\nStrictModes no\nPermitRootLogin yes\n""")
    write(f"{work}/ssh.conf", "StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\n")
    write(f"{work}/snmpd.conf", "rocommunity public 127.0.0.1\nsyslocation here\nsysservices 72\n")
    os.makedirs("/run/sshd", exist_ok=True)
    return [start(work, "nginx", "-c", f"{work}/nginx.conf", "-e", f"{work}/nginx.log"),
            start(work, "/usr/sbin/sshd", "-D", "-e", "-f", f"{work}/sshd.conf"),
            start(work, "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
                  "--user=root", "--pid-file=", "--listen-address=127.0.0.1", "--bind-interfaces",
                  "--address=/web.example/10.1.2.3", "--local=/web.example/"),
            start(work, "env", "MIBS=", f"SNMP_PERSISTENT_DIR={work}", "snmpd", "-f", "-Lo", "-C", "-c",
                  f"{work}/snmpd.conf", "-I", "-smux", "udp:127.0.0.1:161"),
            start(work, "tail", "-f", f"{work}/nothing")]


# ---------------------------------------------------------------- the two ways

def expand(command, work, way):
    words = shlex.split(command)
    words[0] = f"{PLUGINS}/{words[0]}"
    return [word.replace("WORK", work).replace("WAY", f"{work}/{way}") for word in words]


def by_hand(words):
    """State, text and performance data, by the rules of Nagios."""
    done = subprocess.run(["setpriv", "--no-new-privs", *words], cwd="/", env=ENVIRONMENT, check=False,
                          stdin=subprocess.DEVNULL, capture_output=True, start_new_session=True)
    line, _, rest = done.stdout.decode(errors="replace").partition("\n")
    text, perfdata = line, []
    if behind := re.search(r"\|(.*=.*|\s*$)", line):
        text = line[:behind.start()]
        perfdata.append(behind[1])
    if found := re.search(r"\|(.*=.*)", rest):
        perfdata += [found[1], rest[found.end():]]
    return done.returncode, text.strip(), " ".join(perfdata), done.stderr.decode(errors="replace")


def by_ephor(daemon, cases):
    """What came of the checks, by name, when each has run."""
    def seen():
        return {check["name"]: check for check in daemon.view("status")["checks"] if check["runs"] > 0}
    names = {case.name for case in cases}
    wait_for(lambda: f"a run of {names - seen().keys()}", lambda: names <= seen().keys(), 2 * HANG_S, 0.2)
    return seen()


def read_items(perfdata):
    """Label, value, unit, warning, critical, minimum, maximum; by the grammar of the plugin guidelines."""
    number = r"[-+]?(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?"
    items = []
    for quoted, bare, value, unit, fields in re.findall(
            rf"(?<!\S)(?:'((?:[^']|'')+)'|([^\s'=|]+))=({number}|U)([^\s;\d,.=|'+-]*)((?:;\S*)?)(?!\S)", perfdata):
        warning, critical, low, high = (fields[1:].split(";") + [""] * 4)[:4]
        numbers = [float(n) if re.fullmatch(number, n) else None for n in (value, low, high)]
        items.append((quoted.replace("''", "'") or bare, numbers[0], unit, warning, critical, *numbers[1:]))
    return items


def items_of_ephor(perfdata):
    """The same as Ephor reads it."""
    lines = subprocess.run(["./perfitems"], input=perfdata, capture_output=True, text=True,
                           check=True).stdout.splitlines()
    fields = [line.split("\t") for line in lines if line]
    return [(f[0], None if f[1] == "U" else float(f[1]), *f[2:5], *(float(n) if n else None for n in f[5:]))
            for f in fields]


def without_figures(text):
    """Nor the plural, which hangs on them."""
    return re.sub(r"(es|s)+\b", "", re.sub(r"\d+(\.\d+)?", "#", text))


def compare(case, hand, state, said):
    """What differs, in words; nothing if all is well."""
    code, text, perfdata, errors = hand
    if code < 0:  # check_dbi of Debian 13 crashes
        if state != "unknown" or "signal" not in said["output"]:
            yield f"by hand signal {-code}, with Ephor {state}: {said['output']}"
        return
    seen, real = [said["output"].partition("\n")[0], items_of_ephor(said["perfdata"])], [text, read_items(perfdata)]
    if not text:  # then there is what it says instead
        real[0] = f"standard error: {errors.partition(chr(10))[0]}" if errors else "(no output returned"
        seen[0] = seen[0][seen[0].find(real[0]):][:len(real[0])]
    if case.changes:
        seen, real = ([without_figures(line), [(item[0], *item[2:5]) for item in items]]
                      for line, items in (seen, real))
    if len(sys.argv) > 1:
        print(f"{case.command}\n  {code} {text} | {perfdata}\n  {state} {said['output']} | {said['perfdata']}")
    if case.status not in ("?", str(code)):
        yield f"by hand it ends with {code} and not {case.status}: {text or errors}"
    if state != (STATES[code] if code in range(4) else "unknown"):
        yield f"by hand {code}, with Ephor {state}: {said['output']}"
    for real_part, seen_part in zip(real, seen):
        if real_part != seen_part:
            yield f"by hand: {real_part}\n  with Ephor: {seen_part}"


# ---------------------------------------------------------------- all of it

class Case:
    def __init__(self, number, line):
        self.status, self.command = line.split(maxsplit=1)
        self.changes = self.status.endswith("~")
        self.status = self.status.rstrip("~")
        self.plugin = self.command.split()[0]
        self.name = f"{re.sub('[_.]', '-', self.plugin)}-{number}"


def quote(text):
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"').replace("$", "$$") + '"'


def start_ephord(daemon, work, cases):
    checks = "\n".join(
        f"{case.name} : {{ scope = \"node\"; interval = \"1d\"; fall = 1; timeout = \"{HANG_S}s\"; command = [ "
        + ", ".join(quote(word) for word in expand(case.command, work, "ephor")) + " ]; };" for case in cases)
    daemon.configure(f"""
        nodes : {{ here : {{ address = "127.0.0.1"; transport = "none";
                           checks = [ {", ".join(quote(case.name) for case in cases)} ]; }}; }};
        checks : {{ {checks} }};""")
    daemon.start(["setpriv", "--pdeathsig", "KILL"])


def wait_for_servers():
    """Until those answer that take a moment to start."""
    probes = [["check_tcp", "-H", "127.0.0.1", "-p", port] for port in ("80", "22", "53")]
    probes += [["check_snmp", "-t", "2", "-H", "127.0.0.1", "-C", "public", "-o", "1.3.6.1.2.1.1.7.0"]]
    for probe in probes:
        wait_for(" ".join(probe), lambda: subprocess.run([f"{PLUGINS}/{probe[0]}", *probe[1:]], capture_output=True,
                                                         check=False).returncode == 0)


def installed():
    listed = subprocess.run(["dpkg", "-L", *PACKAGES], capture_output=True, text=True, check=False).stdout
    return {os.path.basename(path) for path in listed.split("\n") if path.startswith(f"{PLUGINS}/check_")}


def write_files(work):
    write(f"{work}/nothing", "")
    write(f"{work}/messages", "fine\nerror 7\n")
    write(f"{work}/mrtg", "1700000000 100 200\n1700000000 100 200 300 400\n1699999700 100 200 300 400\n")
    write(f"{work}/nagios", "[1700000000] SERVICE ALERT: x\n")
    for way in ("hand", "ephor"):
        os.mkdir(f"{work}/{way}")


def run(daemon):
    """All commands run side by side. Then each plugin is a case, which compares the results of its commands."""
    work, there = str(daemon.work), installed()
    known = [Case(n, line) for n, line in enumerate(CASES.strip().split("\n"))]
    cases = [case for case in known if case.plugin in there and case.plugin in (sys.argv[1:] or there)]
    write_files(work)
    daemon.processes += start_servers(work)
    wait_for_servers()
    start_ephord(daemon, work, cases)
    with concurrent.futures.ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
        hands = dict(zip(cases, pool.map(lambda case: by_hand(expand(case.command, work, "hand")), cases)))
    seen = by_ephor(daemon, cases)

    def differences(case):
        yield from compare(case, hands[case], seen[case.name]["observed"], seen[case.name])
        if case.plugin == "check_dummy":  # the other way to have a check run
            said = json.loads(daemon.attempt("--json", "check", "run", case.name, "here", "--config", daemon.conf).stdout)
            yield from compare(case, hands[case], said["state"], said)

    def comparison_of(plugin):
        def comparison():
            own = [case for case in cases if case.plugin == plugin]
            claim(own, "it has no line in CASES")
            found = [f"{case.command}\n  {text}" for case in own for text in differences(case)]
            claim(not found, "\n".join(found))
        comparison.__name__ = plugin
        return comparison
    run_cases([comparison_of(plugin) for plugin in sorted(there - LEFT_OUT.keys())])


def main():
    needs.require("nginx", "sshd", "dnsmasq", "snmpd", "openssl", "ip", f"{PLUGINS}/check_icmp", f"{PLUGINS}/check_snmp")
    if "EPHOR_TEST_ALONE" not in os.environ:
        if os.geteuid() != 0 or subprocess.run(["unshare", "--net", "true"], stderr=subprocess.DEVNULL,
                                               check=False).returncode != 0:
            print("SKIPPED: needs root and network namespaces")
            return needs.EXIT_SKIP
        os.environ["EPHOR_TEST_ALONE"] = "yes"
        os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.argv])
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with Daemon() as daemon:
        run(daemon)


if __name__ == "__main__":
    sys.exit(main())
