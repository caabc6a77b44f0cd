#!/usr/bin/env python3
"""The verbs of "ephorctl token" on files; tests/browser/logins.js uses their results. Run from the build directory."""
import hashlib
import json
import os
import pathlib
import ssl
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import run_cases  # noqa: E402

POLICY = '# a comment\nname = "shop";\nlocal : { cluster_dir = "cluster"; };\n'


class Tokens(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.conf, self.tokens = self.dir / "ephor.conf", self.dir / "tokens"
        self.conf.write_text(POLICY)

    def token(self, *words, status=0):
        where = ["--out", self.tokens] if words[0] == "new" else ["--config", self.conf]
        done = subprocess.run(["./ephorctl", "-s", self.dir / "none", "token", *words, *where, "--json"],
                              capture_output=True, text=True, stdin=subprocess.DEVNULL, start_new_session=True)
        self.assertEqual(done.returncode, status, done.stderr)
        return json.loads(done.stdout) if status == 0 else None

    def test_an_invitation_sets_up_https_once(self):
        self.token("invite", "anna", "ctl.example.org", status=4)
        self.token("invite", "anna", "https://ctl.example.org", "--yes", status=2)
        self.assertEqual((list(self.dir.iterdir()), self.conf.read_text()), ([self.conf], POLICY))
        anna = self.token("invite", "anna", "ctl.example.org", "--yes")
        self.assertEqual(anna["url"], "https://ctl.example.org:7480/")
        certificate = ssl.PEM_cert_to_DER_cert((self.dir / "https.crt").read_text())
        self.assertEqual(anna["fingerprint"], hashlib.sha256(certificate).hexdigest())
        self.assertEqual((self.dir / "https.key").stat().st_mode & 0o077, 0)
        self.assertEqual(self.conf.read_text(), POLICY)
        text = (self.dir / "ephor.local.conf").read_text()
        for part in ('read = "token"', '"0.0.0.0:7480"'):
            self.assertIn(part, text)
        self.assertEqual(self.token("invite", "ben")["fingerprint"], anna["fingerprint"])
        self.token("invite", "anna", status=4)
        self.assertEqual((self.dir / "ephor.local.conf").read_text(), text)

    def test_an_invitation_keeps_the_port_and_a_proxy(self):
        self.conf.write_text(POLICY + 'http : { listen = [ "127.0.0.1:81" ]; read = "open" };')
        self.assertEqual(self.token("invite", "anna", "2001:db8::1", "--yes")["url"], "https://[2001:db8::1]:81/")
        self.assertIn('listen = [ "[::]:81" ]; read = "token"', self.conf.read_text())
        self.conf.write_text(POLICY + 'http : { url = "https://proxy.example.org"; };')
        self.token("invite", "ben", "--yes")
        self.assertNotRegex(self.conf.read_text(), "listen|tls")

    def test_tokens_are_revoked_by_name_or_id(self):
        self.conf.write_text(POLICY + 'http : { tokens_file = "tokens"; };')
        others = f"# a comment\r\nbroken line\ndeploy2 admin {'0' * 64} 2020-02-29\n".encode()
        self.tokens.write_bytes(others)
        for _ in range(3):
            self.token("new", "deploy")
        self.token("new", "deploy", "--unique", status=4)
        old, first, _, _ = self.token("list")["tokens"]
        self.assertEqual((old["state"], old["last_day"], first["state"]), ("expired", "2020-02-29", "valid"))
        self.assertEqual(self.token("revoke", first["id"]), {"changed": True, "revoked": [first]})
        self.assertEqual(len(self.token("revoke", "deploy")["revoked"]), 2)
        self.assertFalse(self.token("revoke", "deploy")["changed"])
        self.assertEqual(self.tokens.read_bytes(), others)

    def test_a_leaked_token_is_revoked_by_its_text(self):
        self.conf.write_text(POLICY + 'http : { tokens_file = "tokens"; };')
        leaked, other = self.token("new", "deploy"), self.token("new", "deploy")
        self.token("revoke", leaked["token"])
        self.assertEqual(self.tokens.read_text(), other["line"] + "\n")

    def test_simultaneous_commands_keep_all_changes(self):
        self.conf.write_text(POLICY + 'http : { tokens_file = "tokens"; };')
        self.tokens.write_text("".join(f"old{i} read {str(i) * 64}\n" for i in range(8)))
        commands = [words for i in range(8) for words in (("revoke", f"old{i}"), ("new", f"new{i}"))]
        with ThreadPoolExecutor(len(commands)) as pool:
            list(pool.map(lambda words: self.token(*words), commands))
        self.assertCountEqual([row["name"] for row in self.token("list")["tokens"]], [f"new{i}" for i in range(8)])

    def test_a_file_that_everyone_can_write_causes_a_warning(self):
        self.conf.write_text(POLICY + 'http : { tokens_file = "tokens"; };')
        self.token("new", "deploy")
        for mode in 0o664, 0o666:
            self.tokens.chmod(mode)
            done = subprocess.run(["./ephord", "--check-config", "--config", self.conf],
                                  capture_output=True, text=True, check=True)
            self.assertEqual("every user can add tokens" in done.stderr, mode == 0o666, done.stderr)


run_cases([Tokens])
