"""Assertions, and waits for conditions. A deadline only detects a hang; it never states how fast something is."""
from __future__ import annotations

import re
import time
from collections.abc import Callable
from typing import Any

from outcome import Failed, Late

HANG_S = 60


def claim(truth: object, text: object) -> None:
    if not truth:
        raise Failed(text)


def wait_for(what: str | Callable[[], str], condition: Callable[..., Any], seconds: float = HANG_S,
             every: float = 0.05, failure: type[Exception] = Late) -> Any:
    """Returns the first true value of condition(). `what` may be a function that describes the final state. The wait
    for an invariant passes failure=Failed, so that the test is not tried again."""
    end = time.monotonic() + seconds
    while True:
        # The last attempt begins after the deadline, so a stall of this process alone cannot fail the wait.
        is_last = time.monotonic() >= end
        if value := condition():
            return value
        if is_last:
            raise failure(f"waited {seconds:g} s for: {what() if callable(what) else what}")
        time.sleep(every)


def wait_for_text(pattern: str, read: Callable[[], str], seconds: float = HANG_S, every: float = 0.05) -> str:
    """Returns the first result of read() that contains the regular expression."""
    found = wait_for(lambda: f"'{pattern}' in:\n{read()}", lambda: re.search(pattern, read()), seconds, every)
    return str(found.string)


def stays(what: str, condition: Callable[..., Any], seconds: float,
          check: Callable[[object, str], None] = claim) -> None:
    """The condition must hold for so long. Where a later event proves the same, wait for that event instead."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        check(condition(), f"did not last {seconds:g} s: {what}")
        time.sleep(0.05)
