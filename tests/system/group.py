"""The group of the system test: three units, each requiring the one before. They log a wrong order themselves."""
import os

from machines import NETWORK, Machine

SERVICES = ("files", "index", "books")
ADDRESS, PORT = f"{NETWORK}.230", 8090
LOG = "/var/log/disorder"
NGINX = f"""pid /run/group-books/pid;
daemon off;
master_process off;
events {{ }}
http {{
    access_log off;
    server {{
        listen {PORT};
        if (!-d /run/group-files) {{ return 500; }}
        if (!-d /run/group-index) {{ return 500; }}
        return 200 $hostname;
    }}
}}
"""


def make_unit(name: str) -> str:
    """systemd also runs ExecStop after a crash, but then without MAINPID."""
    position = SERVICES.index(name)
    beneath, above = SERVICES[:position], SERVICES[position + 1:]
    program = "/usr/sbin/nginx -c /etc/nginx/books.conf" if name == "books" else "/bin/sleep infinity"
    return "\n".join((
        "[Unit]", "StartLimitIntervalSec=0", *(f"After=group-{other}.service" for other in beneath),
        "[Service]", "Type=exec", f"RuntimeDirectory=group-{name}", f"ExecStart={program}",
        f"ExecStartPre=/usr/bin/test ! -e /srv/{name}-cannot-start",
        *(f"ExecStartPre=/bin/sh -c '[ -d /run/group-{other} ] || echo {name} started without {other} >>{LOG}'"
          for other in beneath),
        *(f"ExecStop=/bin/sh -c '[ -z \"$$MAINPID\" ] || [ ! -d /run/group-{other} ] || "
          f"echo {name} stopped under {other} >>{LOG}'" for other in above), ""))


def install(machine: Machine) -> None:
    machine.write("/etc/nginx/books.conf", NGINX)
    machine.write(LOG, "")
    for name in SERVICES:
        machine.write(f"/etc/systemd/system/group-{name}.service", make_unit(name))


def list_running(machine: Machine) -> tuple[str, ...]:
    return tuple(name for name in SERVICES if os.path.isdir(machine.live_path(f"/run/group-{name}")))


def read_disorder(machine: Machine) -> str:
    return str(machine.read(LOG)).strip()
