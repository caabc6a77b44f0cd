"""Runs checks as a user does, from a configuration file, against servers on the loopback interface. The tests run in
the build directory."""
import atexit
import contextlib
import json
import os
import random
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
sys.path.insert(0, os.path.join(TOP, "tests"))
from needs import require  # noqa: E402,F401
from harness import Daemon, Failed, Late, free_port, run_cases, wait_for, wait_for_text  # noqa: E402,F401

os.environ["PATH"] += ":/usr/sbin"
temporary = tempfile.TemporaryDirectory(prefix="ephor-protocols-")
FOLDER = temporary.name
os.chmod(FOLDER, 0o755)
GARBAGE = random.Random(1).randbytes(300)


def write(text):
    descriptor, path = tempfile.mkstemp(dir=FOLDER)
    with open(descriptor, "w", encoding="utf-8") as file:
        file.write(text)
    return path


def secret(password, setting="secret_file"):
    return f'{setting} = "{write(password + chr(10))}";'


def example(name, kind, password=""):
    """The settings of a check in doc/check-types.md."""
    with open(f"{TOP}/doc/check-types.md", encoding="utf-8") as file:
        settings = re.search(rf'^    {name} : {{ (type = "{kind}";.*?)}};', file.read(), re.M | re.S)[1]
    return re.sub('secret_file = ".*?";', secret(password), settings)


def certificate():
    """The paths of a self-signed certificate and its key."""
    cert, key = f"{FOLDER}/cert.pem", f"{FOLDER}/key.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
                    "-days", "100", "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1", "-out", cert,
                    "-keyout", key], check=True, capture_output=True)
    return cert, key


def configuration(**checks):
    groups = " ".join(f"{name} : {{ {settings} }};" for name, settings in checks.items())
    return write(f'''name = "test"; checks : {{ {groups} }};
        local : {{ user = ""; canaries = [ ]; state_dir = "{FOLDER}/state"; socket = "{FOLDER}/socket";
                   cluster_dir = "{FOLDER}/none"; }};
        http : {{ listen = [ ]; }};
        nodes : {{ n : {{ address = "127.0.0.1"; transport = "none"; }}; }};
        services : {{ s : {{ mode = "observe"; checks = {json.dumps([*checks])}; members = ({{ node = "n"; }}); }}; }};
        ''')


def run(port, settings):
    """The result, as "STATE (REASON): OUTPUT | PERFORMANCE DATA"."""
    done = subprocess.run(["./ephorctl", "--json", "check", "run", "it", "--config",
                           configuration(it=f"port = {port}; {settings}")],
                          capture_output=True, text=True, timeout=60, check=False)
    assert '"perfdata"' in done.stdout and 0 <= done.returncode <= 3, done
    return "{state} ({reason}): {output} | {perfdata}".format(**json.loads(done.stdout))


def expect(port, settings, pattern):
    result = run(port, settings)
    print(result[:300], flush=True)
    if not re.match(pattern, result):
        failure = Late if re.search(r"\((hung|timeout)\)", result) else Failed
        raise failure(f"{settings}\n  gave {result}\n  wanted {pattern}")


def eventually(port, settings, pattern):
    wait_for_text(f"^{pattern}", lambda: run(port, settings), every=0.2)


def start(*command, **options):
    process = subprocess.Popen(["setpriv", "--pdeathsig=KILL", *map(str, command)], **options)
    atexit.register(process.wait)
    atexit.register(process.kill)
    return process


def serve(converse):
    """Calls converse(connection) for each client. Returns the port."""
    listener = socket.create_server(("127.0.0.1", 0))

    def handle(connection):
        with connection, contextlib.suppress(ConnectionError):
            converse(connection)

    def accept():
        while True:
            threading.Thread(target=handle, args=(listener.accept()[0],), daemon=True).start()
    threading.Thread(target=accept, daemon=True).start()
    return listener.getsockname()[1]


def answering(*answers):
    def converse(connection):
        for answer in answers:
            connection.recv(4096)
            connection.sendall(answer)
        connection.recv(4096)
    return serve(converse)


def expect_strangers(settings, name):
    expect(answering(b"SSH-2.0-OpenSSH_9.2\r\n"), settings, f"critical .protocol.: this is not {name}: 'SSH-2.0")
    expect(answering(GARBAGE), settings, f"critical .protocol.: this is not {name}")


def expect_hang_and_death(server, port, settings):
    server.send_signal(signal.SIGSTOP)
    os.waitpid(server.pid, os.WUNTRACED)
    expect(port, f'{settings} timeout = "100ms";', "critical .*no answer within 100ms")
    server.kill()
    server.wait()
    expect(port, settings, "critical .refused.")
