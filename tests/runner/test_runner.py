#!/usr/bin/env python3
"""Which failures are tried again, how they are counted, and what CI chooses. Run from the build directory."""
import contextlib
import functools
import glob
import io
import os
import re
import subprocess
import sys
import tempfile
import time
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
from runner import changes, logs, quick, rest, share  # noqa: E402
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

    def test_one_build_makes_the_targets_of_all_its_jobs(self):
        build = ["sh", "-c", f'echo "$*" >>{self.folder}/built', "sh", "common"]
        run_jobs([Job(name, ["true"], prepare=build, targets=[name, "both"]) for name in "ab"], 1, Results())
        with open(f"{self.folder}/built", encoding="utf-8") as file:
            self.assertEqual(file.read(), "common a both b\n")

    def test_a_job_that_would_end_too_late_does_not_start(self):
        now, results = [0], Results()

        def attempt(job):
            now[0] += 70
            return Result(job.name, Status.PASSED)
        jobs = [Job("long", seconds=101), Job("overruns", seconds=50), Job("next", seconds=40), Job("short", seconds=9),
                Job("alone", seconds=1, alone=True, prepare=["false"])]
        with unittest.mock.patch.object(time, "time", lambda: now[0]):
            run_jobs(jobs, 1, results, attempt, until=100)
        self.assert_total(results, passed="overruns short")

    def test_jobs_that_compute_have_a_low_priority_only_during_others(self):
        priorities = {}

        def attempt(job):
            priorities[job.name] = job.nice
            return Result(job.name, Status.PASSED)
        after_real = ["sh", "-c", f"until grep -qs real {self.folder}/results; do sleep 0.01; done"]
        run_jobs([Job("real", seconds=1), Job("during", computes=True),
                  Job("after", computes=True, prepare=after_real)], 1, Results(f"{self.folder}/results"), attempt)
        self.assertEqual(priorities, {"real": 0, "during": 19, "after": 0})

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


class Scopes(Case):
    def setUp(self):
        super().setUp()
        self.build = f"{self.folder}/b"
        os.makedirs(f"{self.build}/asan")
        shipped = f"fast sim generated a.bug large unit script tests/browser/pages.sh {quick.COUNTED_TESTS[0]}"
        for name, tests, virtual in (("b", shipped, "sim generated a.bug"), ("b/asan", "fast sim large unit", "sim")):
            self.write(f"{name}/Makefile", f"list-tests:\n\t@printf '%s = %s\\n' TESTS '{tests}' FAST_TESTS fast "
                       f"VIRTUAL_TESTS '{virtual}' SHIPPED_TESTS large TEST_VARIABLES '' unit_SOURCES tests/u.c "
                       "ALL_OBJECTS 'checks/lib_a-kinds.o checks/other.o'\n")

    def list_names(self, *arguments):
        text = subprocess.check_output([sys.executable, f"{TESTS}/runner", "--build", self.build, "--list", *arguments])
        return [line.split()[1] for line in text.decode().splitlines()]

    def test_quick_has_the_fast_tests_and_failovers(self):
        self.assertEqual(self.list_names(), [f"b/{name}" for name in ("fast", *quick.FAILOVERS)])

    def test_all_has_every_test_and_ci_can_choose_each(self):
        names = set(self.list_names("all"))
        parts = subprocess.check_output([f"{TESTS}/lint/lint.sh", "--list"], text=True).split()
        expected = [*(f"b/{test}" for test in quick.Makefile(self.build).lists["TESTS"] if test != "unit"),
                    *(f"asan/{test}" for test in ("fast", "sim", "large", "unit")), "brief/sim", "clang", "cross",
                    *(f"lint/{part}" for part in parts), *(scenario.name for scenario in run.SCENARIOS)]
        self.assertEqual(set(expected) - names, set())
        plan = share.Share(self.build, self.build, set())
        chosen = share.flatten(plan.required) + plan.order(plan.candidates, 1)
        self.assertEqual(names - {job.name for job in chosen}, {f"b/{name}" for name in quick.FAILOVERS})

    def test_only_brief_searches_are_shortened(self):
        brief, full = (quick.Makefile(self.build).search_jobs(is_brief)[0] for is_brief in (True, False))
        self.assertEqual(set(brief.command) - set(full.command), set(quick.BRIEF))

    def test_ci_always_analyses_changes_and_runs_generated_installations(self):
        plan = share.Share(self.build, self.build, {"checks/kinds.c", "tests/u.c"})
        required = {job.name: job.command for job in share.flatten(plan.required)}
        self.assertLessEqual({"b/generated", "system_test", "syntax_of_tests", "lint/shell", "lint/python",
                              "lint/javascript"}, set(required))
        for name in ("changed/tidy", "changed/cppcheck"):
            self.assertEqual(required[name][-2:], ["--", "checks/kinds.c"])
        for name in ("changed/clang", "changed/cross"):
            self.assertEqual(required[name][-1], "WANTED=checks/lib_a-kinds.o")
        self.assertIn("asan/unit", [job.name for job in plan.order(plan.candidates, 1)[:5]])

    def test_every_planted_bug_has_its_files(self):
        with open(f"{TESTS}/planted/bugs.txt", encoding="utf-8") as file:
            count = sum(line[0].islower() for line in file)
        files = quick.read_planted_files()
        self.assertEqual(len(files), count)
        self.assertIn("orchestrator/core/ledger/move_vips.c", files["planted/explorer/grant.bug"])

    def test_benchmarks_and_packages_refuse_a_build_without_optimization(self):
        def accepts(flags, *arguments):
            command = ["make", "-s", f"CFLAGS={flags}", "EPHOR_CFLAGS=", *arguments]
            return subprocess.run(command, capture_output=True, check=False).returncode == 0
        flags = ("-g -O2", "-O0 -O3", "", "-O0", "-O2 -O0", "-O2 -fsanitize=address")
        self.assertEqual([each for each in flags if accepts(each, "require-optimized")], ["-g -O2", "-O0 -O3"])
        rules = subprocess.check_output(["env", "-u", "BENCH_BRIEF", "make", "-pn", "require-optimized"], text=True)
        guarded = dict(re.findall(r"^(bench[\w-]*):(.*)", rules, re.M))
        self.assertIn("bench-crowd", guarded)
        self.assertEqual([name for name, needed in guarded.items() if "require-optimized" not in needed], [])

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

    def test_no_part_is_empty_and_no_name_repeats(self):
        self.assertTrue(all(self.parts.values()))
        self.assertEqual(len(self.jobs), len({job.name for job in self.jobs}))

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
        jobs = [*quick.Makefile(os.getcwd()).search_jobs(), *self.jobs]
        for subject in SUBJECTS.values():
            self.assertEqual([p for p in subject.files.split() if not any(map(Subject(p, "").has_file, paths))], [])
            self.assertEqual([p for p in subject.tests.split() if not any(map(Subject("", p).has_test, jobs))], [])

    def test_a_change_brings_the_slow_tests_of_its_subject(self):
        def chosen(path):
            with unittest.mock.patch.dict(share.WEIGHTS, rest=1e-9):
                order = share.order_by_changes({"rest": self.jobs}, {path}, 7)
            return [job.name for job in order[:60]]
        for path, name in (("orchestrator/sys/id_token.c", "logins_in_a_browser"),
                           ("orchestrator/core/rules/sites.c", "a_drill_stays_in_its_site"),
                           ("orchestrator/quorum/pair/pair_fence.c",
                            "a_stopped_controller_or_a_pause_switches_nothing_off")):
            self.assertIn(name, chosen(path))
        self.assertEqual(chosen("tests/lab/pair_ipv6.py")[0], "an_ipv6_gateway_breaks_the_tie")
        self.assertEqual(chosen("README.md"), [job.name for job in share.rotate(self.jobs, 7)[:60]])

    def test_queues_divide_the_time_by_weight(self):
        long, short = [Job(f"long{n}", seconds=40) for n in range(50)], [Job(f"short{n}") for n in range(200)]
        first = share.interleave([(3, long), (1, short)], 1)[:70]
        self.assertAlmostEqual(sum(job.seconds for job in first if job in long), 1200, delta=80)

    def test_every_test_has_its_turn_although_all_subjects_change(self):
        jobs = self.jobs[::16]
        paths = {subject.files.split()[0] for subject in SUBJECTS.values()}
        waiting = {job.name for job in jobs}
        for number in range(0, 1000, 10):
            order = share.order_by_changes({"rest": jobs}, paths, number)
            waiting -= {job.name for job in next(share.plan_rounds(order, lambda: 200))}
        self.assertEqual(waiting, set())

    def test_rounds_fit_and_use_the_time_that_is_left(self):
        jobs = [Job(name, seconds=10, alone=True, prepare=["make"], prepare_seconds=15) for name in "abcdef"]
        rounds = share.plan_rounds([Job("long", seconds=41), *jobs], iter([40, 30, 5]).__next__)
        self.assertEqual(["".join(job.name for job in each) for each in rounds], ["ab", "cde"])

    def test_omissions_are_counted(self):
        site, other = Job("drained", source="lab/sites.py"), Job("other")
        text = share.describe_omissions({"lab": [site, other]}, {"lab": [site]}, {"orchestrator/x_sites.c"}, "FILE")
        for expected in ("1 of 2 tests, which FILE names", "lab 1 of 2", "sites: 1 of 1"):
            self.assertIn(expected, text)

    def test_a_header_counts_for_its_nearest_includers(self):
        for folder in "ab":
            os.mkdir(f"{self.folder}/{folder}")
        far = {f"a/{n}.c": "b/many.h" for n in range(9)}
        for name, included in {"b/inner.h": "", "b/outer.h": "b/inner.h", "b/user.c": "outer.h", "b/many.h": "",
                               "b/many.c": "b/many.h", **far}.items():
            self.write(name, f'#include "{included}"\n')
        self.assertEqual(changes.find_c_files({"b/inner.h", "a/8.c", "a/gone.c"}, self.folder), ["a/8.c", "b/user.c"])
        self.assertEqual(changes.find_c_files({"b/many.h"}, self.folder), [*list(far)[:4], "b/many.c"])

    def test_the_last_day_of_commits_is_recent(self):
        git = functools.partial(changes.git, "-c", "user.name=t", "-c", "user.email=t@localhost", folder=self.folder)
        git("init")
        for name, hours in (("old", 0), ("recent", 10), ("newest", 30)):
            git("add", self.write(name, name))
            with unittest.mock.patch.dict(os.environ, GIT_COMMITTER_DATE=f"{1700000000 + hours * 3600} +0000"):
                git("commit", "--no-gpg-sign", "-m", name)
        self.assertEqual(changes.read_changes(None, self.folder), {"recent", "newest"})
        self.assertEqual(changes.read_changes("HEAD^", self.folder), {"newest"})
        self.assertRaises(SystemExit, changes.read_changes, "mistyped", self.folder)
        self.write("new", "")
        self.assertEqual(changes.read_changes("HEAD", self.folder), {"new"})
        git("clone", "--depth=1", f"file://{self.folder}", "shallow")
        self.assertEqual(changes.read_changes(None, f"{self.folder}/shallow"), {"old", "recent", "newest"})


if __name__ == "__main__":
    unittest.main()
