#!/usr/bin/env python3
"""Which failures are tried again, how they are counted, and how the rest is divided. Run from the build directory."""
import contextlib
import io
import os
import subprocess
import sys
import tempfile
import types
import unittest

sys.dont_write_bytecode = True
TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path[0:1] = [TESTS, os.path.join(TESTS, "lab")]
os.environ.pop("MAKEFLAGS", None)  # it may hold the TESTS of the make that runs this test
import lab  # noqa: E402
import run  # noqa: E402
from outcome import EXIT_LATE, EXIT_SKIP, Failed, Late  # noqa: E402
from runner import automake, rest  # noqa: E402
from runner.jobs import RETRIES_MAX, Job, run_jobs  # noqa: E402
from runner.results import Result, Results, Status, Total  # noqa: E402

# In pieces, because the runner of this test would take them for reports.
ASAN = "==7==ERROR: Address" "Sanitizer: heap-use-after-free"
SEGV = "the actor ended by " "signal 11 (Segmentation fault)"
MAKEFILE = """TESTS = {tests}
check:
\t@status=0; for test in $(TESTS); do \\
\t  sh $$test >$$test.log 2>&1; code=$$?; echo "X $$test (exit status: $$code)" >>$$test.log; \\
\t  case $$code in 0) echo "PASS: $$test";; 77) echo "SKIP: $$test";; *) echo "FAIL: $$test"; status=1;; esac; \\
\tdone; echo Testsuite summary; exit $$status
"""


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def write(self, name, text):
        with open(os.path.join(self.folder, name), "w", encoding="utf-8") as file:
            file.write(text)
        return file.name

    def first_time(self, name, script):
        """A script that does this at its first run, and passes afterwards."""
        return f"[ ! -e {self.folder}/{name}.ran ] || exit 0; touch {self.folder}/{name}.ran; {script}"

    def assert_total(self, results, **expected):
        total = Total.of(results.added)
        found = {kind: sorted(os.path.basename(r.name) for r in getattr(total, kind)) for kind in vars(total)}
        self.assertEqual({kind: " ".join(names) for kind, names in found.items() if names}, expected)


class Jobs(Case):
    def run_scripts(self, scripts, **options):
        results = Results()
        run_jobs([Job(name, ["sh", "-c", script]) for name, script in scripts.items()], 4, results, **options)
        return results

    def test_only_a_missed_deadline_is_tried_again_and_only_once(self):
        results = self.run_scripts({"late": self.first_time("late", "exit 75"), "always": "exit 75",
                                    "wrong": self.first_time("wrong", "exit 1"), "absent": "exit 77",
                                    "crash": self.first_time("crash", "kill -KILL $$")})
        self.assert_total(results, passed="late", failed="always crash wrong", skipped="absent", retried="always late")

    def test_once(self):
        self.assert_total(self.run_scripts({"late": self.first_time("late", "exit 75")}, once=True), failed="late")

    def test_too_many_are_not_tried_again(self):
        results = self.run_scripts({f"t{n}": self.first_time(n, "exit 75") for n in range(RETRIES_MAX + 1)})
        self.assertEqual(len(Total.of(results.added).failed), RETRIES_MAX + 1)

    def test_a_job_that_hangs_fails(self):
        results = Results()
        run_jobs([Job("hangs", ["tail", "-f", "/dev/null"], limit=1)], 1, results)
        self.assert_total(results, failed="hangs")

    def test_uncaught_errors_of_python(self):
        for code, status in (("raise Late('x')", EXIT_LATE), ("raise TimeoutError", EXIT_LATE), ("assert False", 1),
                             ("try: assert False\nfinally: raise Late('x')", 1), ("{}[0]", 1)):
            done = subprocess.run([sys.executable, "-Bc", f"from outcome import Late\n{code}"], cwd=TESTS,
                                  capture_output=True, check=False)
            self.assertEqual(done.returncode, status, code)


class MakeCheck(Case):
    def test_logs_decide(self):
        late, wrong = "t.c:1:F:c:t:0: missed deadline: x", "t.c:2:F:c:u:0: Assertion 'a == b' failed"
        scripts = {"script": "exit 75", "unit": f'echo "{late}"; exit 1', "both": f'echo "{late}\n{wrong}"; exit 1',
                   "wait": "echo \"t.c:3:F:c:t:0: Assertion 'wait_until(l, f, 0, 9)' failed\"; exit 1",
                   "timeout": 'echo "t.c:3:E:c:t:0: (after this point) Test timeout expired"; exit 1',
                   "signal": 'echo "t.c:3:E:c:t:0: (after this point) Received signal 11"; exit 1',
                   "report": f'echo "{ASAN}"; exit 75', "child": f'echo "{SEGV}"; exit 75', "plain": "exit 1",
                   "unnoticed": f'echo "{ASAN}"', "partly": 'echo "skipped: needs root"', "absent": "exit 77"}
        for name, script in scripts.items():
            self.write(name, self.first_time(name, script))
        self.write("Makefile", MAKEFILE.format(tests=" ".join(scripts)))
        results = Results()
        automake.check(self.folder, "check", results, once=False)
        self.assert_total(results, passed="script timeout unit wait", retried="script timeout unit wait",
                          failed="both child plain report signal unnoticed", skipped="absent partly")

    def test_a_build_that_fails_is_a_failure(self):
        self.write("Makefile", "check:\n\tfalse\n")
        results = Results()
        automake.check(self.folder, "check", results, once=False)
        self.assert_total(results, failed="check")


class Scenarios(Case):
    def judge(self, error, log="", status=None, both_ms=0, pause_ms=0):
        fake = lab.Lab.__new__(lab.Lab)
        sampler = lab.Tool.__new__(lab.Tool)
        vars(sampler).update(process=types.SimpleNamespace(args=["tools/vipwatch"]),
                             end=lambda: ([], {"both_ms": both_ms, "longest_pause_ms": pause_ms}))
        vars(fake).update(log_path=self.write("log", log), ephord=types.SimpleNamespace(poll=lambda: status),
                          cluster=None, tools={"watch": sampler}, invariants=[], longest_pause_ms=0)
        return run.judge(fake, error)[0]

    def test_a_missed_deadline_excuses_nothing_else(self):
        self.assertEqual(self.judge(Late("x")), EXIT_LATE)
        self.assertEqual(self.judge(subprocess.TimeoutExpired("x", 1)), EXIT_LATE)
        self.assertEqual(self.judge(lab.Skipped("x")), EXIT_SKIP)
        self.assertEqual(self.judge(Failed("x"), pause_ms=900), 1)
        for worse in ({"log": ASAN}, {"log": SEGV}, {"status": -11}, {"both_ms": 2}):
            self.assertEqual(self.judge(Late("x"), **worse), 1, worse)

    def test_a_lapse_needs_a_stall(self):
        self.assertEqual(self.judge(lab.Lapse("x"), pause_ms=5), 1)
        self.assertEqual(self.judge(lab.Lapse("x"), pause_ms=900), EXIT_LATE)


class Totals(Case):
    def total(self, ci, *entries):
        path = self.write("results", "")
        for name, status in entries:
            Results(path).add(Result(name, status))
        done = subprocess.run([sys.executable, os.path.join(TESTS, "runner"), "total"], capture_output=True, text=True,
                              env=dict(os.environ, EPHOR_RESULTS=path, CI=ci, PATH="/nonexistent"), check=False)
        return done.returncode, done.stdout.splitlines()[-2:]

    def test_ci_fails_on_unexpected_skips(self):
        expected = "real_database_mysql_promotes_the_newest"
        entries = (("a", Status.LATE), ("a", Status.PASSED), (expected, Status.SKIPPED))
        counts = "1 retried after a missed deadline, {} skipped".format
        self.assertEqual(self.total("true", *entries), (0, [counts(1), "1 passed, 0 failed"]))
        self.assertEqual(self.total("true", *entries, ("b", Status.SKIPPED)), (1, [counts(1), "1 passed, 1 failed"]))
        self.assertEqual(self.total("", *entries, ("b", Status.SKIPPED)), (0, [counts(2), "1 passed, 0 failed"]))

    def test_no_test_is_a_failure(self):
        self.assertEqual(self.total("")[0], 1)


class Rest(Case):
    def test_shares_have_each_test_once_and_fit(self):
        parts = rest.list_parts(self.folder)
        self.assertTrue(all(parts.values()))
        jobs = [job for part in parts.values() for job in part]
        shares = rest.divide(jobs)
        self.assertEqual(shares, rest.divide(jobs[::-1]))
        self.assertEqual(sorted(job.name for share in shares for job in share), sorted({job.name for job in jobs}))
        self.assertLess(max(sum(map(rest.cost, share)) for share in shares), rest.SHARE_S * 1.05)

    def test_what_has_passed_is_not_resumed(self):
        results = Results()
        for name, status in (("a", Status.FAILED), ("a", Status.PASSED), ("b", Status.LATE), ("c", Status.SKIPPED)):
            results.add(Result(name, status))
        self.assertEqual([job.name for job in rest.without_passed(list(map(Job, "abcd")), results)], list("bcd"))


if __name__ == "__main__":
    unittest.main()
