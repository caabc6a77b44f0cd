#!/usr/bin/env python3
"""ephord with the users of an installation, which exist only in the namespaces of this test: which files its processes
can use, and who is an operator. Needs root. Run from the build directory."""
import ctypes
import os
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import run_cases, wait_for  # noqa: E402
from machine import Machine, run  # noqa: E402

SKIP, NO_PERMISSION, CONFIG = 77, 77, 78
EPHOR, CHECKER, PLUGINS, ACTOR, STATUS, PERSON = range(64100, 64106)
USERS = {"root": 0, "ephor": EPHOR, "ephor-checker": CHECKER, "ephor-plugins": PLUGINS, "ephor-actor": ACTOR,
         "ephor-status": STATUS}
SCRIPT = "#!/bin/sh\necho fine\n"
NODE = 'nodes : { n1 : { address = "127.0.0.1"; checks = [ "own" ]; %s }; };'


def as_user(uid: int, *groups: int) -> tuple[str, ...]:
    listed = ("--groups", ",".join(map(str, groups))) if groups else ("--clear-groups",)
    return "setpriv", "--reuid", str(uid), "--regid", str(uid), *listed


def with_plugin(machine: Machine, plugin: str, node: str = "", checks: str = "") -> str:
    if not os.path.exists(machine.path("key")):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", machine.path("key")], check=True)
    return NODE % node + f'''ssh : {{ key = "key"; known_hosts = "{machine.write("known_hosts", "")}"; }};
        checks : {{ own : {{ scope = "node"; command = [ "{plugin}" ]; interval = "1s"; }}; {checks} }};'''


def configure_all_files(machine: Machine, group: int) -> dict[str, str]:
    """Returns the user that needs each file. Only the plugin is accessible to all."""
    programs = {name: machine.write(name, SCRIPT, 0o750, group) for name in ("notify", "fence", "provider", "hook")}
    template, ca, targets = (machine.write(name, "text", 0o640, group) for name in ("template", "ca", "targets"))
    web = f'web : {{ type = "http"; url = "https://127.0.0.1/"; tls_ca = "{ca}"; }};'
    machine.configure(with_plugin(machine, "/bin/true", 'fence = [ "pdu" ];', web) + f'''
        discover : {{ web : {{ type = "file"; path = "{targets}"; networks = [ "127.0.0.1" ]; }}; }};
        fences : {{ pdu : {{ agent = "{programs["fence"]}"; }}; }};
        vips : {{ web : {{ address = "192.0.2.100"; interface = "eth0"; provider = [ "{programs["provider"]}" ]; }}; }};
        services : {{ web : {{ checks = [ "web" ]; vips = [ "web" ]; members = ( {{ node = "n1"; }} );
                               before_move = [ "{programs["hook"]}" ]; }}; }};
        receivers : {{ ops : {{ type = "command"; command = [ "{programs["notify"]}" ]; }};
                       chat : {{ type = "webhook"; url = "http://127.0.0.1/"; template = "{template}"; }}; }};''')
    return {"notify": "ephor-status", "template": "ephor-status", "ca": "ephor-checker", "fence": "ephor-actor",
            "provider": "ephor-actor", "hook": "ephor-actor", "targets": "ephor-status"}


def check_config(machine: Machine) -> tuple[int, str]:
    return run("./ephord", "--check-config", "-c", machine.conf)


def plugin_output(machine: Machine) -> str:
    def output() -> str:
        return str(machine.status()["checks"][0].get("output") or "")
    wait_for("the plugin has run", lambda: "user" in output())
    return output()


def test_files_of_the_group_ephor_stay_usable(machine: Machine) -> None:
    configure_all_files(machine, EPHOR)
    status, said = check_config(machine)
    assert status == 0 and "plugins run as" not in said, said
    machine.start()
    machine.ctl("notify", "test", "ops")
    assert "setfacl" not in machine.log()


def test_the_check_names_file_user_and_remedy(machine: Machine) -> None:
    needed = configure_all_files(machine, 0)
    status, said = check_config(machine)
    assert status == CONFIG, said
    for name, user in needed.items():
        assert said.count(f"{machine.path(name)}: user {user} cannot") == 1, (name, said)
    assert f"setfacl -m u:ephor-status:rx {machine.path('notify')}\n" in said, said


def test_what_a_plugin_needs(machine: Machine) -> None:
    os.mkdir(machine.path("closed"), 0o700)
    binary = shutil.copy("/bin/true", str(machine.work))
    os.chmod(binary, 0o711)
    for plugin, remedy in ((machine.write("shared", SCRIPT, 0o750, EPHOR), f"rx {machine.path('shared')}"),
                           (machine.write("unreadable", SCRIPT, 0o711), f"rx {machine.path('unreadable')}"),
                           (machine.write("closed/plugin", SCRIPT, 0o755), f"x {machine.path('closed')}"),
                           (binary, "")):
        machine.configure(with_plugin(machine, plugin))
        status, said = check_config(machine)
        assert (status == CONFIG and f"u:ephor-plugins:{remedy}\n" in said) if remedy else status == 0, said


def test_a_running_daemon_reports_files_and_its_state_directory(machine: Machine) -> None:
    plugin = machine.write("plugin", SCRIPT, 0o700)
    machine.configure(with_plugin(machine, plugin))
    machine.start()
    wait_for("it reports the plugin", lambda: f"{plugin}: user ephor-plugins cannot run" in str(machine.status()))
    os.chmod(plugin, 0o755)
    assert machine.run_reload()[0] == 0
    wait_for("the report ends", lambda: "setfacl" not in str(machine.status()["problems"]))
    os.chown(machine.path("state"), 0, 0)
    os.chmod(machine.path("state"), 0o750)
    machine.run_reload()
    wait_for("it reports the directory", lambda: "user ephor cannot write" in str(machine.status()))
    wait_for("the quorum process notices", lambda: "cannot find out whether" in machine.log())
    assert "frozen by" not in str(machine.status())


def test_operators(machine: Machine) -> None:
    machine.configure()
    machine.start()
    many = range(50000, 51000)
    for user, is_operator in ((as_user(PERSON, *many, EPHOR), True), (as_user(EPHOR), True),
                              (as_user(PERSON), False), (as_user(PERSON, *many), False),
                              (as_user(STATUS, EPHOR), False), (as_user(PLUGINS, EPHOR), False)):
        said = machine.ctl("pause", prefix=user, status=0 if is_operator else None)
        assert is_operator or "not an operator" in said, (user[:3], said)
        machine.ctl("resume", status=None)
    status, said = machine.run_reload((*as_user(PERSON), shutil.copy("ephord", str(machine.work))))
    assert status == NO_PERMISSION and "only root" in said, said


def signalling_plugin(machine: Machine) -> str:
    return with_plugin(machine, machine.write("plugin", """#!/bin/sh
kill -0 $PPID 2>/dev/null && signal=allowed || signal=denied
echo "user $(id -un), groups $(id -Gn), signal $signal"
""", 0o755))


def test_plugins_have_neither_the_group_nor_signals(machine: Machine) -> None:
    machine.configure(signalling_plugin(machine))
    machine.start()
    landlock = ctypes.CDLL(None).syscall(444, None, 0, 1)  # landlock_create_ruleset, asked for its version
    signal = "denied" if landlock >= 6 else "allowed"
    assert plugin_output(machine) == f"user ephor-plugins, groups ephor-plugins, signal {signal}", machine.status()
    said = machine.ctl("check", "run", "own", "n1", "--config", machine.conf)
    assert "user ephor-plugins, groups ephor-plugins," in said, said


def test_plugins_that_can_reach_the_log_cause_a_warning(machine: Machine) -> None:
    machine.configure(signalling_plugin(machine), 'users : { plugins = "ephor"; };')
    status, said = check_config(machine)
    assert status == 0 and "plugins run as user ephor, so they can read and change" in said, said
    machine.start()
    assert "plugins run as user ephor" in machine.log()
    assert plugin_output(machine) == "user ephor, groups ephor, signal allowed"
    assert "not an operator" in machine.ctl("pause", prefix=as_user(EPHOR), status=None)


def create_users() -> None:
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for name, line in (("passwd", "{0}:x:{1}:{1}::/:/bin/false\n"), ("group", "{0}:x:{1}:\n")):
        with tempfile.NamedTemporaryFile("w", encoding="ascii") as file:
            file.writelines(line.format(*user) for user in USERS.items())
            file.flush()
            os.chmod(file.name, 0o644)
            subprocess.run(["mount", "--bind", file.name, f"/etc/{name}"], check=True)


if __name__ == "__main__":
    if sys.argv[1:2] != ["--contained"]:
        if os.geteuid() != 0 or run("unshare", "--mount", "--net", "true")[0] != 0:
            print("skipped: needs root and namespaces")
            sys.exit(SKIP)
        os.execvp("unshare", ["unshare", "--mount", "--net", sys.executable, __file__, "--contained", *sys.argv[1:]])
    del sys.argv[1]
    create_users()
    run_cases(globals(), each=Machine)
