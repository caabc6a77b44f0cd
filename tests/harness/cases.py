"""Runs the cases of a file. Arguments of the program choose cases by name, and --list prints the names."""
from __future__ import annotations

import contextlib
import sys
import time
import traceback
from collections.abc import Callable, Mapping, Sequence
from typing import Any, NoReturn

import needs
from outcome import exit_status

Case = Callable[..., object]
Fixture = Callable[..., contextlib.AbstractContextManager[Any]]


def choose(cases: Mapping[str, Any] | Sequence[Case], on_request: Sequence[Case]) -> list[Case]:
    if isinstance(cases, Mapping):
        cases = [case for name, case in cases.items() if name.startswith("test_") and callable(case)]
    known = {case.__name__: case for case in (*cases, *on_request)}
    if sys.argv[1:] == ["--list"]:
        print(*known, sep="\n")
        sys.exit(0)
    if unknown := [name for name in sys.argv[1:] if name not in known]:
        sys.exit(f"there is no case {', '.join(unknown)}; --list prints the names")
    if not known:
        sys.exit("there are no cases; their names have to begin with test_")
    return [known[name] for name in sys.argv[1:]] or list(cases)


def run_case(name: str, case: Case, arguments: Sequence[object], each: Fixture | None) -> Exception | None:
    begin = time.monotonic()
    try:
        with contextlib.ExitStack() as stack:
            case(*([stack.enter_context(each(*arguments))] if each else arguments))
    except Exception as error:
        print(f"{traceback.format_exc()}not ok {name}: {str(error).partition(chr(10))[0][:200]}", flush=True)
        return error
    print(f"ok {name} ({time.monotonic() - begin:.1f} s)", flush=True)
    return None


def run_cases(cases: Mapping[str, Any] | Sequence[Case], *arguments: object, each: Fixture | None = None,
              variants: Mapping[str, object] | None = None, on_request: Sequence[Case] = ()) -> NoReturn:
    """Calls the cases in their order with the arguments, and ends the program with the status for the runner.

    cases: functions, or globals() for all whose names begin with test_.
    each: receives the arguments instead, and returns a context manager whose value is passed to a single case.
    variants: all cases run once for each of these named values, which is a further argument.
    on_request: cases that run only if the command line names them."""
    chosen = choose(cases, on_request)
    rounds = {f" [{name}]": (*arguments, value) for name, value in variants.items()} if variants else {"": arguments}
    results = [run_case(case.__name__ + name, case, values, each) for name, values in rounds.items() for case in chosen]
    errors = [error for error in results if error is not None]
    print(f"{len(results) - len(errors)} passed, {len(errors)} failed", flush=True)
    sys.exit(exit_status(*errors) or needs.status(False))
