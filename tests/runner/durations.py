"""About how many seconds tests take that declare no duration. test-logs/results.jsonl has the measured ones.

The longest tests start first, and CI starts none that would end too late. A figure that is too high only delays a test
to a later round or run, but one that is too low can make CI overrun."""
import fnmatch

# These builds use two processors.
SEARCH_BUILD_S = 30
SANITIZED_SIMULATORS_BUILD_S = 120
PLANTED_BUILD_S = 3
COUNTED_BUILD_S = 45

# In each table, the first pattern that matches the name of a test decides.
TOOLS = {"lint/tidy": 500, "lint/cppcheck": 300, "lint/*": 30, "clang": 500, "cross": 600, "changed/*": 100}
FAST = {"*generated*": 10, "test_conf_files": 10, "test_failure_search": 10, "test_simulation_size": 5,
        "test_gateway_rule": 5, "test_core_diagnose": 5, "tests/past/*": 10, "*": 1}
VIRTUAL = {"planted/*": 3, "generated_whole": 70, "tests/generated/*": 120, "*": 240}
OTHERS = {"fuzz_*": 5, "test_*": 10, "tests/browser/*": 120, "*": 30}
BRIEF_DIVISOR = 5  # Some histories of a search run in its brief form, too.


def look_up(table: dict[str, int], test: str) -> int:
    return next(seconds for pattern, seconds in table.items() if fnmatch.fnmatchcase(test, pattern))
