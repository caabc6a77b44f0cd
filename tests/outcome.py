"""The one kind of failure that is tried again: a missed deadline, which a busy machine can cause.

A test reports it with the exit status EXIT_LATE, and only if nothing else was wrong. Importing this module makes an
uncaught Late end the program with that status. The other harnesses in tests/harness/ do the same."""
from __future__ import annotations

import re
import subprocess
import sys
import urllib.error
from types import TracebackType

EXIT_LATE = 75  # EX_TEMPFAIL of sysexits.h
EXIT_SKIP = 77
SANITIZER_REPORT = re.compile(r"^.*(ERROR: \w+Sanitizer|runtime error:).*", re.M)
# Also a broken contract, and the supervisor's report of SIGILL, SIGABRT, SIGBUS, SIGFPE or SIGSEGV in a child.
CRASH = re.compile(rf"{SANITIZER_REPORT.pattern}|"
                   r"^.*(contract:|precondition|postcondition|must not happen|ended by signal (4|6|7|8|11) \().*", re.M)


class Failed(AssertionError):
    """A claim of a test does not hold."""


class Late(Failed):
    """A wait timed out."""


def in_time(truth: object, text: str) -> None:
    """Like an assertion, for a condition that only fails if something took too long."""
    if not truth:
        raise Late(text)


def is_late(error: BaseException) -> bool:
    """A timeout during the clean-up after a failed assertion does not count: that assertion has failed first."""
    earlier = error.__context__
    while earlier is not None:
        if isinstance(earlier, AssertionError) and not isinstance(earlier, Late):
            return False
        earlier = earlier.__context__
    reason = error.reason if isinstance(error, urllib.error.URLError) else error
    return isinstance(reason, (Late, TimeoutError, subprocess.TimeoutExpired))


def exit_status(*errors: BaseException) -> int:
    """The exit status of a test that has caught these errors."""
    return 0 if not errors else EXIT_LATE if all(map(is_late, errors)) else 1


def on_uncaught(kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
    sys.__excepthook__(kind, error, trace)
    if is_late(error):
        sys.exit(EXIT_LATE)


sys.excepthook = on_uncaught
