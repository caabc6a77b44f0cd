"""Figures for "make bench", like result.h."""
import os
import subprocess
import sys
from types import TracebackType
from typing import NoReturn

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from outcome import is_late  # noqa: E402


def optimized_build(folder: str) -> str:
    """The type of the option --build. As in tests/local.mk, only a brief run accepts another build."""
    check = ["env", "-u", "MAKEFLAGS", "make", "-s", "-C", folder, "require-optimized"]
    if not os.environ.get("BENCH_BRIEF") and subprocess.run(check, check=False).returncode != 0:
        sys.exit(1)
    return os.path.abspath(folder)


def write_line(text: str) -> None:
    path = os.environ.get("BENCH_RESULTS")
    if path:
        with open(path, "a", encoding="utf-8") as file:
            file.write(text + "\n")


def result_add(value: float, name: str) -> None:
    write_line(f"{value:.6g} {name}")


def exit_skipped(reason: str) -> NoReturn:
    """The benchmark cannot run here, which is no failure of it."""
    write_line(f"skipped {reason}")
    sys.exit(f"skipped: {reason}")


def exit_late(reason: str) -> NoReturn:
    """The benchmark missed a deadline. An exit status could not say so, because make replaces it."""
    write_line(f"late {reason.splitlines()[0]}")
    sys.exit(f"late: {reason}")


def on_uncaught(kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
    sys.__excepthook__(kind, error, trace)
    if is_late(error):
        exit_late(f"{kind.__name__}: {error}")


sys.excepthook = on_uncaught
