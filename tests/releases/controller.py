"""A daemon with the policy of policy.conf, which may be that of a release."""
import json
from pathlib import Path
from typing import Any

from harness import Daemon, claim, request, wait_for

POLICY = Path(__file__).with_name("policy.conf").read_text("utf-8").replace('name = "test";', "")


class Controller(Daemon):
    def begin(self, old_ephorctl: str = "") -> None:
        self.env["EPHOR_OLD_EPHORCTL"] = old_ephorctl
        token = self.attempt("token", "new", "test", "--role", "admin", "--out", self.path("tokens")).stdout
        self.write("token", token)
        self.edit("", "")
        self.start(wait=False)  # The logs of the releases have other words.
        wait_for("there is a policy", lambda: self.attempt("config", "history", "--consistent").returncode == 0 and
                 self.view("config")["number"])

    def edit(self, old: str, new: str) -> None:
        self.configure(POLICY.replace(old, new), http=f'tokens_file = "{self.path("tokens")}";')

    def digest(self) -> str:
        return str(self.view("config?consistent=1")["digest"])

    def diff(self, status: int, *words: str) -> Any:
        done = self.attempt("config", "diff", "--json", *words)
        claim(done.returncode == status, done)
        return json.loads(done.stdout)

    def post(self, verb: str, status: int, **body: object) -> None:
        """Sends what ephorctl sent up to 0.3.0."""
        answer = request(self.socket, f"/api/v1/config/{verb}", json.dumps(body), User_Agent="ephorctl",
                         Content_Type="application/json")
        claim(answer.status == status, f"{verb} {body}: {answer.status} {answer.text}")
