#!/usr/bin/env python3
"""ephorctl config check --failures without a daemon. Run from the build directory."""
import json
import os
import re
import socket
import subprocess
import sys
import tempfile
import unittest
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import run_cases  # noqa: E402

ONCE = 'run = "active"; start = [ "true" ]; stop = [ "true" ];'
REQUIRES = ONCE + 'fencing = "none"; requires = [ "db" ];'
FENCE = 'fence = [ "pdu" ];'


def service(name: str, nodes: str, settings: str = "") -> str:
    members = ", ".join(f'{{ node = "n{n}"; priority = {90 - i}; }}' for i, n in enumerate(nodes))
    return f'{name} : {{ members = ( {members} ); checks = [ "port" ]; {settings} }};\n'


class Failures(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.path, self.key, self.socket = (os.path.join(folder.name, name) for name in ("conf", "key", "socket"))
        os.close(os.open(self.key, os.O_CREAT, 0o600))

    def write(self, services: str, node: str = "", recovery: str = "") -> None:
        nodes = "".join(f'n{n} : {{ address = "192.0.2.{n}"; {node} }};\n' for n in (1, 2, 3, 4))
        with open(self.path, "w", encoding="utf-8") as file:
            file.write(f'''name = "test"; ssh : {{ key = "{self.key}"; known_hosts = "{self.key}"; }};
                fences : {{ pdu : {{ agent = "/bin/true"; }}; }}; recovery : {{ {recovery} }};
                checks : {{ port : {{ type = "tcp"; port = 80; }};
                            up : {{ type = "tcp"; port = 22; scope = "node"; }}; }};
                nodes : {{ sw : {{ address = "192.0.2.9"; transport = "none"; checks = [ "up" ]; }}; {nodes} }};
                services : {{ {services} }};''')

    def ctl(self, *args: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run(["./ephorctl", "--socket", self.socket, "config", *args], capture_output=True,
                              text=True, check=False, timeout=120)

    def report(self, *args: str) -> Any:
        return json.loads(self.ctl("check", self.path, "--failures", "--json", *args).stdout)["failures"]

    def causes(self) -> list[tuple[str, int, list[str]]]:
        report = self.report()
        self.assertTrue(report["complete"], report)
        return [(f["setting"], f["failures"], f["services"]) for f in report["findings"] if not f["unavoidable"]]

    def test_a_sound_policy_has_only_unavoidable_outages(self) -> None:
        self.write(service("web", "12") + service("db", "34", ONCE), FENCE)
        self.assertEqual(self.causes(), [])
        done = self.ctl("check", self.path, "--failures", "--exit-code")
        self.assertEqual(done.returncode, 0)
        self.assertIn("from a healthy state with 3 controllers: no findings", done.stdout)
        self.assertIn("down after two failures: web\n    if node n1 fails, then node n2 fails", done.stdout)

    def test_findings_are_grouped_and_the_worst_comes_first(self) -> None:
        self.write(service("web", "123", "moves_max = 1;") + service("a", "12", ONCE) + service("b", "34", ONCE))
        self.assertEqual(self.causes(), [("nodes.*.fence", 1, ["a", "b"]), ("services.*.moves_max", 2, ["web"])])
        done = self.ctl("check", self.path, "--failures")
        self.assertEqual(done.returncode, 0)
        self.assertRegex(done.stdout, r"down after one failure: a, b\n  if +node n1 fails\n  then +a: .*\(rule 16, ")
        self.assertEqual(self.ctl("check", self.path, "--failures", "--exit-code").returncode, 1)

    def test_services_compete_for_capacity(self) -> None:
        self.write(service("a", "13") + service("b", "23"), "capacity = 1;")
        self.assertEqual(self.causes(), [("nodes.*.capacity", 2, ["a", "b"])])

    def test_services_compete_for_the_budgets_of_the_cluster(self) -> None:
        self.write(service("a", "12", ONCE) + service("b", "34", ONCE), FENCE, "fences_max = 1;")
        self.assertEqual(self.causes(), [("recovery.fences_max", 2, ["a", "b"])])
        self.write(service("a", "12") + service("b", "34"), "", "failed_nodes_max = 1;")
        self.assertEqual(self.causes(), [("recovery.failed_nodes_max", 2, ["a", "b"])])

    def test_a_requirement_without_a_standby(self) -> None:
        self.write(service("db", "3") + service("web", "12", REQUIRES))
        self.assertEqual(self.causes(), [("services.*.requires", 1, ["web"])])
        self.write(service("db", "34") + service("web", "12", REQUIRES))
        self.assertEqual(self.causes(), [])

    def test_a_group_that_has_no_node_left_is_unavoidable(self) -> None:
        follower = ONCE + 'requires = [ "disk" ]; together = "disk";'
        self.write(service("disk", "12", ONCE) + service("web", "12", follower), FENCE)
        self.assertEqual(self.causes(), [])

    def test_all_members_behind_one_switch(self) -> None:
        self.write(service("web", "12"), 'parents = [ "sw" ];')
        self.assertEqual(self.causes(), [("services.*.members", 1, ["web"])])

    def test_a_check_that_needs_every_controller(self) -> None:
        self.write(service("web", "12"))
        with open(self.path, "r+", encoding="utf-8") as file:
            text = file.read().replace("port = 80;", "port = 80; agree = 3;")
            file.seek(0)
            file.write(text)
        self.assertEqual(self.causes(), [("services.*.checks", 2, ["web"])])

    def test_a_monitor_alone_is_enough_to_leave_a_dead_node(self) -> None:
        job = service("job", "12", 'agent = [ "ocf:heartbeat:Dummy" ];')
        self.write(job, FENCE)
        self.assertEqual(self.causes(), [])
        self.write(job.replace('checks = [ "port" ];', ""), FENCE)
        self.assertEqual(self.causes(), [])
        self.write(job.replace('checks = [ "port" ];', ""))
        self.assertNotEqual(self.causes(), [])  # It needs a fence device.

    def test_the_time_limit_is_reported(self) -> None:
        self.write("".join(service(f"s{i}", "1234", f'hold_down = "{i + 1}s";') for i in range(50)))
        done = self.ctl("check", self.path, "--failures", "--time-limit", "1ms", "--exit-code")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, r"INCOMPLETE within 1ms.*\n.*single failures: analysed for \d+ of 50 services")

    def test_a_daemon_that_hangs_is_not_waited_for(self) -> None:
        self.write(service("web", "12"))
        with socket.socket(socket.AF_UNIX) as silent:
            silent.bind(self.socket)
            silent.listen()
            self.assertEqual(self.report()["start"], "healthy")
            silent.setblocking(False)
            silent.accept()[0].close()
            self.assertRaises(BlockingIOError, silent.accept)  # It has asked only once.

    def test_many_addresses_get_advice(self) -> None:
        for count in (200, 201):
            names = [f'"v{i}"' for i in range(count)]
            self.write(service("web", "12", f"vips = [ {', '.join(names[:150])} ];") +
                       service("mail", "23", f"vips = [ {', '.join(names[150:])} ];"))
            with open(self.path, "a", encoding="utf-8") as file:
                file.write("vips : {" + "".join(f'v{i} : {{ address = "198.51.100.{i + 1}"; interface = "eth0"; }};'
                                                for i in range(count)) + "};")
            done = self.ctl("check", self.path)
            advice = "nodes.n2: may hold 201 addresses, but the shell script suits up to 200 (nodes beyond that: 1)"
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual([advice in done.stderr, "ephor-node" in done.stderr], [count > 200] * 2, done.stderr)

    def write_sites(self, services: str, votes: tuple[str, str, str] = ("1", "2", "3"), more: str = "") -> None:
        """n1 and n2 are in the east, n3 and n4 in the west. `votes` has the controllers of these and a third site."""
        self.write(services, FENCE)
        with open(self.path, encoding="utf-8") as file:
            text = re.sub(r"n(\d) : {", lambda m: f'{m[0]} use = [ "{"east" if m[1] < "3" else "west"}" ];',
                          file.read())
        sites = "".join(f'{name} : {{ controllers = {json.dumps([f"c{n}" for n in numbers])}; }};'
                        for name, numbers in zip(("east", "west", "third"), votes))
        with open(self.path, "w", encoding="utf-8") as file:
            file.write(f'''{text} sites : {{ {sites} }}; {more} templates : {{ nodes : {{
                east : {{ site = "east"; labels : {{ big = true; }}; }}; west : {{ site = "west"; }}; }}; }};''')

    def scenarios(self) -> set[tuple[str, str]]:
        return {(f["setting"], f["example"]["scenario"]) for f in self.report()["findings"]}

    def test_the_third_vote_belongs_in_a_third_site(self) -> None:
        for votes, advice in ((("1", "2", "3"), "the quorum survives"), (("1", "2", ""), "add a witness in a third"),
                              (("13", "2", ""), "give east and west the same number"),
                              (("12", "", "3"), "only controllers in east can lead"),
                              (("", "", ""), "list it in sites.*.controllers")):
            self.write_sites(service("web", "13"), votes)
            self.assertIn(advice, self.ctl("check", self.path, "--failures").stdout)
            self.assertEqual(("sites.*.controllers", "site east fails") in self.scenarios(),
                             votes not in (("1", "2", "3"), ("", "", "")), votes)

    def test_what_keeps_a_service_in_a_lost_site_is_named(self) -> None:
        self.write_sites(service("a", "123", "site_moves_max = 0;") + service("b", "123", 'site_wait = "10m";') +
                         service("c", "123", ONCE))
        self.assertLessEqual({("services.*.site_moves_max", "site east fails"),
                              ("services.*.site_wait", "site east fails"),
                              ("nodes.*.fence", "site east fails, and the fence devices fail")}, self.scenarios())

    def test_a_site_is_also_a_label(self) -> None:
        self.write_sites('web : { members = ( { select = [ "site=east big" ]; } ); checks = [ "port" ]; };')
        self.assertIn(("services.*.members", "site east fails"), self.scenarios())
        self.write(service("web", "12"), 'labels : { site = "east"; };')
        self.assertNotIn("sites", self.report())

    def test_mistakes_with_sites_are_explained(self) -> None:
        vip = 'vips : { v : { address = "192.0.2.50"; interface = "eth0"; site = "%s"; }; };'
        for nodes, settings, site, error in (("12", "", "eats", "did you mean 'east'"),
                                             ("13", "", "east", "would have no address on 'n3'"),
                                             ("12", 'active = "all";', "east", 'needs active = "one"')):
            self.write_sites(service("web", nodes, f'vips = [ "v" ]; {settings}'), more=vip % site)
            self.assertIn(error, self.ctl("check", self.path).stderr)
        self.write_sites(service("web", "13"), ("1", "1", ""))
        self.assertIn("'c1' is already in site 'east'", self.ctl("check", self.path).stderr)
        self.write(service("web", "12"), 'site = "east"; labels : { site = "west"; };')
        self.assertIn("remove this label", self.ctl("check", self.path).stderr)

    def test_options_that_do_not_fit(self) -> None:
        for args in (("check", "--exit-code"), ("check", "--failures", "--no-failures"), ("diff", "--failures"),
                     ("history", "--time-limit", "1s"), ("check", "--failures", "--time-limit", "soon")):
            self.assertEqual(self.ctl(*args).returncode, 2, args)


if __name__ == "__main__":
    run_cases([Failures])
