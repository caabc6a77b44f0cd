#!/usr/bin/env python3
"""Which failures are tried again, how they are counted, and how the rest is divided. Run from the build directory."""
import contextlib
import functools
import glob
import io
import os
import subprocess
import sys
import tempfile
import types
import unittest
import unittest.mock

sys.dont_write_bytecode = True
TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path[0:1] = [TESTS, os.path.join(TESTS, "lab")]
os.environ.pop("MAKEFLAGS", None)  # it may hold the TESTS of the make that runs this test
import lab  # noqa: E402
import run  # noqa: E402
from outcome import EXIT_LATE, EXIT_SKIP, Failed, Late  # noqa: E402
from runner import logs, quick, rest  # noqa: E402
from runner.choice import choose  # noqa: E402
from runner.jobs import TOP, Job  # noqa: E402
from runner.results import Result, Results, Status, Total, conclude  # noqa: E402
from runner.scheduler import RETRIES_MAX, run_jobs  # noqa: E402
from runner.subjects import SUBJECTS, Subject  # noqa: E402

# In pieces, because the runner of this test would take them for reports.
ASAN = "==7==ERROR: Address" "Sanitizer: heap-use-after-free"
SEGV = "the actor ended by " "signal 11 (Segmentation fault)"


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

    def test_a_job_that_only_computes_is_not_tried_again(self):
        results = Results()
        run_jobs([Job("late", ["sh", "-c", self.first_time("late", "exit 75")], computes=True)], 1, results)
        self.assert_total(results, failed="late")

    def test_builds_run_once_and_before_their_jobs_and_lone_jobs_last(self):
        def note(word):
            return ["sh", "-c", f"echo {word} >>{self.folder}/order"]
        results = Results()
        run_jobs([Job("c", note("alone"), 99, alone=True), Job("a", note("short"), 1, prepare=note("build")),
                  Job("b", note("long"), 2, prepare=note("build"))], 1, results)
        with open(f"{self.folder}/order", encoding="utf-8") as file:
            self.assertEqual(file.read().split(), ["build", "long", "short", "alone"])
        self.assert_total(results, passed="a b c")
        self.assertEqual([result.seconds > 0 for result in results.added], [True] * 4)

    def test_jobs_that_compute_take_no_slot_of_the_others(self):
        os.mkfifo(pipe := f"{self.folder}/pipe")
        results = Results()
        run_jobs([Job("writes", ["tee", pipe], limit=60, computes=True), Job("reads", ["cat", pipe], limit=60)],
                 1, results)
        self.assert_total(results, passed="reads writes")

    def test_uncaught_errors_of_python(self):
        for code, status in (("raise Late('x')", EXIT_LATE), ("raise TimeoutError", EXIT_LATE), ("assert False", 1),
                             ("try: assert False\nfinally: raise Late('x')", 1), ("{}[0]", 1)):
            done = subprocess.run([sys.executable, "-Bc", f"from outcome import Late\n{code}"], cwd=TESTS,
                                  capture_output=True, check=False)
            self.assertEqual(done.returncode, status, code)


class Logs(Case):
    def test_logs_decide(self):
        late, wrong = "t.c:1:F:c:t:0: missed deadline: x", "t.c:2:F:c:u:0: Assertion 'a == b' failed"
        scripts = {"script": "exit 75", "unit": f'echo "{late}"; exit 1', "both": f'echo "{late}\n{wrong}"; exit 1',
                   "wait": "echo \"t.c:3:F:c:t:0: Assertion 'wait_until(l, f, 0, 9)' failed\"; exit 1",
                   "timeout": 'echo "t.c:3:E:c:t:0: (after this point) Test timeout expired"; exit 1',
                   "signal": 'echo "t.c:3:E:c:t:0: (after this point) Received signal 11"; exit 1',
                   "report": f'echo "{ASAN}"; exit 75', "child": f'echo "{SEGV}"; exit 75', "plain": "exit 1",
                   "unnoticed": f'echo "{ASAN}"', "partly": 'echo "skipped: needs root"', "absent": "exit 77"}
        results = Results()
        run_jobs([Job(name, ["sh", "-c", self.first_time(name, script)]) for name, script in scripts.items()], 4,
                 results, functools.partial(logs.attempt, self.folder))
        self.assert_total(results, passed="script timeout unit wait", retried="script timeout unit wait",
                          failed="both child plain report signal unnoticed", skipped="absent partly")

    def test_a_build_that_fails_is_a_failure(self):
        results = Results()
        run_jobs([Job("stale", ["true"], prepare=["false"]), Job("other", ["true"], prepare=["true"])], 1, results)
        self.assert_total(results, passed="other", failed="stale")


class Quick(Case):
    def test_lint_and_fast_tests_come_first_and_no_test_is_left_out(self):
        os.mkdir(f"{self.folder}/asan")
        shipped = f"fast sim a.bug large unit script tests/browser/pages.sh {quick.COUNTED_TESTS[0]}"
        for name, tests in (("Makefile", shipped), ("asan/Makefile", "fast sim large unit")):
            self.write(name, f"list-tests:\n\t@printf '%s = %s\\n' TESTS '{tests}' FAST_TESTS fast "
                             "VIRTUAL_TESTS 'sim a.bug' SHIPPED_TESTS large TEST_VARIABLES ''\n")
        first, second = quick.list_stages(self.folder)
        self.assertEqual(list(first), ["lint", "fast"])
        third, fourth = quick.list_deep_stages(self.folder)
        self.assertTrue(all(all(stage.values()) for stage in (first, second, third, fourth)))
        parts = subprocess.check_output([f"{TESTS}/lint/lint.sh", "--list"], text=True).split()
        self.assertEqual([job.name for job in first["lint"] + third["lint"]], [f"lint/{part}" for part in parts])
        names = [job.name.removeprefix(f"{os.path.basename(self.folder)}/")
                 for job in first["fast"] + second["programs"] + third["fast"] + fourth["programs"] + fourth["virtual"]]
        self.assertEqual(names, ["fast", "large", "script", "asan/fast", "tests/browser/pages.sh", "asan/large",
                                 "asan/unit", "brief/sim"])
        (full,), (planted,), (sanitized,) = rest.list_searches(self.folder).values()
        self.assertEqual([full.name, sanitized.name], [f"{os.path.basename(self.folder)}/sim", "asan/sim"])
        self.assertEqual(set(fourth["virtual"][0].command) - set(full.command), set(quick.BRIEF))
        counted = rest.list_speed(self.folder)["speed"][0]
        self.assertEqual([job.name.partition("/")[2] for job in (planted, counted)], ["a.bug", quick.COUNTED_TESTS[0]])

    def test_every_file_of_tests_is_declared(self):
        declared = subprocess.run(["cat", "Makefile", f"{TESTS}/runner/rest.py"], capture_output=True, text=True,
                                  check=True).stdout
        files = [file for ending in ("c", "py", "sh") for file in glob.glob(f"*/test_*.{ending}", root_dir=TESTS)]
        self.assertEqual([file for file in files if file not in declared], [])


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
        with (unittest.mock.patch.dict(os.environ, CI=ci, PATH="/nonexistent"),
              contextlib.redirect_stdout(io.StringIO()) as output):
            return conclude(Results(path, resume=True)), output.getvalue().splitlines()[-2:]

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
    @classmethod
    def setUpClass(cls):
        cls.parts = rest.list_parts(os.getcwd())
        cls.jobs = sum(cls.parts.values(), [])

    def test_shares_have_each_test_once_and_fit(self):
        self.assertTrue(all(self.parts.values()))
        jobs = self.jobs
        shares = rest.divide(jobs)
        self.assertEqual(shares, rest.divide(jobs[::-1]))
        self.assertEqual(sorted(job.name for share in shares for job in share), sorted({job.name for job in jobs}))
        self.assertLess(max(sum(map(rest.cost, share)) for share in shares), rest.SHARE_S * 1.05)

    def test_what_has_passed_is_not_resumed(self):
        results = Results()
        for name, status in (("a", Status.FAILED), ("a", Status.PASSED), ("b", Status.LATE), ("c", Status.SKIPPED)):
            results.add(Result(name, status))
        self.assertEqual(choose([{"p": list(map(Job, "abcd"))}], [], results), [{"p": list(map(Job, "bcd"))}])

    def test_names_choose_parts_subjects_or_tests(self):
        site, label = Job("drained", source="lab/sites.py"), Job("labels")
        stages = [{"lab": [site], "other": [label]}]
        for name, chosen in (("lab", {"lab": [site]}), ("sites", {"lab": [site]}), ("abel", {"other": [label]})):
            self.assertEqual(choose(stages, [name], Results()), [chosen])
        self.assertRaises(SystemExit, choose, stages, ["lab", "mistyped"], Results())

    def test_each_slow_test_has_a_subject_and_each_pattern_matches(self):
        self.assertEqual([job.name for job in self.jobs if not any(s.has_test(job) for s in SUBJECTS.values())], [])
        paths = [path for folder in os.listdir(TOP) if not folder.startswith((".", "build", "_", "tests"))
                 for path in (folder, *glob.glob(f"{folder}/**", root_dir=TOP, recursive=True))]
        for subject in SUBJECTS.values():
            self.assertEqual([p for p in subject.files.split() if not any(map(Subject(p, "").has_file, paths))], [])
            self.assertEqual([p for p in subject.tests.split() if not any(map(Subject("", p).has_test, self.jobs))], [])

    def test_a_change_brings_the_slow_tests_of_its_subject(self):
        def chosen(path):
            groups = rest.find_affected(self.jobs, {path}).values()
            return [job.name for job in rest.fit(groups, [], rest.CHANGED_MAX_S, 7)]
        self.assertIn("logins_in_a_browser", chosen("orchestrator/sys/id_token.c"))
        self.assertIn("a_stopped_controller_or_a_pause_switches_nothing_off",
                      chosen("orchestrator/quorum/pair/pair_fence.c"))
        self.assertIn("a_drill_stays_in_its_site", chosen("orchestrator/core/rules/sites.c"))
        self.assertEqual(chosen("tests/lab/pair_ipv6.py"), ["an_ipv6_gateway_breaks_the_tie"])
        self.assertEqual(chosen("README.md"), [])

    def test_subjects_that_do_not_fit_share_the_time_and_rotate(self):
        share, large, small = ([Job(name, seconds=1, alone=True) for name in names] for names in ("x", "abcde", "xyz"))
        self.assertEqual(["".join(sorted(job.name for job in rest.fit([large, small], share, 5, number)))
                          for number in (0, 2)], ["abcxyz", "cdexyz"])

    def test_the_last_day_of_commits_is_recent(self):
        git = functools.partial(rest.git, "-c", "user.name=t", "-c", "user.email=t@localhost", folder=self.folder)
        git("init")
        for name, hours in (("old", 0), ("recent", 10), ("newest", 30)):
            git("add", self.write(name, name))
            with unittest.mock.patch.dict(os.environ, GIT_COMMITTER_DATE=f"{1700000000 + hours * 3600} +0000"):
                git("commit", "--no-gpg-sign", "-m", name)
        self.assertEqual(rest.read_changes(None, self.folder), {"recent", "newest"})
        self.assertEqual(rest.read_changes("HEAD^", self.folder), {"newest"})
        self.assertRaises(SystemExit, rest.read_changes, "mistyped", self.folder)


if __name__ == "__main__":
    unittest.main()
