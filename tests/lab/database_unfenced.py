"""The random rounds of database_rounds.py without fence devices: services lease the role, and synchronous ones also
detach their standbys. The three machines are also the controllers, and clients write wherever they can.

    ONE-PRIMARY  once a new primary has acknowledged a write, no earlier one acknowledges a write that is sent later
    DATA-FIRST   as there. The journal also reports no loss beyond max_lag, and what PostgreSQL's rejoin has discarded
    PATIENT      a gap that is shorter than the patience causes no promotion
    NO-PERSON    clients write again while the fault lasts, unless it is brief or meets a second problem. The test
                 accepts no loss, and starts no server that Ephor has stopped"""
import bisect
import random
import re
import time

from database_clients import Clients, find_stale
from database_machines import EphorMachines
from database_rounds import ROUND_S, Rounds, divide_rounds, drain, restart, switchover, uptime
from lab import Failed, claim, wait_for
from postgres_rounds import Postgres
from replicated import NODES, PATIENCE, command, edits, hold_back, let_through
from replicated_mysql import Mysql
from replicated_redis import Valkey
from scenario import HASTY, scenario

PATIENCE_S = 5
GAP_MAX_S = PATIENCE_S - 2
BRIEF_MAX_S = PATIENCE_S + 5  # The repair of a brief fault meets any stage of the failover.


def lag(rounds, primary, standby):
    hold_back(rounds.lab, standby, primary, rounds.server.port)
    yield
    let_through(rounds.lab, standby)


def crash(rounds, n):
    rounds.server.kill(n)
    yield
    wait_for(f"the server on n{n} runs", lambda: rounds.server.start(n) or rounds.server.rows_on(n) is not None,
             PATIENCE, 0.25)


def power_loss(rounds, n):
    rounds.machines.power_off(n)
    yield
    rounds.machines.boot(n)


def blackout(rounds, _):
    for n in random.sample(NODES, len(NODES)):
        rounds.machines.power_off(n)
    for n in random.sample(NODES, len(NODES)):
        rounds.machines.boot(n)
    yield


def partition(rounds, n, spares_database=False):
    rounds.machines.partition(n, spares_database)
    yield
    rounds.let_clients_try()
    rounds.machines.end_partition()


def partition_but_database(rounds, n):
    yield from partition(rounds, n, True)


def partition_without_node_program(rounds, n):
    for _ in partition(rounds, n, random.random() < 0.5):
        rounds.machines.kill_node_program(n)
        yield


def boot_in_partition(rounds, n):
    """It boots before or after the failover."""
    is_early = random.random() < 0.5
    for _ in partition(rounds, n, random.random() < 0.5):
        rounds.machines.power_off(n)
        if is_early:
            rounds.machines.boot(n)
        yield
        if not is_early:
            rounds.machines.boot(n)


def pause(rounds, n):
    rounds.machines.pause(n)
    yield
    rounds.machines.resume(n)


def pause_in_partition(rounds, n):
    """When it resumes, no leader can demote it."""
    for _ in partition(rounds, n, random.random() < 0.5):
        yield from pause(rounds, n)


def killed_node_program(rounds, n):
    rounds.machines.kill_node_program(n)
    yield


LOST_MACHINES = (power_loss, partition, partition_but_database, partition_without_node_program, boot_in_partition,
                 pause, pause_in_partition)


class AckWatch:
    """ONE-PRIMARY. An isolated primary may still accept writes, so only acknowledgements count."""

    def __init__(self, rounds):
        self.rounds = rounds
        rounds.lab.invariants.append(self.check)

    def check(self):
        acks = list(self.rounds.clients.acks)
        promotions = {n: [0, *self.rounds.events(n, "promote")] for n in NODES}
        stale = find_stale(acks, lambda ack: promotions[ack.member][bisect.bisect(promotions[ack.member], ack.at) - 1])
        claim(not stale, f"ONE-PRIMARY: a second primary acknowledged {len(stale)} rows: {stale[:3]}")


class UnfencedRounds(Rounds):
    def begin(self):
        self.faults = []
        self.machines = EphorMachines(self.server)
        self.clients = Clients(self.server, self.acknowledged)
        self.watch = AckWatch(self)
        self.primary = self.wait_until_whole()

    def start_all(self):
        """Each act restarts what it has stopped."""

    def attend(self, n, primary):
        """MySQL cannot discard transactions, so a member that has diverged is rebuilt."""
        if isinstance(self.server, Mysql) and self.server.attend(n, primary):
            self.totals.update(rebuilt=1)

    def count_readings(self, n, begin, end):
        """Either of the other controllers may lead after this machine is lost."""
        return min(Rounds.count_readings(self, n, begin, end, f"10.77.0.1{m}") for m in NODES if m != n)

    def is_writing(self, since):
        return bool(self.clients.sent_since(since, "vip"))

    def let_clients_try(self):
        """A second primary gets as much time as the new one needs for ten rows."""
        if self.must_recover:
            begin = uptime()
            self.await_clients(lambda: len(self.clients.sent_since(begin, "vip")) >= 10)

    def await_clients(self, condition):
        wait_for(lambda: f"NO-PERSON: clients write during the fault; {self.lab.problems()}",
                 lambda: self.watch.check() or condition(), PATIENCE, 0.25, Failed)

    def draw_fault(self):
        """All kinds occur before one is repeated. In a blackout, a server without durable writes loses too much."""
        if not self.faults:
            others = [*LOST_MACHINES, crash, restart, killed_node_program, *[blackout] * (not self.server.can_go_back)]
            self.faults = random.sample(LOST_MACHINES, len(LOST_MACHINES)) + random.sample(others, len(others))
        return self.faults.pop(0)

    def plan(self):
        standbys = [n for n in NODES if n != self.primary]
        victim = self.primary if random.random() < 0.85 else random.choice(standbys)
        acts = [(self.draw_fault(), (victim,))]
        other = random.choice((*[None] * 4, lag, lag, switchover, drain, random.choice(self.server.careless_acts())))
        if other:
            acts.insert(0, (other, (self.primary, random.choice(standbys))))
        self.is_brief = random.random() < 0.2
        has_one_problem = other in (None, switchover) or (other, victim) == (lag, self.primary)
        self.must_recover = has_one_problem and not self.is_brief
        self.machines.watch_from(victim % len(NODES) + 1)
        self.machines.lead_from(random.choice((victim, *NODES)))
        return acts, True

    def reported_loss(self, journal):
        for line in journal:
            claim("went back" not in line["text"], f"NO-PERSON: {line['text']}")
            claim(super().reported_loss([line]) <= self.server.max_lag, f"DATA-FIRST: beyond max_lag: {line['text']}")
        return super().reported_loss(journal)

    def check_discarded(self, lost):
        text = "\n".join(line["text"] for line in self.journal())
        reported = sum(map(int, re.findall(r"discarded .*?(\d+) transaction", text)))
        claim(lost <= reported, f"DATA-FIRST: {lost} rows are missing, but rejoin reported {reported} transactions")

    def ride_out_gap(self):
        def count_promotions():
            return sum(len(self.events(n, "promote")) for n in NODES)
        before, seconds = count_promotions(), random.uniform(0.5, GAP_MAX_S)
        self.machines.partition(self.primary)
        time.sleep(seconds)
        self.machines.end_partition()
        since = uptime() + PATIENCE_S - seconds + 2
        self.await_clients(lambda: self.is_writing(since))
        claim(count_promotions() == before, f"PATIENT: a gap of {seconds:.1f} s has interrupted the primary")

    def play(self, acts, has_fault):
        self.wait_until_whole()
        if random.random() < 0.25:
            self.ride_out_gap()
            self.wait_until_whole()
        # A session on a lagging standby may have begun with the synchronous_commit of an earlier round.
        with self.clients_paused():
            pass
        begun = self.begin_acts(acts)
        fault, (victim,) = acts[-1]
        since, lost = uptime(), victim if fault in LOST_MACHINES else None
        if self.must_recover:
            self.await_clients(lambda: any(ack.member != lost for ack in self.clients.sent_since(since, "vip")))
            self.totals.update(unattended=int(lost == self.primary))
        elif self.is_brief:
            time.sleep(random.uniform(0, BRIEF_MAX_S))
        else:
            self.await_reaction(since + 2)  # Until then, the old primary may have the address.
        for act in reversed(begun):
            next(act, None)
        rows, acknowledged = self.wait_for_equal_rows()
        if isinstance(self.server, Postgres) and not self.server.synchronous:
            self.check_discarded(len(acknowledged.keys() - rows))
        self.check_rows(rows, acknowledged, has_fault)
        self.watch.check()
        del self.clients.acks[:-100]

    def run(self, count):
        super().run(count)
        print(f"; {self.totals['unattended']} lost primaries had to be replaced before the repair, "
              f"{self.totals['rebuilt']} members to be rebuilt", end="")


def fencing_settings(port, synchronous):
    """Returns the settings for the service, and those for its group replication."""
    grace = 'grace = "300ms";' if synchronous else ""
    return (f'fencing = "lease"; role_lease : {{ ports = [ {port} ]; stop = {command("halt")}; {grace} }};',
            f"synchronous = {synchronous}; detach = {command('detach')};" if synchronous else "")


def add_unfenced_rounds(kind, synchronous, count):
    def function(lab):
        UnfencedRounds(kind(lab, synchronous)).run(count)
    function.__name__ = f"real_database_{kind.name}_unfenced_rounds_with_{'detach' if synchronous else 'lease'}"
    service, replication = fencing_settings(kind.port, synchronous)
    replication += f' patience = "{PATIENCE_S}s"; interval = "2s"; catch_up = "3s";'
    replication += f" max_lag = {kind.max_lag}; {kind.replication}"
    changes = (*edits(kind.port, replication), ('interval = "300ms"', 'interval = "1s"'),
               ("checkers = 1;", 'checkers = 1; canaries = [ "10.77.0.50" ];'))
    scenario(settings=f"{HASTY} flaps_max = 0; {service}", edits=changes, settle=False, nodes=3, controllers=3,
             patient=False, seconds=20 + count * (ROUND_S + PATIENCE_S), needs=kind.needs, tier="slow")(function)


for server, full in ((Postgres, 100), (Mysql, 25), (Valkey, 25)):
    for mode in server.modes:
        add_unfenced_rounds(server, mode, divide_rounds(server, full))
