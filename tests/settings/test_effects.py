#!/usr/bin/env python3
"""Each setting of each type of check has an effect, or config check reports it. Types and settings come from the
schema, so a new pair fails until evidence.py or the rules of the configuration cover it."""
import json
import os
import re
import resource
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from evidence import (CANCELLED, EFFECTS, HTTPS, MINIMAL, MORE_RUNS, OVERRIDDEN, SQL, STARTING_WITH_TLS,  # noqa: E402
                      USER)
from harness import claim, run_cases, wait_for  # noqa: E402
from scene import Check, Scene  # noqa: E402


def read_schema():
    """Returns the types, and for each setting those that accept it."""
    text = subprocess.run(["./ephord", "--print-schema"], capture_output=True, text=True, check=True).stdout
    rows = dict(re.findall(r"^checks\.\*\.(\S+)\n(.*)", text, re.M))
    types = re.findall(r'"(\w+)"', rows.pop("type").split(";")[0])
    return types, {name: re.findall(r'"(\w+)"', rows[name.split("[")[0]].partition("checks of type")[2]) or types
                   for name in rows if not name.startswith("overrides")}


TYPES, SETTINGS = read_schema()
PAIRS = [(kind, effect) for effect in EFFECTS + OVERRIDDEN
         for kind in SETTINGS[effect.setting.removeprefix("overrides[].")]
         if (not effect.types or (kind in effect.types.split()) != effect.types.startswith("not ")) and
         (kind != "holder" or effect not in OVERRIDDEN)]  # It checks no node; see tests/conf/overrides.conf.
SAMPLES = {effect.setting: effect.value for effect in EFFECTS}


def test_each_type_and_setting_is_known(_):
    claim(set(TYPES) == set(MINIMAL), f"MINIMAL differs from the schema in {set(TYPES) ^ set(MINIMAL)}")
    claim(set(SETTINGS) == set(SAMPLES), f"EFFECTS lacks {set(SETTINGS) - set(SAMPLES)}")


def in_batches(cases):
    """A report has at most 200 errors and 200 warnings."""
    return [cases[first:first + 150] for first in range(0, len(cases), 150)]


def find_unreported(scene, pairs):
    """Warnings appear only once the errors are gone, so the rest is tried again."""
    report = scene.report([Check(f"c{i}", kind, {name: SAMPLES[name]}) for i, (kind, name) in enumerate(pairs)])
    reported = set(re.findall(r"\bchecks\.c(\d+)\.(\w+)", report))
    reported |= {(number, "nodes") for number in re.findall(r"nodes\.here\.checks.*'c(\d+)'", report)}
    rest = [pair for i, pair in enumerate(pairs) if (str(i), pair[1]) not in reported]
    return find_unreported(scene, rest) if 0 < len(rest) < len(pairs) else rest


def test_a_setting_without_effect_is_reported(scene):
    effective = {(kind, effect.setting) for kind, effect in PAIRS if not effect.needs}
    pairs = [(kind, name) for name in SETTINGS for kind in TYPES
             if (kind, name) not in effective and ("[" not in name or kind in SETTINGS[name])]
    pairs.sort(key=lambda pair: pair[0] in SETTINGS[pair[1]])
    silent = [pair for batch in in_batches(pairs) for pair in find_unreported(scene, batch)]
    claim(not silent, "neither reported nor shown to have an effect:\n" + "\n".join(map(str, silent)))
    print(f"{len(effective)} pairs have an effect by themselves, and {len(pairs)} are reported")


def test_a_cancelled_setting_is_a_warning_with_a_remedy(scene):
    cases = [(kind, settings, remedy) for types, settings, remedy in CANCELLED for kind in types.split()]
    report = scene.report([Check(f"c{i}", kind, settings) for i, (kind, settings, _) in enumerate(cases)], status=0)
    for i, (kind, settings, remedy) in enumerate(cases):
        path = re.escape(f"checks.c{i}.{next(iter(settings)).replace('[]', '[0]')}")
        claim(re.search(f"{path}: .*{re.escape(remedy)}", report), f"{kind} {settings}:\n{report}")


def test_one_user_justifies_a_setting_of_a_template(scene):
    template = 'page : { expect = "5"; packets = 2; };'
    ignoring = Check("c1", "http", {"use": ["page"]})
    using = [Check("c2", "http", {"use": ["page"], "json": "count"}), Check("c3", "icmp", {"use": ["page"]})]
    cancelling = Check("c4", "http", {"use": ["page"], "expect": ""})
    for checks, wanted in (([ignoring], {"expect", "packets"}), ([ignoring, *using], set()),
                           ([cancelling], {"packets"})):
        report = scene.report(checks, template, status=0)
        claim(set(re.findall(r"\.(\w+): .*has no effect", report)) == wanted, report)


def list_expectations():
    """Returns (check, pattern, whether it has to match). Equal checks are shared."""
    checks = {}

    def find(kind, settings):
        return checks.setdefault(json.dumps([kind, settings], sort_keys=True), Check(f"c{len(checks)}", kind, settings))
    wanted = [(find(kind, {}), "^ok ", True) for kind in TYPES if kind not in ("passive", "holder")]
    for kind, effect in PAIRS:
        settings = {**effect.needs, **effect.given}
        changed, unchanged = find(kind, {**settings, effect.setting: effect.value}), find(kind, settings)
        pattern = unchanged if effect.pattern == MORE_RUNS else effect.pattern
        wanted += [(changed, pattern, True), (unchanged, pattern, False)]
    # As ephor.conf(5) says, tls_ca adds to the CAs of the system over HTTP, and otherwise replaces them.
    for types, tls in ((STARTING_WITH_TLS, {"tls": "yes"}), ("http", HTTPS), (SQL, {"tls": "start", **USER})):
        wanted += [(find(kind, {**tls, "tls_ca": "@DIR@/private.pem"}), "^ok ", kind in ("http", "etcd", "prometheus"))
                   for kind in types.split()]
    return wanted


def test_effects_are_observed(scene):
    wanted = list_expectations()
    checks = list(dict.fromkeys(check for check, _, _ in wanted))
    for batch in in_batches(checks):
        report = scene.report(batch, status=0)
        claim(not re.search(r"checks\.c\d+.*has no effect", report), f"a setting with an effect is reported:\n{report}")
    scene.play(checks)

    def describe(matches):
        return "".join(f"\n{check}: {pattern!r} in {check.observed()[:600]!r}" for check, pattern, must in wanted
                       if must == matches and (check.shows(pattern) != must or not check.has_result))

    def is_complete():
        scene.ctl("passive", "here", "nickname", "ok", "sent to the nickname")
        scene.collect(checks)
        return all(check.has_result for check in checks) and not describe(True)
    wait_for(lambda: f"these effects: {describe(True)}\nand none in: {describe(False)}", is_complete, every=4)
    print(f"{len(checks)} checks ran {sum(check.runs for check in checks)} times")
    claim(not describe(False), f"this also happens without the setting: {describe(False)}")


def main():
    needs.require("ip", "openssl", "snmpd", "/usr/lib/ocf/resource.d/heartbeat/Stateful",
                  *(os.path.abspath(f"checks/modules/{name}.so") for name in SQL.split()))
    if "EPHOR_SETTINGS_ALONE" not in os.environ:
        unshare = ["unshare", "--net", "--mount"]
        if subprocess.run([*unshare, "true"], stderr=subprocess.DEVNULL, check=False).returncode != 0:
            print("SKIPPED: needs root and namespaces")
            sys.exit(needs.EXIT_SKIP)
        os.execvpe("unshare", [*unshare, sys.executable, *sys.argv], {**os.environ, "EPHOR_SETTINGS_ALONE": "yes"})
    resource.setrlimit(resource.RLIMIT_NOFILE, (4096, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
    with Scene() as scene:
        run_cases(globals(), scene)


if __name__ == "__main__":
    main()
