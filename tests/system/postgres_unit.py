"""etc/databases/postgres with Debian's unit and default timing, but without Ephor. The timeline has the durations."""
import glob

from installation import POSTGRES, read
from lab import TOP, claim, wait_for
from machines import NETWORK, Machine

UNIT = "postgresql@*"


def start_members(machines):
    for machine in machines:
        settings = glob.glob(f"{machine.root}/etc/postgresql/*/main")[0].removeprefix(machine.root)
        machine.write(f"{settings}/conf.d/test.conf", POSTGRES + "synchronous_standby_names = 'ANY 1 (*)'\n")
        machine.write(f"{settings}/pg_hba.conf", f"host all,replication all {NETWORK}.0/24 trust\n", append=True)
        machine.write("/usr/local/sbin/ephor-postgres", read(f"{TOP}/etc/databases/postgres"), 0o755)
        machine.power_on()
    for machine in machines:
        machine.wait_until_booted()
    for machine in machines[1:]:  # Their directory is not named after the cluster.
        machine.shell(f"""systemctl stop '{UNIT}'
            echo data=/var/lib/postgresql/copy >/etc/default/ephor-postgres; . /etc/default/ephor-postgres
            runuser -u postgres -- pg_basebackup -D $data -R -N -c fast -h {machines[0].address}
            pg_conftool set data_directory $data
            pg_ctlcluster $(cat $data/PG_VERSION) main start""")


def has_role(machine, role):
    position = wait_for("it has a position", lambda: machine.attempt("ephor-postgres", "position").stdout, 60, 0.05)
    claim(position.startswith(role), f"{machine.name} is no {role}: {position}")
    return position


def boot(machine):
    machine.power_off()
    machine.power_on()
    machine.wait_until_booted()


def follow(args, timeline, machines):
    def run(machine, *words):
        timeline.add(f"{machine.name}: {words[0]}")
        machine.run("ephor-postgres", *words)

    def promote(primary, standby):
        timeline.add(f"{primary.name}: position")
        has_role(primary, "standby")
        run(primary, "promote")
        run(standby, "rejoin", primary.name, primary.address)
        timeline.add("commit")
        primary.run("runuser", "-u", "postgres", "--", "psql", "-c", "SELECT lo_create(0)")
        timeline.add("committed")

    machines += [Machine(f"m{n}", 10 + n, args) for n in (1, 2, 3)]
    first, second, third = machines
    start_members(machines)
    run(first, "enroll")
    first.shell(f"systemctl daemon-reload; systemctl restart '{UNIT}'; ephor-postgres verify 1")
    claim("boots=standby" in has_role(first, "primary"), "the drop-in is not recognized")

    for machine in (second, third):
        run(machine, "rejoin", first.name, first.address)
    first.power_off()
    run(second, "detach")
    run(third, "detach")
    promote(second, third)
    boot(first)
    has_role(first, "standby")

    run(second, "demote")
    promote(third, second)
    run(third, "halt")
    run(third, "demote")
    promote(second, third)
    run(first, "rejoin", second.name, second.address)
    for machine in machines:
        wait_for("the unit runs", lambda: machine.attempt("systemctl", "is-active", UNIT).stdout == "active\n", 60)

    run(second, "unenroll")
    boot(second)
    has_role(second, "primary")
