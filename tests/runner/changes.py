"""What has changed recently, according to git."""
import collections
import os
import re
import subprocess
import sys

from runner.jobs import TOP

RECENT_S = 24 * 3600
# Some headers have hundreds of includers, which would all show the same mistake.
INCLUDERS_MAX = 5


def git(*arguments: str, folder: str = TOP) -> str:
    return subprocess.run(["git", "-C", folder, *arguments], capture_output=True, text=True, check=False).stdout.strip()


def read_commit() -> tuple[int, int]:
    """A number that grows by one with each commit, and a seed. A shallow clone cannot count, and uses the seed."""
    seed = int(git("rev-parse", "--verify", "--quiet", "HEAD")[:7] or "1", 16)
    is_whole = git("rev-parse", "--is-shallow-repository") == "false"
    return int(git("rev-list", "--count", "HEAD") or seed) if is_whole else seed, seed


def list_files(folder: str = TOP) -> set[str]:
    """The files of the source folders. This also works without git, as in a release archive."""
    tops = [top for top in os.listdir(folder) if not top.startswith(("build", ".git", "autom4te"))]
    return {top for top in tops if os.path.isfile(os.path.join(folder, top))} | {
        os.path.relpath(os.path.join(place, name), folder)
        for top in tops for place, _, names in os.walk(os.path.join(folder, top)) for name in names}


def read_changes(since: str | None, folder: str = TOP) -> set[str]:
    """The files that differ from the commit `since`, by default from the last one that is a day older than HEAD."""
    if since is None:
        newest = int(git("log", "-1", "--format=%ct", folder=folder) or RECENT_S)
        since = git("rev-list", "-1", f"--min-age={newest - RECENT_S}", "HEAD", folder=folder)
    elif not git("rev-parse", "--verify", "--quiet", f"{since}^{{commit}}", folder=folder):
        sys.exit(f"--since: '{since}' is no commit of this clone")
    if not since:  # Without such a commit, as in a shallow clone, any file may have changed.
        return list_files(folder)
    return {*git("diff", "--name-only", "--no-renames", since, folder=folder).splitlines(),
            *git("ls-files", "--others", "--exclude-standard", folder=folder).splitlines()}


def find_c_files(changes: set[str], folder: str = TOP) -> list[str]:
    """The changed C files, and the nearest ones that include a changed header, directly or through others."""
    files = {path for path in list_files(folder) if path.endswith((".c", ".h"))}
    includers = collections.defaultdict(list)
    for path in sorted(files):
        with open(os.path.join(folder, path), encoding="utf-8", errors="replace") as file:
            for name in re.findall(r'^#include "(.*)"', file.read(), re.M):
                includers[name if name in files else os.path.join(os.path.dirname(path), name)].append(path)

    def find_nearest(header: str) -> list[str]:
        reached = [header]
        for path in reached:
            others = [other for other in includers[path] if other not in reached]
            reached += sorted(others, key=lambda other: -len(os.path.commonprefix((other, header))))
        return [path for path in reached if path.endswith(".c")][:INCLUDERS_MAX]
    return sorted({found for path in changes & files for found in find_nearest(path)})
