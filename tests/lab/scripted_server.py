"""A database server on the lab's nodes, whose script a test can also run without Ephor."""
from database_rounds import Server
from lab import Failed, claim, wait_for
from replicated import NODES, PATIENCE, wait_until_whole, write

VERIFY = 'verify = [ "/run/node/db", "-f", "/run/node/db.conf", "verify" ];'
START_SERVER = "start_server() { /run/node/server start; }\n"

# If /run/node/restart-always exists, a server that has crashed is started again at once.
CONTROL = """#!/bin/sh
is_running() {{ grep -qsx {process} /proc/[0-9]*/comm; }}
case $1 in
keep) until {start} || [ ! -e /run/node/restart-always ]; do sleep 0.1; done ;;
start)
    tries=200
    until {ping} >/dev/null 2>&1; do
        [ $((tries -= 1)) -gt 0 ] || exit 1
        setsid flock -n /run/server.lock "$0" keep </dev/null >>/run/node/server.log 2>&1 &
        sleep 0.2
    done ;;
stop)
    kill $(grep -lsx {process} /proc/[0-9]*/comm | cut -d/ -f3) 2>/dev/null
    while is_running; do sleep 0.1; done ;;
esac
"""


class ScriptedServer(Server):
    replication = VERIFY

    def start_with_ephor(self):
        self.set_up()
        self.lab.start()
        wait_until_whole(self.lab, 1)

    def wait_for_why(self, text):
        wait_for(f"why says '{text}'", lambda: text in self.lab.ctl("why", "web").stdout, PATIENCE, 0.3)

    def wait_for_problem(self, text):
        wait_for(f"the problem '{text}'", lambda: text in self.lab.problems(), PATIENCE, 0.3)

    def write_control(self, start, ping):
        for n in NODES:
            write(self.lab, n, "server", CONTROL.format(process=self.processes[0], start=start, ping=ping), 0o755)

    def stop(self, n):
        self.lab.lab("on", n, "/run/node/server", "stop")

    def crash(self, n):
        self.kill(n)
        self.stop(n)

    def try_script(self, n, *words, settings=""):
        """Returns the exit status and the output. `settings` override those of the node."""
        write(self.lab, n, "test.conf", f". /run/node/db.conf\n{settings}\n")
        command = 'timeout 45 /run/node/db -f /run/node/test.conf "$@" 2>&1; echo $?'
        *lines, status = self.lab.lab("on", n, "sh", "-c", command, "sh", *words).splitlines()
        return int(status), "\n".join(lines)

    def script(self, n, *words, settings=""):
        status, output = self.try_script(n, *words, settings=settings)
        claim(status == 0, f"n{n}: {words[0]}: exit {status}: {output}")
        return output.partition("\n")[2] if output.startswith("state=") else output  # That is on standard error.

    def refuses(self, n, reason, *words, settings=""):
        status, output = self.try_script(n, *words, settings=settings)
        claim(status == 1 and reason in output, f"n{n}: {words[0]}: wanted '{reason}', got exit {status}: {output}")
        return output

    def wait_for_position(self, n, text):
        wait_for(f"the position of n{n} has '{text}'", lambda: text in self.try_script(n, "position")[1], PATIENCE, 0.2)

    def rejoin(self, n, primary):
        self.script(n, "rejoin", f"n{primary}", f"10.77.0.1{primary}")

    def promote(self, primary):
        self.script(primary, "promote")
        for n in NODES:
            if n != primary:
                self.rejoin(n, primary)

    def add_rows(self, n, rows):
        session = self.connect(f"n{n}")
        for row in rows:
            self.insert(session, row)

    def wait_for_rows(self, rows, *members):
        for n in members or NODES:
            wait_for(f"n{n} has the rows {rows}", lambda: (self.rows_on(n) or set()) >= set(rows), PATIENCE, 0.1)


def run_steps(server, *steps):
    """The steps share the servers. Each one begins, and all but the last end, with n1 as the primary of the others."""
    server.set_up()
    for step in steps:
        try:
            step(server)
        except (Failed, OSError) as e:
            raise type(e)(f"{step.__name__}: {e}") from None
