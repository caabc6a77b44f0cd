"""The results of tests. All parts of one run append theirs to the file $EPHOR_RESULTS, from which the total is made."""
import dataclasses
import enum
import fnmatch
import json
import os
import platform
import shutil

from outcome import EXIT_LATE, EXIT_SKIP


class Status(enum.StrEnum):
    PASSED = "ok"
    FAILED = "not ok"
    SKIPPED = "skipped"
    LATE = "late"  # it missed a deadline; that is a failure unless another attempt follows


@dataclasses.dataclass(frozen=True)
class Result:
    name: str
    status: Status
    text: str = ""
    seconds: float = 0


def status_of(exit_status: int) -> Status:
    return {0: Status.PASSED, EXIT_SKIP: Status.SKIPPED, EXIT_LATE: Status.LATE}.get(exit_status, Status.FAILED)


def expected_skips() -> dict[str, str]:
    """Patterns of the only tests that CI may skip on this machine, with the reasons."""
    expected = {}
    if platform.freedesktop_os_release().get("VERSION_CODENAME") != "bookworm":
        expected["an_upgrade_from_2adab6d"] = "that release compiles on Debian 12 only"
    if not shutil.which("micromamba"):
        expected["providers_moto"] = "moto needs micromamba, which is not installed"
        for test in ("sources_consul", "sources_kubernetes", "sources_ec2", "discovery_survives_lies_of_consul",
                     "discovery_survives_lies_of_kubernetes"):
            expected[test] = "its server needs micromamba, which is not installed"
        expected["members_in_traefik"] = "Traefik needs micromamba, which is not installed"
        for server in ("mongodb", "mysql", "postgres18", "valkey"):
            expected[f"real_database_{server}_*"] = "its server needs micromamba, which is not installed"
    return expected


class Results:
    """Without a file they are only kept in memory."""

    def __init__(self, path: str | None = None) -> None:
        self.path = path
        self.added: list[Result] = []

    @classmethod
    def from_environment(cls) -> "Results":
        """The variable is removed, because some tests start a runner with tests that are meant to fail."""
        return cls(os.environ.pop("EPHOR_RESULTS", None))

    def add(self, result: Result) -> None:
        self.added.append(result)
        if self.path:
            with open(self.path, "a", encoding="utf-8") as file:
                file.write(json.dumps(dataclasses.asdict(result)) + "\n")

    def read(self) -> list[Result]:
        """Also those of the other parts."""
        if not self.path:
            return self.added
        with open(self.path, encoding="utf-8") as file:
            return [Result(**fields | {"status": Status(fields["status"])}) for fields in map(json.loads, file)]


@dataclasses.dataclass
class Total:
    """The last result of each test counts."""
    passed: list[Result]
    failed: list[Result]
    skipped: list[Result]
    retried: list[Result]

    @classmethod
    def of(cls, results: list[Result]) -> "Total":
        last = {result.name: result for result in results}

        def having(*statuses: Status) -> list[Result]:
            return [result for result in last.values() if result.status in statuses]
        return cls(having(Status.PASSED), having(Status.FAILED, Status.LATE), having(Status.SKIPPED),
                   [result for result in results if result.status == Status.LATE and result is not last[result.name]])

    def fail_skips_except(self, expected: dict[str, str]) -> None:
        reasons = {result.name: reason for result in self.skipped for pattern, reason in expected.items()
                   if fnmatch.fnmatchcase(result.name, pattern)}
        self.failed += [dataclasses.replace(result, text=f"CI does not expect this skip: {result.text}")
                        for result in self.skipped if result.name not in reasons]
        self.skipped = [dataclasses.replace(result, text=f"as expected: {reasons[result.name]}")
                        for result in self.skipped if result.name in reasons]

    def print_names(self) -> None:
        for word, results in (("retried", self.retried), ("skipped", self.skipped), ("failed", self.failed)):
            for result in results:
                first_line = result.text.strip().partition("\n")[0]
                print(f"  {word} {result.name}: {first_line[:200]}")

    def print_counts(self) -> None:
        print(f"{len(self.retried)} retried after a missed deadline, {len(self.skipped)} skipped")
        print(f"{len(self.passed)} passed, {len(self.failed)} failed", flush=True)

    def exit_status(self) -> int:
        return 1 if self.failed else 0 if self.passed else EXIT_SKIP if self.skipped else 1
