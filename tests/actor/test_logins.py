#!/usr/bin/env python3
"""Logins to a real sshd, as companies set them up. Run from the build directory."""
import json
import os
import pwd
import socket
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import Daemon, claim, free_port, run_cases, wait_for  # noqa: E402

SUPPRESSIONS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lab", "lsan.supp")
USER = pwd.getpwuid(os.geteuid()).pw_name


def keygen(d, *words):
    subprocess.run(["ssh-keygen", "-q", *words], cwd=d.work, check=True, capture_output=True)


def listens(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


def start_sshd(d, *options):
    """The first value of an option counts."""
    port = free_port()
    options = (*options, f"ListenAddress 127.0.0.1:{port}", f"HostKey {d.path('host')}", "StrictModes no", "UsePAM no",
               f"AuthorizedKeysFile {d.path('key.pub')}", "PidFile none", "PermitRootLogin yes", "LogLevel ERROR",
               f"SetEnv HOME={d.work}")
    private = 'mount -t tmpfs tmpfs /run && mkdir /run/sshd && exec "$@"'  # Nodes remember their cluster there.
    d.spawn(*(("unshare", "--mount", "sh", "-c", private, "sh") if os.geteuid() == 0 else ()), "/usr/sbin/sshd",
            "-D", "-e", "-f", d.write(f"sshd{port}.conf", "\n".join(options)))
    wait_for("sshd listens", lambda: listens(port))
    with open(d.path("known_hosts"), "a", encoding="utf-8") as file:
        file.write(f"[127.0.0.1]:{port} {(d.work / 'host.pub').read_text()}")
    return port


def configure(d, port, ssh=""):
    return d.configure(f"""
        ssh : {{ user = "{USER}"; port = {port}; key = "key"; known_hosts = "known_hosts"; connect_timeout = "30s";
                 {ssh} }};
        nodes : {{ n : {{ address = "127.0.0.1"; checks = [ "c" ]; }}; }};
        checks : {{ c : {{ type = "host"; exclude = [ "[!m]*", "md*" ]; failover = false; timeout = "30s";
                           items = ( {{ match = "memory"; warning = "~:"; critical = "~:"; }} ); }}; }};""")


def run(d, port, ssh="", works=True):
    done = d.attempt("check", "run", "node/n/c", "--config", configure(d, port, ssh))
    claim((done.returncode == 0) == works, done)
    return done.stdout + done.stderr


def any_login_shell_and_profile_will_do(d):
    for shell in "fish", "tcsh", "zsh", "busybox sh":
        if needs.have(shell.split()[0]):
            run(d, start_sshd(d, rf"""ForceCommand printf '\033[0m'; exec {shell} -c "$SSH_ORIGINAL_COMMAND" """))


def the_last_words_explain_a_refusal(d):
    port = start_sshd(d, "ForceCommand echo Your password has expired. >&2; echo No terminal. >&2; exit 1")
    configure(d, port)
    d.start()
    wait_for(lambda: f"the status explains it: {d.ctl('status', status=None)}",
             lambda: "password has expired. No terminal." in json.dumps(d.view("status")))
    d.stop()


def two_sessions_are_a_problem_but_enough(d):
    d.configure(f"""ssh : {{ user = "{USER}"; port = {start_sshd(d, "MaxSessions 2")}; key = "key";
                             known_hosts = "known_hosts"; connect_timeout = "30s"; }};
        nodes : {{ n : {{ address = "127.0.0.1"; }}; }};
        checks : {{ c : {{ command = [ "/bin/true" ]; via = "ssh"; interval = "1s"; }}; }};
        services : {{ s : {{ members = ( {{ node = "n"; }} ); checks = [ "c" ];
                            restart = [ "/bin/touch", "{d.path("restarted")}" ]; }}; }};""")
    d.start()
    wait_for(lambda: f"the status warns: {d.ctl('status', status=None)}",
             lambda: "MaxSessions" in json.dumps(d.view("status")["problems"]), every=0.5)
    d.ctl("restart", "s", "--yes", status=None)
    wait_for(lambda: f"the command runs: {d.log()[-1000:]}", lambda: os.path.exists(d.path("restarted")))
    d.stop()


def a_certificate_replaces_authorized_keys(d):
    port = start_sshd(d, "AuthorizedKeysFile none", f"TrustedUserCAKeys {d.path('ca.pub')}")
    keygen(d, "-s", "ca", "-I", "ephor", "-n", "other", "key.pub")
    claim("with its certificate" in run(d, port, works=False), "the certificate is not named")
    run(d, start_sshd(d))  # The key alone is tried next.
    keygen(d, "-s", "ca", "-I", "ephor", "-n", USER, "key.pub")
    run(d, port)
    os.unlink(d.path("key-cert.pub"))


def a_jump_host_leads_to_the_node(d):
    node = start_sshd(d)
    jump = f'jump = "{USER}@127.0.0.1:{start_sshd(d, "ForceCommand false", f"PermitOpen 127.0.0.1:{node}")}";'
    run(d, node, jump)
    claim("PermitOpen" in run(d, start_sshd(d), jump, works=False), "the jump host is not used")
    claim("jump host 127.0.0.1: cannot connect" in run(d, node, 'jump = "127.0.0.1:1";', works=False), "no reason")
    claim("is not one jump host" in run(d, node, 'jump = "a,b";', works=False), "a chain is accepted")


def the_daemon_jumps_with_a_certificate(d):
    trust = "AuthorizedKeysFile none", f"TrustedUserCAKeys {d.path('ca.pub')}"
    configure(d, start_sshd(d, *trust), f'jump = "127.0.0.1:{start_sshd(d, *trust)}";')
    keygen(d, "-s", "ca", "-I", "ephor", "-n", USER, "key.pub")
    d.start()
    wait_for(lambda: f"the check works: {d.ctl('checks')}", lambda: d.view("status")["checks"][0]["state"] == "ok")
    d.stop()


needs.require("sshd")
with Daemon() as daemon:
    # libssh2 loses memory in each ECDSA signature, and only the slow unwinder finds it behind libcrypto.
    daemon.env["LSAN_OPTIONS"] = f"fast_unwind_on_malloc=0:print_suppressions=0:suppressions={SUPPRESSIONS}"
    for name in "host", "key", "ca":
        keygen(daemon, "-t", "ecdsa", "-N", "", "-f", name)
    run_cases([any_login_shell_and_profile_will_do, the_last_words_explain_a_refusal,
               a_certificate_replaces_authorized_keys, a_jump_host_leads_to_the_node,
               the_daemon_jumps_with_a_certificate, two_sessions_are_a_problem_but_enough], daemon)
