"""Runs the cases of a file. Arguments of the program choose cases by name, and --list prints the names."""
from __future__ import annotations

import contextlib
import functools
import sys
import time
import traceback
import unittest
from collections.abc import Callable, Mapping, Sequence
from typing import Any, NoReturn

import needs
from outcome import exit_status

Case = Callable[..., object]
Fixture = Callable[..., contextlib.AbstractContextManager[Any]]


def run_method(kind: type[unittest.TestCase], name: str) -> None:
    case = kind(name)
    try:
        case.debug()
    finally:
        case.doCleanups()


def by_name(cases: Sequence[Case]) -> dict[str, Case]:
    named: dict[str, Case] = {}
    for case in cases:
        if isinstance(case, type) and issubclass(case, unittest.TestCase):
            for method in unittest.defaultTestLoader.getTestCaseNames(case):
                named[f"{case.__name__}.{method}"] = functools.partial(run_method, case, method)
        else:
            named[case.__name__] = case
    return named


def choose(cases: Mapping[str, Any] | Sequence[Case], on_request: Sequence[Case]) -> dict[str, Case]:
    if isinstance(cases, Mapping):
        cases = [case for name, case in cases.items() if name.startswith("test_") and callable(case)]
    known = by_name([*cases, *on_request])
    if sys.argv[1:] == ["--list"]:
        print(*known, sep="\n")
        sys.exit(0)
    chosen: dict[str, Case] = {}
    for word in sys.argv[1:]:
        found = {name: case for name, case in known.items() if word in (name, name.split(".")[0])}
        chosen.update(found or sys.exit(f"there is no case '{word}'; --list prints the names"))
    return chosen or by_name(cases) or sys.exit("there are no cases; their names have to begin with test_")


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

    cases: functions and classes of unittest, or globals() for all functions whose names begin with test_.
    each: receives the arguments instead, and returns a context manager whose value is passed to a single case.
    variants: all cases run once for each of these named values, which is a further argument.
    on_request: cases that run only if the command line names them."""
    chosen = choose(cases, on_request)
    rounds = {f" [{name}]": (*arguments, value) for name, value in variants.items()} if variants else {"": arguments}
    results = [run_case(name + variant, case, values, each)
               for variant, values in rounds.items() for name, case in chosen.items()]
    errors = [error for error in results if error is not None]
    print(f"{len(results) - len(errors)} passed, {len(errors)} failed", flush=True)
    sys.exit(exit_status(*errors) or needs.status(False))
