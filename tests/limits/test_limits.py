#!/usr/bin/env python3
"""Goes past each row of doc/limits.md, with the figure of that row. A row without a case fails, and so does a case
without a row. Rows that only name settings share one case. Run from the build directory."""
import contextlib
import getpass
import hashlib
import http.server
import json
import os
import re
import resource
import socket
import socketserver
import subprocess
import sys
import threading

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import all_nodes  # noqa: E402
import needs  # noqa: E402
from harness import TOP, claim, free_port, run_cases, wait_for, wait_for_text  # noqa: E402
from installation import LARGE_S, Site, address, expect, form_cluster, nodes, passive, repeat  # noqa: E402

CASES = {}


def row(what):
    return lambda case: CASES.setdefault(what, case)


def rejected(what, pattern):
    """The function returns a configuration of the given size. '#' in the pattern is the limit."""
    def register(configuration):
        @row(what)
        def case(site, limit):
            site.check(configuration(site, limit), 0)
            expect(pattern.replace("#", rf"\b{limit}\b"), site.check(configuration(site, limit + 1), 1))
    return register


def exceed_setting(site, path, limit):
    """The number of entries is checked before their contents, so one of the two forms meets the limit."""
    *groups, name = path.replace("*", "x").split(".")
    said = ""
    for value in f"( {repeat('#', limit + 1, ',')} )", f"{{ {repeat('e# : {};', limit + 1)} }}":
        text = f"{name} = {value};"
        for group in reversed(groups):
            text = f"{group[:-2]} = ( {{ {text} }} );" if group.endswith("[]") else f"{group} : {{ {text} }};"
        said += site.ctl("config", "check", site.write("ephor.conf", f'name = "test"; {text}'), status=1)
    expect(rf"ephor.conf:1: .*{name}: {limit + 1} entries are too many; at most {limit} are", said)


# ---------------------------------------------------------------- objects

def services(settings):
    listed = "".join(f"s{i} : {{ use = [ \"t\" ]; {own} }};\n" for i, own in enumerate(settings))
    return ('checks : { up : { type = "passive"; failover = false; }; };'
            'templates : { services : { t : { members = ( { node = "h0"; } ); checks = [ "up" ]; }; }; };'
            f"services : {{ {listed} }};")


EVERYWHERE = 'members = ( { select = [ "*" ]; } );'


@rejected("members of all services", "members.*#")
def members(site, count):
    return nodes(100) + services([EVERYWHERE] * (count // 100) + [""] * (count % 100))


@rejected("checks, counted for each target", "#")
def instances(site, count):
    site.write("more.conf", services([""] * (count % 1024)))
    return 'include = [ "more.conf" ];' + nodes(1024) + passive(count // 1024)


@row("members of a replicated service")
def replicas(site, limit):
    expect(f"at most {limit} members", site.check(nodes(limit + 1) + services(
        [EVERYWHERE + 'replication : { position = [ "/bin/true" ]; };']), 1))


@rejected("dependencies of a service", "at most #")
def dependencies(site, count):
    most = repeat('"s#"', count - 1, ",")
    return nodes(1) + services([""] * count + [f'inhibited_by = [ {most} ]; apart = [ "s{count - 1}" ];'])


@rejected("links in a chain of dependencies", "more than # services")
def chain(site, count):
    return nodes(1) + services([f'inhibited_by = [ "s{i + 1}" ];' for i in range(count)] + [""])


@rejected("bytes of a name", "#")
def name_size(site, count):
    return nodes(1).replace("h0", "h" * count)


# ---------------------------------------------------------------- files

@rejected("files of a configuration", "one file too many.* # files")
def files(site, count):
    os.makedirs(site.path("conf.d"), exist_ok=True)
    for i in range(len(os.listdir(site.path("conf.d"))), count - 1):
        os.mknod(site.path(f"conf.d/{i}.conf"))
    return 'include = [ "conf.d/*.conf" ];'


@rejected("levels of included files", "at most #")
def levels(site, count):
    for i in range(1, count + 1):
        site.write(f"{i}.conf", f'include = [ "{i + 1}.conf" ];' * (i < count))
    return 'include = [ "1.conf" ];'


def comments(mib):
    return ("#" * 1023 + "\n") * 1024 * mib


@rejected("MiB of a file of the configuration", "larger than # MiB")
def file_size(site, count):
    site.write("part.conf", comments(count))
    return 'include = [ "part.conf" ];'


@row("MiB of the compressed files that the cluster holds")
def stored_files(site, limit):
    site.run(f"# {os.urandom((limit + 1) << 20).hex()}\n" + nodes(1))
    site.configure(nodes(2), local="checkers = 1;")
    expect("made from the active policy", site.ctl("config", "pull"))


def secrets(site, sizes_mib):
    checks = "".join(f'c{i} : {{ type = "redis"; scope = "node"; apply = [ "*" ]; '
                     f'secret_file = "{site.write(f"secret{i}", "X" * (mib << 20))}"; }};'
                     for i, mib in enumerate(sizes_mib))
    return site.check(nodes(1) + f"checks : {{ {checks} }};", 0)


@row("MiB of a file with a secret, key, certificate or tokens")
def secret_size(site, limit):
    expect(f"larger than {limit} MiB", secrets(site, [limit + 1]))


@row("MiB of all those files together")
def secrets_size(site, limit):
    expect(f"together are larger than {limit} MiB", secrets(site, [1] * (limit + 1)))


@row("MiB of a file of known hosts, about 35,000 hosts")
def known_hosts(site, limit):
    ssh = f'ssh : {{ key = "{site.write("key", "x")}"; known_hosts = "{site.write("hosts", comments(limit + 1))}"; }};'
    expect(f"larger than {limit} MiB", site.check(ssh + nodes(1).replace('"none"', '"ssh"'), None))


@row("bytes of the secret for passive results")
def passive_secret(site, limit):
    path = site.write("secret", "x" * (limit + 1))
    expect(f"shorten it to {limit}", site.check("", 0, http=f'passive_secret_file = "{path}";'))


# ---------------------------------------------------------------- checks

def results(site, *outputs):
    site.run(nodes(len(outputs)) + passive())
    site.submit([f"h{i}\tc0\t1\t{output}" for i, output in enumerate(outputs)])
    wait_for("the results", lambda: all(check["state"] == "warning" for check in site.view("status")["checks"]))
    return site.view("status")["checks"]


@row("bytes of a check's output")
def output_size(site, limit):
    whole, *shortened = results(site, "x" * limit, "x" * (limit + 1), "ä" * limit, "x\\n" * limit)
    claim(whole["output"] == "x" * limit and "truncated" not in whole, str(whole))
    for check in shortened:
        claim(check["output"].endswith("…") and check["truncated"], str(check))
        expect("…", site.ctl("checks", check["id"], "-o", "csv"))
        expect("…", site.ctl("why", check["id"]))


@row("bytes of its performance data")
def perfdata_size(site, limit):
    items = repeat("a#=1", 9999)[:limit - 10].rpartition(" ")[0]
    whole, cut = results(site, *(f"x | {items} {'=1'.rjust(n - len(items) - 1, 'z')}" for n in (limit, limit + 1)))
    claim(len(whole["perfdata"]) == limit and cut["perfdata"] == items, cut["perfdata"][-40:])
    expect("performance data is too long", cut["output"])


def judge_page(site, settings, page):
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            with contextlib.suppress(ConnectionError):
                self.wfile.write(f"HTTP/1.0 200 OK\r\nContent-Length: {len(page)}\r\n\r\n{page}".encode())

    with http.server.HTTPServer((address(0), 0), Handler) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        check = f'scope = "node"; apply = [ "*" ]; interval = "1m"; timeout = "30s"; {settings % server.server_port}'
        site.configure(nodes(1) + f"checks : {{ c : {{ {check} }}; }};")
        return site.ctl("check", "run", "c", "--config", site.conf, status=None)


HTTP = 'type = "http"; url = "http://$ADDRESS$:%d/";'


@row("MiB of a page that `body` searches")
def searched_size(site, limit):
    expect(f" {limit << 20} bytes", judge_page(site, HTTP + 'body = "end";', "x" * (limit << 20) + "end"))


@row("MiB of a page that `json` reads")
def json_size(site, limit):
    page = json.dumps({"a": "x" * (limit << 20), "b": 1})
    expect(f" {limit << 20} bytes", judge_page(site, HTTP + 'json = "/b";', page))


@row("series in the answer to a `prometheus` check")
def judged_series(site, limit):
    result = [{"metric": {"n": str(i)}, "value": [1, "1"]} for i in range(limit + 1)]
    page = json.dumps({"status": "success", "data": {"resultType": "vector", "result": result}})
    expect(f"at most {limit} are", judge_page(site, 'type = "prometheus"; port = %d; query = "up";', page))


def ber(tag, body):
    return bytes([tag, 0x82]) + len(body).to_bytes(2, "big") + body


def ber_parts(data):
    while data:
        start = 2 + max(data[1] - 0x80, 0)
        end = start + (int.from_bytes(data[2:start], "big") if start > 2 else data[1])
        yield data[start:end]
        data = data[end:]


def judge_table(site, count, more=""):
    """The agent only answers the walk of the column 1.3.1, because snmpd is too slow with so many rows."""
    class Agent(socketserver.DatagramRequestHandler):
        def handle(self):
            version, community, pdu = ber_parts(next(ber_parts(self.packet)))
            number, _, _, asked = ber_parts(pdu)
            index = next(ber_parts(next(ber_parts(asked))))[2:]
            first = index[0] * 10000 + index[1] * 100 + index[2] + 1 if index else 0
            oids = (bytes([43, 1 + (i >= count), i // 10000, i // 100 % 100, i % 100])
                    for i in range(first, first + 20))
            rows = b"".join(ber(0x30, ber(6, oid) + ber(4, b"port")) for oid in oids)
            answer = ber(0xa2, ber(2, number) + 2 * ber(2, b"\0") + ber(0x30, rows))
            self.wfile.write(ber(0x30, ber(2, version) + ber(4, community) + answer))

    with socketserver.UDPServer((address(0), 0), Agent) as server, contextlib.ExitStack() as running:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        running.callback(server.shutdown)
        check = (f'type = "snmp"; port = {server.server_address[1]}; names_oid = "1.3.1"; oid = "1.3.2"; '
                 f'scope = "node"; apply = [ "*" ]; interval = "5m"; timeout = "1m"; {more}')
        site.configure(nodes(1) + f"checks : {{ c : {{ {check} }}; }};")
        return site.ctl("check", "run", "c", "--config", site.conf, status=None)


@row("rows that an `snmp` check selects")
def selected_rows(site, limit):
    expect(f"more than {limit} rows", judge_table(site, limit + 1))


@row("rows that an `snmp` check searches")
def searched_rows(site, limit):
    expect(f"within {limit} rows", judge_table(site, limit + 1, 'rows = [ "other" ];'))


@row("passive results in a request")
def passive_results(site, limit):
    site.run(nodes(1) + passive())
    claim(site.post("passive", "h0\tc0\t0\tx\n" * limit).status == 200, "the limit is lower")
    answer = site.post("passive", "h0\tc0\t0\tx\n" * (limit + 2))
    claim(answer.status == 413 and answer.json()["taken"] == limit, answer.text)
    expect(f"more than {limit} results.* line {limit + 1} ", answer.json()["error"]["message"])


# ---------------------------------------------------------------- discovery

def source(site, count=1, **labels):
    path = site.write("list.json", json.dumps([{"targets": list(map(address, range(count))), "labels": labels}]), 0o644)
    return f'discover : {{ w : {{ type = "file"; path = "{path}"; networks = [ "127.0.0.0/8" ]; }}; }};'


@row("targets that a source lists")
def targets(site, limit):
    conf = site.configure(source(site, limit + 1))
    expect(f"more than {limit} targets", site.ctl("discover", "--dry-run", "--config", conf, status=1))


@row("nodes of a source, by default")
def discovered_nodes(site, limit):
    conf = site.configure(source(site, limit + 1))
    said = site.ctl("discover", "--dry-run", "--config", conf, "-o", "csv", status=1)
    claim(said.count("discover.w.max_nodes") == 1, said[-300:])


row("nodes of the configuration and of all sources together")(all_nodes.exceed)


@row("labels of a discovered node")
def discovered_labels(site, limit):
    labels = {f"l{i}": "x" for i in range(limit - 1)} | {"team": "db"}
    site.run(source(site, **labels, rack="r1") + passive().replace('"*"', '"team=db"'))
    loss = f"w-127-1-0-1 has more than {limit} labels, so 'rack'"
    site.await_problem(loss)
    claim(site.view("status")["checks"], "the last label within the limit selects no check")
    expect(loss, site.ctl("discover"))
    expect(loss, site.ctl("discover", "--dry-run", "--config", site.conf, status=1))
    source(site, **labels)
    wait_for("the problem ends", lambda: loss not in site.problems())


@row("bytes of a discovered label's value")
def label_size(site, limit):
    check = 'checks : { c : { scope = "node"; apply = [ "*" ]; command = [ "/bin/echo", "$LABEL:page$" ]; }; };'
    site.configure(source(site, page="x" * limit, pag="x" * (limit + 1)) + check)
    site.ctl("discover", "--dry-run", "--config", site.conf)
    source(site, page="x" * (limit + 1))
    site.start()
    site.await_problem(f"more than {limit} bytes in its label 'page'")


# ---------------------------------------------------------------- graphs and metrics

@row("series, by default")
def series(site, limit):
    hosts = limit // 500 + 1
    text = nodes(hosts) + passive() + "history : { max_series_mib = 100000; };"  # The disk may be small.
    site.run(text)
    site.submit([f"h{i}\tc0\t0\tx | {repeat('v#=1', 500)}" for i in range(hosts)])
    site.await_problem(f"limit of {limit} series is reached; raise history.max_series")
    site.configure(text.replace("history : {", f"history : {{ max_series = {2 * limit};"), local="checkers = 1;")
    site.reload()
    wait_for("the problem ends", lambda: "series" not in site.problems())


@row("trend warnings at a time")
def trends(site, limit):
    """A value without a series causes such a warning at once."""
    hosts = limit // 20 + 1
    site.run(nodes(hosts) + passive(20, 'trend = "7d";') + "history : { max_series = 1; };")
    lines = [f"h{i // 20}\tc{i % 20}\t0\tx | a=1% b=1%" for i in range(limit + 1)]
    site.submit(lines)
    site.await_problem(rf"limit of {limit} are missing \(1\)")
    page = "/checks/node/" + "/".join(lines[limit - 1].split("\t")[:2])
    wait_for_text("no trend alert", lambda: site.submit([lines[limit - 1]]) or site.request(page).text)


@row("series of performance data in metrics, by default")
def exported_series(site, limit):
    results(site, *[f"x | {repeat('v#=1', 500)}"] * (limit // 500), f"x | {repeat('v#=1', limit % 500 + 1)}")
    wait_for_text("\nephor_perfdata_dropped_series 1\n", lambda: site.request("/metrics").text, every=0.5)


@row("names of checks in the metric of durations")
def duration_names(site, limit):
    check = f'c# : {{ type = "tcp"; port = {free_port()}; scope = "node"; interval = "3s"; timeout = "1s"; }};'
    halves = [", ".join(f'"c{i}"' for i in range(first, limit + 2, 2)) for first in (0, 1)]
    site.run(nodes(2, "checks = [ %s ];") % tuple(halves) + f"checks : {{ {repeat(check, limit + 2)} }};")
    page = wait_for_text(r'name="\(others\)"', lambda: site.request("/metrics").text, LARGE_S, every=1)
    claim(page.count('ephor_check_run_duration_seconds_count{name="c') == limit, "the limit differs")


# ---------------------------------------------------------------- access

@row("tokens")
def tokens(site, limit):
    path = site.path("tokens")
    first = site.attempt("token", "new", "t", "--out", path).stdout.strip()
    line = (site.work / "tokens").read_text().replace(hashlib.sha256(first.encode()).hexdigest(), "0" * 64)
    site.write("tokens", line * (limit - 1))
    last = site.attempt("token", "new", "last", "--role", "operate", "--out", path).stdout.strip()
    refusal = site.attempt("token", "new", "more", "--out", path)
    claim(refusal.returncode != 0 and not refusal.stdout, "a token beyond the limit was made")
    expect(f"limit of {limit} tokens", refusal.stderr)
    site.write("tokens", (site.work / "tokens").read_text() + line)
    claim(site.ctl("token", "list", "--out", path, "-o", "csv").count("beyond the limit") == 1, "it passes as valid")
    expect(f"tokens:{limit + 1}: there are more than {limit}", site.check("", 0, http=f'tokens_file = "{path}";'))
    site.start()
    answer = site.request("/api/v1/pause", "{}", Authorization=f"Bearer {last}", **{"Content-Type": "application/json"})
    claim(answer.status == 200, answer.text)
    site.ctl("token", "revoke", "last", "--out", path)


@row("revoked tokens")
def revoked_tokens(site, limit):
    for name in "last", "more", "other":
        site.ctl("token", "new", name, "--out", site.path("tokens"))
    site.check("", 0, http='tokens_file = "tokens";')
    site.write("state/revoked-tokens", "")
    (site.work / "state/revoked-tokens").write_bytes(b"".join((2 * n + 1).to_bytes(8, "big") for n in range(limit - 1)))
    site.start()
    wait_for("the log has them", lambda: site.attempt("token", "revoke", "last").returncode == 0, LARGE_S)
    expect(f"refuses the token, but .* limit of {limit} revoked", site.ctl("token", "revoke", "more", status=3))


@row("tokens that a controller reports to the others")
def reported_tokens(site, limit):
    def report(count):
        other.write("tokens", "".join(f"t{n} read {n:08x}{0:056}\n" for n in range(count)))
        wait_for(f"the report of {count}", lambda: [(limit, count == limit)] == [
            (len(row["tokens"]), row["complete"]) for row in site.view("tokens")["controllers"]])

    with Site() as other:
        other.http["tokens_file"] = f'"{other.write("tokens", "")}"'
        form_cluster((site, other), "")
        report(limit)
        report(limit + 1)
        expect("c1 has not reported all", site.ctl("token", "revoke", "none", "--all", status=3))


@row("KiB of a request")
def request_size(site, limit):
    site.run("")
    claim(site.request("/api/v1/passive", "x" * (limit << 10)).status != 413, "the limit is lower")
    answer = site.request("/api/v1/passive", "", "POST", **{"Content-Length": str((limit << 10) + 1)})
    expect(f"at most {limit << 10} bytes", answer.text)
    names = repeat("a-long-name-#", 5000).split()
    expect(f"at most {limit << 10} bytes", site.ctl("downtime", *names, "--for", "1h", status=None))


@row("bytes of a request's path")
def path_size(site, limit):
    site.run("")
    claim(site.request("/".ljust(limit, "x")).status == 404, "the limit is lower")
    expect(f"at most {limit} bytes", site.request("/".ljust(limit + 1, "x")).text)


@row("wrong tokens from one address in a minute")
def wrong_tokens(site, limit):
    site.ctl("token", "new", "t", "--role", "operate", "--out", site.path("tokens"))
    site.run("", http=f'tokens_file = "{site.path("tokens")}";')
    answers = [site.request("/api/v1/pause", "{}", Authorization=f"Bearer {i}", **{"Content-Type": "application/json"})
               for i in range(limit + 1)]
    claim([answer.status for answer in answers] == [401] * limit + [429], answers[-1].text)


@row("clients that follow events, of which 32 have to be local")
def followers(site, limit):
    site.run("")
    with contextlib.ExitStack() as clients:
        for i in range(limit + 1):
            client = clients.enter_context(socket.socket(socket.AF_UNIX))
            client.connect(site.socket)
            client.settimeout(LARGE_S)
            client.sendall(b"GET /events HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n")
            expect(" 200" if i < limit else " 503", client.recv(12).decode())


# ---------------------------------------------------------------- operations

@row("names in a command")
def operands(site, limit):
    site.run(nodes(2))
    said = site.ctl("nodes", *repeat("h#", limit).split(), status=1)
    claim(address(1) in said and said.count("there is no node") == limit - 2, said[:600])
    expect(f"at most {limit},", site.ctl("nodes", *repeat("h#", limit + 1).split(), status=2))


def fill(site, command, limit):
    """Repeats the command up to the limit, and once more."""
    *allowed, excess = (line.split() for line in repeat(command, limit + 1, "\n").splitlines())
    for words in allowed:
        site.ctl(*words)
    refusal = site.attempt(*excess)
    claim(refusal.returncode != 0, refusal.stdout)
    expect(rf"\b{limit}\b", refusal.stderr)


@row("paused objects")
def pauses(site, limit):
    site.run(nodes(limit + 1))
    fill(site, "pause h# --yes", limit)


@row("open announcements")
def announcements(site, limit):
    site.run(nodes(1) + services([""]) + 'public : { services = ( { service = "s0"; name = "Shop"; } ); };')
    fill(site, "public incident title# text", limit)


@row("versions in the history of the configuration")
def versions(site, limit):
    site.run("")
    for i in range(limit):
        site.configure(nodes(i + 1), local="checkers = 1;")
        site.ctl("config", "apply", "--yes")
    claim(len(site.view("config?consistent=1")["history"]) == limit, "the limit differs")


@row("downtimes, besides four for each node and service")
def downtimes(site, limit):
    site.run(nodes(limit // 4))
    for hour in range(9):
        said = site.ctl("downtime", *repeat("h#", limit // 4).split(), "--hours", f"daily {hour}:00-{hour}:30",
                        status=4 * (hour == 8))
    expect(f"already {2 * limit} downtimes", said)


def ssh_hosts(site, count, port):
    """One key serves as that of the user and that of the hosts."""
    needs.require("ssh-keygen")
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", site.path("key")], check=True)
    known = site.write("known", f"[{address(0)}]:{port} {(site.work / 'key.pub').read_text()}")
    ssh = f'key = "{site.path("key")}"; known_hosts = "{known}"; port = {port}; user = "{getpass.getuser()}";'
    return f"ssh : {{ {ssh} sudo = false; }};" + nodes(count).replace('"none"', '"ssh"')


@row("open files that are needed besides one for each host monitored over SSH")
def open_files(site, limit):
    files, hosts = 256, 256 - limit + 1
    check = 'checks : { c : { type = "load"; scope = "node"; apply = [ "*" ]; failover = false; }; };'
    site.configure(ssh_hosts(site, hosts, free_port()) + check, local="checkers = 1;")
    site.start(["prlimit", f"--nofile={files // 2}:{files}"])
    wait_for_text(f"{hosts} monitored hosts need more than the {files} open files", site.log)


@row("ports that `node inspect` lists")
def inspected_ports(site, limit):
    needs.require("sshd", "ss")
    port = free_port()
    site.configure(ssh_hosts(site, 1, port))
    os.makedirs("/run/sshd", exist_ok=True)
    conf = (f"ListenAddress {address(0)}:{port}\nHostKey {site.path('key')}\nPidFile none\nStrictModes no\n"
            f"AuthorizedKeysFile {site.path('key.pub')}\nPasswordAuthentication no\n")
    site.spawn("/usr/sbin/sshd", "-D", "-e", "-f", site.write("sshd.conf", conf))
    wait_for_text("Server listening", site.log)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with contextlib.ExitStack() as servers:
        for _ in range(limit + 1):
            servers.enter_context(socket.create_server((address(0), 0)))
        expect(f"incomplete.* {limit} ports", site.ctl("node", "inspect", "h0", "--config", site.conf, status=1))


@row("controllers")
def controllers(site, limit):
    options = [word for i in range(limit + 1) for word in ("--controller", f"c{i}={address(i)}")]
    options += ["--monitor", "--node", f"h0={address(0)}"]
    expect(f"at most {limit} controllers", site.ctl("setup", "--dry-run", "--yes", "--config", site.conf, *options,
                                                    status=2))


@row("nodes in one `setup --monitor`")
def setup_nodes(site, limit):
    path = site.write("nodes", "".join(f"h{i}={address(i)}\n" for i in range(limit + 1)))
    expect(f" {limit} with", site.ctl("setup", "--monitor", "--dry-run", "--yes", "--config", site.conf,
                                      "--nodes-from", path, status=2))


# ---------------------------------------------------------------- limits that the tests of their subjects exceed

def tested_in(test, name, what, header, constant):
    @row(what)
    def case(site, limit):
        expect(rf"\b{name}\b", (TOP / "tests" / test).read_text("utf-8"))
        expect(rf"\b{constant}( =)? {limit}\b", (TOP / "orchestrator" / header).read_text("utf-8"))


TEAMS, HOST = "problems/test_teams.py", "health/test_host_items.c"
tested_in(HOST, "no_limit_of_a_host_is_silent", "KiB that a check on a node answers, about 900 file systems",
          "actor/remote_check.h", "REMOTE_CHECK_OUT_MAX")
tested_in(HOST, "no_limit_of_a_host_is_silent", "failing items of a check that are followed by name",
          "../checks/check_ops.h", "OBSERVATION_ITEMS_MAX")
tested_in(TEAMS, "test_long_lists_are_refused", "nodes named in `discover accept`",
          "status/api/request_list.h", "REQUEST_NAMES_MAX")
tested_in(TEAMS, "test_the_largest_number_of_receivers", "notifications being sent at once",
          "status/notify/delivery.h", "DELIVERIES_MAX")
tested_in(TEAMS, "test_the_largest_number_of_receivers", "receivers listed for a problem",
          "status/notify/silence_note.c", "RECIPIENTS_SHOWN_MAX")
tested_in(TEAMS, "test_more_problems_than_the_log_records", "problems listed in a notification",
          "status/notify/delivery.h", "NOTICE_ITEMS_MAX")
tested_in(TEAMS, "test_more_problems_than_the_log_records", "open notified problems, counted for each receiver",
          "machine/notifications.h", "TOLD_MAX")
tested_in("problems/test_people.py", "test_a_message_has_the_output_of_each_problem_and_marks_a_cut",
          "KiB of the outputs of checks in a notification", "status/notify/delivery.h", "NOTICE_OUTPUTS_KIB")
tested_in("problems/test_receiver_limits.c", "the_journal_names_the_limit_of_records", "records of problems",
          "machine/problem_records.h", "PROBLEM_RECORDS_MAX")
tested_in("problems/test_receiver_limits.c", "the_journal_names_an_incident_that_is_forgotten",
          "open incidents of a pager whose problems have become worse", "machine/notifications.h",
          "FORMER_INCIDENTS_MAX")
tested_in(TEAMS, "test_the_largest_number_of_acknowledgements", "acknowledgements",
          "machine/notifications.h", "ACKNOWLEDGEMENTS_MAX")
tested_in("unit/test_metrics.c", "what_has_no_room_is_left_out_as_a_whole", "MiB of all metrics",
          "status/metrics/metrics.h", "METRICS_LIMIT")
tested_in("unit/test_metrics.c", "further_fenced_nodes_share_a_name", "nodes in the metric of fencing",
          "status/view/counts.h", "FENCED_MAX")
tested_in("access/test_requests.c", "only_cookies_may_be_large",
          "KiB of headers and query in an HTTP request, without cookies", "sys/http/http_server.c", "HEADERS_MAX_KIB")
LOGINS = "unit/test_view_trouble.c", "the_limit_of_failed_logins_is_a_problem"
tested_in(*LOGINS, "failed tests of SSH logins, counted for each controller",
          "machine/login_results.h", "LOGIN_RESULTS_MAX")
tested_in(*LOGINS, "the same, for hosts that are only monitored", "machine/login_results.h", "LOGIN_MONITORED_MAX")
tested_in("unit/test_store.c", "trims_the_journal", "lines of the journal in the replicated log",
          "consensus/store/store.h", "STORE_JOURNAL_MAX")
tested_in("unit/test_registry.c", "there_are_512_at_most", "observers", "core/limits.h", "OBSERVERS_MAX")
tested_in("unit/test_import_contacts.c", "contacts_beyond_the_last_receiver_are_named",
          "contacts in an import from Nagios", "ctl/nagios/import.h", "NAGIOS_CONTACTS_MAX")


# ---------------------------------------------------------------- the table

def read_rows():
    lines = [line for line in (TOP / "doc/limits.md").read_text("utf-8").splitlines() if line.startswith("|")]
    cells = [[cell.strip() for cell in line.split("|")[1:3]] for line in lines[2:] if not line.startswith("| **")]
    return {what: int(figure.replace(",", "")) for what, figure in cells}


def make_case(what, limit):
    def case(site):
        claim(limit is not None, f"doc/limits.md has no row '{what}'")
        if re.fullmatch(r"(`[\w.*\[\]]+`(, )?)+", what):
            for path in re.findall("`(.*?)`", what):
                exceed_setting(site, path, limit)
        else:
            claim(what in CASES, f"the row '{what}' of doc/limits.md has no case")
            CASES[what](site, limit)
    case.__name__ = re.sub(r"\W+", "_", what).strip("_")
    return case


if __name__ == "__main__":
    rows = read_rows()
    run_cases([make_case(what, rows.get(what)) for what in rows | CASES], each=Site)
