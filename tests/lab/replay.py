"""The log of a real ephord under other configurations: what ephorctl replay makes of it."""
import json
import os

from lab import claim
from scenario import HASTY, scenario


def replay(lab, *args, differs=True):
    """Decisions as (change, what), and the summary."""
    done = lab.ctl("--json", "replay", "--state-dir", lab.path("state"), *args, check=False)
    claim(done.returncode == differs and done.stderr == "", f"replay {args}: {done}")
    *lines, summary = [json.loads(line) for line in done.stdout.splitlines()]
    return [(line["change"], f"{line['object']}: {line['text']}") for line in lines], summary


def another(lab, *replacements):
    """The configuration with other words in it."""
    with open(lab.path("ephor.conf"), encoding="utf-8") as f:
        text = f.read()
    for old, new in replacements:
        claim(old in text, f"the configuration has no '{old}'")
        text = text.replace(old, new)
    path = lab.path("new.conf")
    with open(path, "w", encoding="utf-8") as f:
        f.write(text)
    return path


def has(decisions, change, text):
    claim(any(c == change and t.startswith(text) for c, t in decisions),
          f"'{text}' is not {change}: {decisions}")


# Leases are not what this is about: a busy machine may take its time.
PATIENT = [('interface = "eth0"; }', 'interface = "eth0"; lease = "8s"; }')]


@scenario(settings=HASTY, edits=PATIENT, seconds=15)
def another_configuration_on_the_log_of_this_one(lab):
    """What was decided comes out again, line by line; and what would have been, with fewer restarts
    or other priorities."""
    lab.lab("stop-service", 1)
    lab.in_journal("member web on n1: works again after the restart")
    lab.lab("break-service", 1)
    lab.client_reaches("n2")
    lab.in_journal("service web: is active on n2")

    def told():
        return [f"{line['object']}: {line['text']}" for line in lab.journal()
                if line["event"] in ("decision", "hold")]

    for args in ((), ("--config", lab.path("ephor.conf"))):
        # The broken member is tried again and again, so the journal grows during a replay.
        earlier = told()
        decisions, summary = replay(lab, *args, differs=False)
        texts, later = [text for _, text in decisions], told()
        claim(len(texts) >= len(earlier) and texts == later[:len(texts)], f"replayed: {decisions}, told: {later}")
        claim(summary["strange_entry"] is None and summary["other_checks"] == [], f"{summary}")
        claim(summary["moves"] == [2, 2] and summary["restarts"][0] >= 2, f"{summary}")

    path = another(lab, ("restart = [", "restart_tries = 0; restart = ["))
    decisions, summary = replay(lab, "--config", path)
    has(decisions, "same", "web: move it to n1")
    has(decisions, "gone", "web on n1: restart it")
    has(decisions, "new", "web: move from n1 to n2")
    claim(summary["restarts"][1] == 0 and summary["services"] == [], f"{summary}")
    text = lab.ctl("replay", "--state-dir", lab.path("state"), "--config", path, check=False).stdout
    claim("are those of another history" in text, text)

    lab.ctl("cluster", "backup", lab.path("copy.db"), "--state-dir", lab.path("state"))
    path = another(lab, ("priority = 100", "priority = 10"))
    decisions, summary = replay(lab, "--log", lab.path("copy.db"), "--config", path, "web")
    has(decisions, "new", "web: move it to n2")
    has(decisions, "gone", "web: move from n1 to n2")
    claim(summary["moves"] == [2, 1], f"{summary}")
    os.unlink(lab.path("copy.db"))
