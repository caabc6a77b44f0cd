"""Follows a tutorial of doc/ word for word.

Each command runs on the machine of its prompt, and the lines below it have to be in its output. The sentences "Switch
NAME off" and "Switch NAME on again" are carried out, and a line "Subject:" waits for that e-mail.
"""
import glob
import json
import re
import shutil
import subprocess
import time

from clients import in_background
from installation import HERE, POSTGRES, in_parallel, read
from lab import TOP, claim, wait_for
from machines import FOLDER, GATEWAY, NETWORK, Host, Machine, call

WORDS_MAX = 450
LIMIT_S = 600
PATIENCE_S = 120
OPERATOR_KEY = f"{FOLDER}/operator"
STEP = re.compile(r"^    (?P<machine>\w+)# (?P<command>(?:.*\\\n)*.*)\n(?P<output>(?:    (?!\w+# ).*\n)*)"
                  r"|^    Subject: (?P<subject>.*)|Switch (?P<switched>\w+) (?P<position>off|on again)", re.M)
# A reader repeats these until they show the result. All others have to work at once.
REPEATED = re.compile(r"curl |ephorctl (status|why|journal|checks|cluster status)|psql ")


def shows(output, wanted):
    """The widths of columns and the order of rows vary."""
    lines = [" ".join(line.split()) for line in output.splitlines()]
    patterns = [".*".join(re.escape(" ".join(part.split())) for part in line.split("..."))
                for line in wanted.splitlines()]
    return all(any(re.fullmatch(pattern, line) for line in lines) for pattern in patterns)


def provision(machines, hosts=()):
    """Boots them with a login for the operator, and returns the text of known_hosts."""
    call("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", OPERATOR_KEY)
    for machine in machines:
        call("chroot", machine.root, "systemctl", "disable", "postgresql", "haproxy")
    for device in (*machines, *hosts):
        device.write("/root/.ssh/authorized_keys", read(f"{OPERATOR_KEY}.pub"))
        device.power_on()
    in_parallel(Machine.wait_until_booted, machines)
    return "".join(f"{device.address} {device.host_key()}\n" for device in (*machines, *hosts))


def start_mail_server(timeline):
    """Returns the list to which the subjects are added."""
    server = subprocess.Popen(["/usr/bin/python3", f"{HERE}/mail_server.py", GATEWAY], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True)
    claim(server.stdout.readline(), "the mail server did not start")
    subjects = []

    def receive():
        for line in server.stdout:
            subjects.append(json.loads(line)["title"])
            timeline.add(f"Subject: {subjects[-1]}")
    in_background(receive)
    return subjects


def enter(machine, command, wanted, timeline):
    attempts = []

    def works():
        attempts.append(machine.attempt("bash", "-ec", f"exec 2>&1; cd; {command}"))
        return attempts[-1].returncode == 0 and shows(attempts[-1].stdout, wanted)
    try:
        if REPEATED.match(command):
            wait_for(f"'{command}' prints:\n{wanted}", works, PATIENCE_S, 0.5)
        else:
            claim(works(), f"'{command}' fails, or does not print:\n{wanted}")
    finally:
        timeline.add(f"{machine.name}# {command}\n{attempts[-1].stdout if attempts else ''}")


def follow(page, machines, hosts, args, timeline, prepare=lambda: None):
    text = read(f"{TOP}/doc/{page}")
    claim(len(text.split()) <= WORDS_MAX, f"{page} has {len(text.split())} words")
    claim("\n    " not in STEP.sub("", text), f"{page} has an example that this test does not understand")
    machines[0].write("/root/.ssh/known_hosts", provision(machines, hosts))
    machines[0].write("/root/.ssh/id_ed25519", read(OPERATOR_KEY), 0o600)
    for machine in machines:
        shutil.copy(glob.glob(f"{args.packages}/ephor_*.deb")[0], f"{machine.root}/root")
    prepare()
    devices = {device.name: device for device in (*machines, *hosts)}
    subjects = start_mail_server(timeline)
    begin = time.monotonic()
    for step in STEP.finditer(text):
        if step["command"]:
            enter(devices[step["machine"]], step["command"], step["output"], timeline)
        elif step["subject"]:
            wait_for(step[0], lambda: shows("\n".join(subjects), step["subject"]), PATIENCE_S, 0.5)
        else:
            timeline.add(step[0])
            (Host.power_off if step["position"] == "off" else Host.power_on)(devices[step["switched"]])
    claim(time.monotonic() - begin < LIMIT_S, f"{page} takes more than {LIMIT_S} s")


def failover(args, timeline, machines):
    machines += [Machine(f"web{n}", 10 + n, args) for n in (1, 2)]
    follow("tutorial-failover.md", machines, [], args, timeline)


def start_replication(machines):
    """As in PostgreSQL's manual: standbys have a login without further rights, and the superuser has no password."""
    for machine in machines:
        settings = glob.glob(f"{machine.root}/etc/postgresql/*/main")[0].removeprefix(machine.root)
        machine.write(f"{settings}/conf.d/shop.conf", f"{POSTGRES}cluster_name = '{machine.name}'\n"
                                                      "synchronous_standby_names = 'ANY 1 (db1, db2, db3)'\n")
        machine.write(f"{settings}/pg_hba.conf", f"host replication,shop all {NETWORK}.0/24 scram-sha-256\n",
                      append=True)
        machine.write("/root/.pgpass", "*:*:shop:shop:apples\n", 0o600)
        machine.shell("systemctl disable --now nginx; systemctl enable postgresql")
    primary, *standbys = machines
    primary.run("systemctl", "start", "postgresql")
    primary.run("runuser", "-u", "postgres", "psql", text="""SET synchronous_commit = local;
        CREATE USER copier REPLICATION PASSWORD 'pears'; CREATE USER shop PASSWORD 'apples';
        CREATE DATABASE shop OWNER shop""")
    in_parallel(lambda machine: machine.shell(f"""
        data=$(echo /var/lib/postgresql/*/main)
        rm -r $data
        runuser -u postgres -- pg_basebackup -D $data -R -c fast -d 'host={primary.address} user=copier password=pears'
        systemctl start postgresql"""), standbys)
    wait_for("both standbys stream", lambda: primary.shell(
        "runuser -u postgres -- psql -Atc 'SELECT sync_state FROM pg_stat_replication'").count("quorum") == 2)


def postgres(args, timeline, machines):
    page = "tutorial-postgres.md"
    claim(sum(bool(step["command"]) for step in STEP.finditer(read(f"{TOP}/doc/{page}"))) == 5, "not five commands")
    machines += [Machine(f"db{n}", 10 + n, args) for n in (1, 2, 3)]
    follow(page, machines, [], args, timeline, lambda: start_replication(machines))
    enter(machines[1], "psql -h 10.88.0.11 -U shop -Atc 'SELECT pg_is_in_recovery(), count(*) FROM orders'", "t|2",
          timeline)


def monitoring(args, timeline, machines):
    machines.append(Machine("mon", 10, args))
    follow("tutorial-monitoring.md", machines, [Host(f"h{n:02}", 100 + n, args) for n in range(1, 21)], args, timeline)
