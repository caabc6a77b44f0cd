"""Where the time of an outage goes: the client's view, divided by the times in the leader's journal."""
import statistics
import time
from datetime import datetime
from typing import Any

STEPS = ("detect", "decide", "release or wait out", "acquire and announce")


def monotonic_ms(line: dict[str, Any]) -> float:
    wall = datetime.fromisoformat(line["at"].replace("Z", "+00:00")).timestamp()
    return (wall - time.time() + time.monotonic()) * 1000


def split_outage(lines: list[dict[str, Any]], began_ms: float, outage_ms: float) -> list[float]:
    """The duration of each of STEPS. lines: the journal from the fault on, oldest first."""
    decision = next(line for line in lines if line["event"] == "decision")
    detection = next((line for line in lines if line["event"] in ("reach", "member") and line["severity"] != "info"
                      and line["index"] <= decision["index"]), decision)
    grant = next(line for line in lines if line["event"] == "vip" and line["index"] > decision["index"])
    end_ms = began_ms + outage_ms
    marks = [min(max(monotonic_ms(line), began_ms), end_ms) for line in (detection, decision, grant)]
    return [end - begin for begin, end in zip([began_ms, *marks], [*marks, end_ms])]


def print_budget(budgets: dict[str, list[list[float]]]) -> None:
    print("\n| budget in ms, median of each step | " + " | ".join(STEPS) + " |")
    print("| --- |" + " --- |" * len(STEPS))
    for name, runs in budgets.items():
        print(f"| {name} | " + " | ".join(str(round(statistics.median(step))) for step in zip(*runs)) + " |")
