"""The packaged command file takes the place of that of Nagios, as doc/from-nagios.md describes it."""
import glob
import re
import shutil
import textwrap

from installation import read
from lab import TOP, claim, wait_for
from machines import Machine
from tutorial import provision

PIPE = "/var/lib/nagios4/rw/nagios.cmd"
CONFIG = """name = "nagios";
local : { canaries = [ ]; };
checks : { backup : { type = "passive"; scope = "node"; failover = false; }; };
nodes : { db : { address = "127.0.0.1"; transport = "none"; checks = [ "backup" ]; }; };
"""


def use_command_file(machine):
    def write(user, command):
        return machine.attempt("runuser", "-u", user, "--", "tee", PIPE, text=f"[0] {command}\n").returncode == 0

    def expect(text, *command):
        wait_for(f"{command} shows '{text}'", lambda: text in machine.attempt(*command).stdout, 60, 0.25)

    drop_in = re.search(r"^    \[Socket\]\n(    .*\n)+", read(f"{TOP}/doc/from-nagios.md"), re.M)[0]
    machine.write("/etc/systemd/system/ephor-commands.socket.d/override.conf", textwrap.dedent(drop_in))
    machine.write("/etc/ephor/ephor.conf", CONFIG)
    machine.shell(f"id nagios || useradd --system nagios; mkdir -p $(dirname {PIPE}); mkfifo {PIPE}; "
                  "systemctl enable --now ephor ephor-commands.socket")
    claim(not any(write(user, "DISABLE_NOTIFICATIONS") for user in ("nobody", "ephor", "ephor-plugins")),
          "other users can write commands")
    claim(write("www-data", "RESTART_PROGRAM"), "the group cannot write")
    expect("RESTART_PROGRAM", "ephorctl", "status")
    expect("RESTART_PROGRAM", "journalctl", "-u", "ephor-commands")
    for unit in ("ephor", "ephor-commands"):
        machine.run("systemctl", "stop", unit)
        claim(write("nagios", f"PROCESS_SERVICE_CHECK_RESULT;db;backup;2;without {unit}"), "the owner cannot write")
        machine.run("systemctl", "start", "ephor")
        expect(f"without {unit}", "ephorctl", "status")
    machine.power_off()
    machine.power_on()
    machine.wait_until_booted()
    write("nagios", "DISABLE_SVC_NOTIFICATIONS;db;backup")
    expect("ephor-commands", "ephorctl", "downtimes")
    machine.shell(f"systemctl disable --now ephor-commands.socket; test ! -L {PIPE}")
    expect("inactive", "systemctl", "is-active", "ephor-commands")


def follow(args, _timeline, machines):
    machines.append(Machine("mon", 10, args))
    provision(machines)
    shutil.copy(glob.glob(f"{args.packages}/ephor_*.deb")[0], f"{machines[0].root}/root/ephor.deb")
    machines[0].run("dpkg", "--install", "/root/ephor.deb")
    use_command_file(machines[0])
