"""Plays situations with Ephor, Keepalived, Monit and a fixed address, each in a lab of its own, and prints what
clients and receivers notice. It fails if Ephor misses a goal. BUILD/situations/ keeps the messages and logs."""
import argparse
import collections
import fnmatch
import itertools
import json
import multiprocessing.pool
import os
import pathlib
import shutil
import subprocess
import sys
import threading
import time
from typing import NamedTuple

sys.dont_write_bytecode = True
HERE = pathlib.Path(__file__).resolve().parent
sys.path[:1] = [str(HERE.parent / folder) for folder in ("lab", "bench", "")]
import needs  # noqa: E402
from outcome import EXIT_LATE, on_uncaught  # noqa: E402
from result import exit_late, exit_skipped, optimized_build, result_add  # noqa: E402
from runner.jobs import build_release  # noqa: E402
from situations.contenders import CONTENDERS  # noqa: E402
from situations.scores import Message, Request, Score, compute_score, judge_tool  # noqa: E402
from situations.situation import Situation  # noqa: E402
from situations.table import GROUPS  # noqa: E402
from situations.witnesses import HolderCounter  # noqa: E402
from situations.world import World  # noqa: E402

ROWS = {row.name: row for rows in GROUPS.values() for row in rows}
GROUP_OF = {row.name: group for group, rows in GROUPS.items() for row in rows}
PROCESSORS = len(os.sched_getaffinity(0))
START_GAP_S = 4 / PROCESSORS  # A lab needs the processor mostly while it starts.
OVERHEAD_MAX_S = 300
DELAY_MAX_S = 0.2
COLUMNS = {"situation": "<23", "tool": "<10", "lost s": ">6", "reported s": ">10", "longest s": ">9", "failed %": ">8",
           "restarts": ">8", "moves": ">5", "mails": ">5", "pages": ">5", "remarks": ""}


class Outcome(NamedTuple):
    score: Score | None  # None if the lab has failed.
    remarks: list[str]
    is_late: bool = False


def folder_of(build: str, row: Situation, tool: str) -> pathlib.Path:
    return pathlib.Path(build, "situations", f"{row.name}.{tool}")


def print_records(requests: list[Request], messages: list[Message]) -> None:
    for state, series in itertools.groupby(requests, lambda r: f"served by {r.node}" if r.is_served else "not served"):
        print(f"{next(series).began:6.1f} s: {state}")
    for message in messages:
        print(f"{message.at:6.1f} s: {message.receiver}: {message.subject}", *message.body.splitlines(), sep="\n\t")


def play_inside(build: str, row: Situation, tool: str) -> None:
    folder, world = folder_of(build, row, tool), World(build, row, CONTENDERS[tool])
    try:
        world.prepare()
        requests, messages = world.play()
        reported_s = world.contender.query_downtime_s()
    finally:
        for log in (*world.path().glob("*.log"), *world.path().glob("*/keepalived.log"),
                    *world.path().glob("*/monit.log")):
            shutil.copy(log, folder / "-".join(log.relative_to(world.path()).parts))
    print_records(requests, messages)
    doubles = world.list_doubles()
    for at in doubles:
        print(f"{at:6.1f} s: two holders")
    problems = [message for message in messages if not world.contender.is_recovery(message)]
    score = compute_score(row, requests, world.count_restarts(), problems)._replace(
        two_holders_s=len(doubles) * HolderCounter.PERIOD_S, reported_s=reported_s, flaws=world.flaws)
    (folder / "score.json").write_text(json.dumps({**score._asdict(), "delay_s": world.client.longest_delay_s}))


def read_outcome(folder: pathlib.Path) -> Outcome:
    fields = json.loads((folder / "score.json").read_text())
    fields["messages"] = [Message(*message) for message in fields["messages"]]
    delay_s = fields.pop("delay_s")
    return Outcome(Score(**fields), ["stays down"] * fields["stays_down"] +
                   [f"two holders for {fields['two_holders_s']:.2f} s"] * (fields["two_holders_s"] > 0) +
                   [f"this machine stalled for {delay_s:.1f} s"] * (delay_s > DELAY_MAX_S))


def play(build: str, row: Situation, tool: str, starting: threading.Lock) -> Outcome:
    folder = folder_of(build, row, tool)
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    with starting:
        time.sleep(START_GAP_S)
    command = [str(HERE.parent / "lab/contained.sh"), str(os.getpid()), sys.executable, "-u", str(HERE), "--inside",
               "--build", build, row.name, "--tools", tool]
    with open(folder / "run.log", "wb") as log:
        try:
            status = subprocess.call(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                     timeout=row.seconds + OVERHEAD_MAX_S)
        except subprocess.TimeoutExpired:
            status = EXIT_LATE
    return Outcome(None, [f"FAILED: see {log.name}"], status == EXIT_LATE) if status else read_outcome(folder)


def print_line(*cells: object) -> None:
    print("|", " | ".join(map(format, cells, COLUMNS.values())), "|", flush=True)


def print_outcome(row: Situation, tool: str, outcome: Outcome) -> None:
    figures: tuple[object, ...] = ("-",) * 8
    if score := outcome.score:
        figures = (f"{score.lost_s:.1f}", "-" if score.reported_s is None else f"{score.reported_s:.1f}",
                   f"{score.longest_s:.1f}", f"{100 * score.failed_share:.0f}", score.restarts, score.moves,
                   len(score.sent_to("mail")), len(score.sent_to("pager")))
    print_line(row.name, tool, *figures, "; ".join(outcome.remarks))


class Table:
    def __init__(self) -> None:
        self.lost_s: dict[str, float] = collections.defaultdict(float)
        self.misses: dict[str, list[str]] = {}  # of each row that was judged
        self.failures: list[Outcome] = []
        print_line(*COLUMNS)
        print_line(*["---"] * len(COLUMNS))

    def add(self, row: Situation, outcomes: dict[str, Outcome]) -> None:
        scores = {tool: outcome.score for tool, outcome in outcomes.items() if outcome.score}
        for tool in scores:
            if (misses := judge_tool(row, tool, scores)) is not None:
                self.misses.setdefault(row.name, []).extend(misses)
                outcomes[tool].remarks.extend(f"MISSED: {miss}" for miss in misses)
        for tool, outcome in outcomes.items():
            if outcome.score and tool == "keepalived":  # Those of Ephor are among its misses.
                outcome.remarks.extend(outcome.score.flaws)
            print_outcome(row, tool, outcome)
            if outcome.score:
                self.lost_s[f"{GROUP_OF[row.name]}, {tool}"] += outcome.score.lost_s
            else:
                self.failures.append(outcome)

    def conclude(self) -> None:
        missed = [name for name, misses in self.misses.items() if misses]
        print()
        if self.misses:
            print(f"Ephor meets its goals in {len(self.misses) - len(missed)} of {len(self.misses)} judged situations")
        if self.failures:
            reason = f"failed labs: {len(self.failures)}"
            if not missed and all(failure.is_late for failure in self.failures):
                exit_late(reason)
            sys.exit(reason)
        for name, seconds in self.lost_s.items():
            result_add(seconds, name)
            print(f"{name}: {seconds:.1f} s lost")
        if missed and not os.environ.get("BENCH_BRIEF"):  # A brief run only shows that the benchmark works.
            sys.exit(f"missed: {' '.join(missed)}")


def parse_arguments() -> argparse.Namespace:
    names = " ".join(f"Group {group}: {', '.join(row.name for row in rows)}." for group, rows in GROUPS.items())
    parser = argparse.ArgumentParser(prog="tests/situations", description=__doc__, epilog=names)
    parser.add_argument("patterns", nargs="*", metavar="ROW", help="a situation, a group, or a pattern like 'stall*'")
    parser.add_argument("--tools", nargs="*", choices=CONTENDERS, help="by default all that a row has")
    parser.add_argument("--jobs", type=int, default=9 * PROCESSORS, help="labs side by side (9 for each processor)")
    parser.add_argument("--build", type=optimized_build, default="build-optimized", help="the build folder")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    args.build = os.path.abspath(args.build)
    args.rows = {}
    for pattern in args.patterns or GROUPS:
        found = {name: row for name, row in ROWS.items() if fnmatch.filter((name, GROUP_OF[name]), pattern)}
        args.rows.update(found or parser.error(f"there is no situation '{pattern}'; --help lists them"))
    if args.jobs < 1:
        parser.error("--jobs must be at least 1")
    return args


def main() -> None:
    args = parse_arguments()
    if args.inside:
        sys.excepthook = on_uncaught  # Only the parent reports to "make bench".
        play_inside(args.build, ROWS[args.patterns[0]], args.tools[0])
        return
    if os.geteuid() != 0:
        exit_skipped("needs root, for network namespaces")
    if why := needs.missing("ip", "nft", "nginx", "sshd", "arping", "dnsmasq"):
        exit_skipped(why)
    wanted = {tool for row in args.rows.values() for tool in row.tools if tool in (args.tools or CONTENDERS)}
    tools = [tool for tool in CONTENDERS
             if tool in wanted and (tool not in ("keepalived", "monit") or needs.have(tool))]
    for commit in {row.release for row in args.rows.values() if row.release and "pair" in tools}:
        subprocess.run(build_release(args.build, commit), stdout=sys.stderr, check=False)  # Only its rows need it.
    table, starting = Table(), threading.Lock()
    with multiprocessing.pool.ThreadPool(args.jobs) as pool:
        pending = [(row, {tool: pool.apply_async(play, (args.build, row, tool, starting))
                          for tool in tools if tool in row.tools}) for row in args.rows.values()]
        for row, labs in pending:
            table.add(row, {tool: lab.get() for tool, lab in labs.items()})
    table.conclude()


if __name__ == "__main__":
    main()
