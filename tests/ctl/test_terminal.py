#!/usr/bin/env python3
"""ephorctl for people: 'top' on a terminal, completion in real shells, and another controller over
TLS. Run from the build directory."""
import contextlib
import fcntl
import http.client
import http.server
import os
import pty
import re
import select
import shutil
import signal
import ssl
import struct
import subprocess
import sys
import termios
import threading

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import Failed, Stage, claim, run_cases, wait_for  # noqa: E402

SOURCE = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
BUILD = os.getcwd()


class Terminal:
    """A program on a terminal; what it printed since the last look."""

    def __init__(self, command, **environment):
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            os.environ.update(environment, TERM="xterm", LC_ALL="C.UTF-8")
            os.execvp(command[0], command)
        self.text = ""
        self.resize(24, 100)

    def resize(self, rows, columns):
        fcntl.ioctl(self.fd, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))

    def type(self, text):
        os.write(self.fd, text.encode())

    def read(self, is_right, words):
        """Until what came is right."""
        def has_come():
            if not is_right(self.text) and select.select([self.fd], [], [], 1)[0]:
                try:
                    self.text += os.read(self.fd, 65536).decode(errors="replace")
                except OSError as error:
                    raise Failed(f"{words}; it ended with:\n{self.text[-4000:]}") from error
            return is_right(self.text)
        wait_for(lambda: f"{words}; there is:\n{self.text[-4000:]}", has_come, every=0)
        return self.text

    def see(self, *wanted):
        """Until all this was printed; what comes next is looked at alone."""
        def is_there(text):
            plain = re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", text)
            return all(word in plain for word in wanted)
        text = self.read(is_there, f"{wanted} is not shown")
        self.text = ""
        return text

    def end(self, number=None):
        """Its exit status, and whether the terminal is as before."""
        if number is not None:
            os.kill(self.pid, number)
        self.read(lambda text: "\x1b[?1049l" in text, "the screen is not given back")
        status = os.waitpid(self.pid, 0)[1]
        is_cooked = termios.tcgetattr(self.fd)[3] & (termios.ECHO | termios.ICANON) != 0
        os.close(self.fd)
        return os.waitstatus_to_exitcode(status), is_cooked


def top_shows_what_happens(stage):
    top = Terminal(["./ephorctl", "top"], EPHOR_SOCKET=stage.socket)
    top.see("All services are up", "batch", "EVENTS", "q quit")
    stage.play("opinion web/n1/http 2 it broke")
    top.see("PROBLEM", "it broke")
    top.type("\r")
    top.see("Diagnosis:", "q back")
    top.type("q")
    top.see("EVENTS", "problems only")
    top.type("p")
    top.see("PROBLEM", "everything")
    top.type("p/BATCH\r")
    top.see("filter: BATCH", "queue")
    top.resize(9, 40)
    picture = top.read(lambda text: re.search(r"^(.*\n){8}.*q quit", text.split("\x1b[H")[-1]),
                       "it does not fit 9 rows")
    for line in picture.split("\x1b[H")[-1].replace("\r", "").split("\n"):
        claim(len(re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", line)) <= 40, f"too wide: {line!r}")
    top.type("?")
    top.see("Keys")
    top.type("qq")
    claim(top.end() == (0, True), "q does not leave the terminal as it was")
    top = Terminal(["./ephorctl", "top"], EPHOR_SOCKET=stage.socket + ".none")
    top.see("cannot reach ephord", "(systemctl status ephor)")
    claim(top.end(signal.SIGTERM) == (0, True), "SIGTERM does not leave the terminal as it was")


def who_pauses_is_asked(stage):
    stage.play("opinion web/n1/http 2 it broke", "opinion web/n2/http 2 it broke")
    stage.catch_up()
    for typed, verb in (("n", "pause"), ("y", "pause"), ("y", "resume")):
        person = Terminal(["./ephorctl", verb], EPHOR_SOCKET=stage.socket)
        person.see("web is ", f"{verb.capitalize()}? [y/N]")
        person.type(typed + "\n")
        claim((os.waitstatus_to_exitcode(os.waitpid(person.pid, 0)[1]) == 0) == (typed == "y"), f"{verb}: {typed}")
    stage.play("opinion web/n1/http 0 fine", "opinion web/n2/http 0 fine")


def shells_complete(stage):
    work = str(stage.work)
    os.environ.update(EPHOR_SOCKET=stage.socket, PATH=f"{BUILD}:{os.environ['PATH']}")
    bash = Terminal(["bash", "--norc", "-i"], PS1="> ", INPUTRC="/dev/null")
    bash.type(f". {SOURCE}/etc/ephorctl.bash\n")
    bash.type("ephorctl switcho\tba\t--to=n3 --rea\t")
    bash.see("ephorctl switchover batch --to=n3 --reason")
    bash.type("\x15ephorctl -s /et\t")
    bash.see("ephorctl -s /etc/")
    os.kill(bash.pid, signal.SIGKILL)
    if needs.have("zsh"):
        os.makedirs(os.path.join(work, "zsh"))
        shutil.copy(f"{SOURCE}/etc/ephorctl.zsh", os.path.join(work, "zsh", "_ephorctl"))
        zsh = Terminal(["zsh", "-f", "-i"], PS1="> ")
        zsh.type(f"fpath=({work}/zsh $fpath); autoload -Uz compinit; compinit -u -D; echo rea''dy\n")
        zsh.see("ready")
        for typed, seen in (("ephorctl switcho\t", "switchover"), ("ba\t", "batch"), ("--rea\t", "--reason")):
            zsh.type(typed)  # one by one: a tab is none to it when more is there already
            zsh.see(seen)
        os.kill(zsh.pid, signal.SIGKILL)
    if needs.have("fish"):
        def fish(line):
            return subprocess.run(
                ["fish", "--no-config", "-c", f"source {SOURCE}/etc/ephorctl.fish; complete -C '{line}'"],
                capture_output=True, text=True, check=True, env=dict(os.environ, HOME=work)).stdout
        claim(fish("ephorctl switchover b") == "batch\tok\n", "fish does not know the services")
        claim("--reason" in fish("ephorctl switchover batch --"), "fish does not know the options")


class Proxy(http.server.BaseHTTPRequestHandler):
    """TLS before the stage, as a web server would do it."""
    port, tokens = 0, []

    def do_GET(self):  # pylint: disable=invalid-name
        self.tokens.append(self.headers.get("Authorization"))
        behind = http.client.HTTPConnection("127.0.0.1", self.port)
        behind.request("GET", self.path)
        answer = behind.getresponse()
        body = answer.read()
        self.send_response(answer.status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def another_controller_is_asked(stage):
    work = str(stage.work)
    cert, key, token = (os.path.join(work, name) for name in ("cert", "key", "token"))
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost", "-days", "2",
                    "-keyout", key, "-out", cert], check=True, capture_output=True)
    Proxy.port = stage.port
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy)
    server.handle_error = lambda *_: None  # those who do not trust it go away
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(cert, key)
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with open(token, "w", encoding="utf-16", newline="\r\n") as file:  # as PowerShell does
        file.write("s3cret\n")

    def ask(status, words, *arguments):
        done = subprocess.run(["./ephorctl", *arguments], capture_output=True, text=True, check=False)
        claim(done.returncode == status and words in done.stdout + done.stderr, f"{arguments}: {done}")

    port = server.server_address[1]
    here = f"https://localhost:{port}"
    os.chmod(token, 0o644)
    ask(2, "chmod 600", "-S", here, "--ca", cert, "--token-file", token, "status")
    os.chmod(token, 0o600)
    ask(0, "All services are up", "-S", here + "/", "--ca", cert, "--token-file", token, "status")
    ask(0, "web,ok", "-S", f"localhost:{port}", "--ca", cert, "services", "-o", "csv")
    claim(Proxy.tokens == ["Bearer s3cret", None], f"tokens: {Proxy.tokens}")
    ask(1, "--ca FILE", "-S", here, "status")
    ask(1, "pass the CA that signed its certificate with --ca", "-S", f"https://127.0.0.1:{port}", "--ca", cert, "status")
    ask(0, "All services are up", "-S", f"http://127.0.0.1:{stage.port}", "status")
    ask(2, "--insecure-http", "-S", "http://ctl1.example.org:7480", "status")
    ask(2, "either --socket or --server", "-S", here, "-s", stage.socket, "status")
    ask(2, "run it there", "-S", here, "--ca", cert, "config", "apply")
    ask(3, "cannot reach ephord", "-S", "https://127.0.0.1:1", "status")
    server.shutdown()


@contextlib.contextmanager
def repaired(stage):
    stage.play(*(f"opinion {check} 0 fine" for check in (
        "web/n1/http", "web/n2/http", "batch/n2/<b>queue</b>", "batch/n3/<b>queue</b>",
        "node/n1/ping", "vip/web-ip/answers")))
    stage.catch_up()
    yield stage


if __name__ == "__main__":
    needs.require("openssl")
    with Stage() as shared:
        shared.start()
        shared.play("work on", *(f"reach n{i} 1 " for i in (1, 2, 3)))
        run_cases([top_shows_what_happens, who_pauses_is_asked, shells_complete, another_controller_is_asked], shared,
                  each=repaired)
