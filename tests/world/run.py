#!/usr/bin/env python3
"""Checks of this build against real servers, as several releases of Debian ship them:

    run.py --build BUILD [--folder FOLDER] [--releases "bookworm trixie"] [--table FILE] [SOFTWARE]...

Each release is installed once into FOLDER and stays there for the next run. Each software runs in namespaces of its own
(tests/lab/contained.sh), on a copy of these files that is gone afterwards. Logs are in FOLDER/logs. Needs root and
debootstrap; packages come from where those of this machine come from.

The release "here" is this machine: nothing is installed, and software that it lacks is skipped (exit status 77)."""
from __future__ import annotations

import argparse
import concurrent.futures
import json
import os
import re
import resource
import shutil
import subprocess
import sys
import time
import traceback

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
sys.path.insert(1, os.path.dirname(sys.path[0]))
import databases  # noqa: E402,F401
import guest  # noqa: E402
import mail  # noqa: E402,F401
import monitoring  # noqa: E402,F401
import names  # noqa: E402,F401
import remote  # noqa: E402,F401
import web  # noqa: E402,F401

HERE = os.path.dirname(os.path.abspath(__file__))
CONTAINED = os.path.join(HERE, "..", "lab", "contained.sh")
TIED = ["setpriv", "--pdeathsig", "KILL", "unshare", "--mount", "--mount-proc", "--pid", "--fork", "--kill-child"]
NO_CLOCK = ["setpriv", "--bounding-set=-sys_time"]  # no server sets the clock of this machine
TEST_S = 600  # the longest test of one software on one release
EXIT_SKIP = 77
Results = dict[str, str]  # by state: what is wrong; "": nothing


class Missing(Exception):
    """Something cannot be tested here."""


# ---------------------------------------------------------------- the releases

def in_root(root: str, script: str, log: str) -> None:
    """A shell script as root in the installation, with the network of this machine, but processes of its own."""
    enter = ('mount -t proc proc "$1/proc" && exec chroot "$1" /usr/bin/env -i HOME=/root LC_ALL=C.UTF-8 '
             'DEBIAN_FRONTEND=noninteractive PATH=/usr/sbin:/usr/bin:/sbin:/bin sh -euc "$2"')
    command = [*TIED, "sh", "-c", enter, "sh", root, script]
    with open(log, "a", encoding="utf-8") as file:
        result = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file, check=False)
    if result.returncode != 0:
        raise Missing(f"packages cannot be installed: see {log}")


def mirror() -> str:
    """Where this machine has its packages of Debian from."""
    command = ["apt-get", "indextargets", "--format", "$(SITE) $(ORIGIN) $(LABEL)", "Created-By: Packages"]
    lines = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False).stdout.split("\n")
    sites = [line.split()[0] for line in lines if line.endswith(" Debian Debian")]
    return sites[0] if sites else ""


def settings_of_apt() -> str:
    dump = subprocess.run(["apt-config", "dump"], stdout=subprocess.PIPE, text=True, check=False).stdout
    return "".join(re.findall(r"^Acquire::(?:https?::|Check-).*\n", dump, re.M))


def bootstrap(release: str, root: str, log: str) -> None:
    if shutil.which("debootstrap") is None:
        raise Missing("needs debootstrap")
    part = f"{root}.part"
    shutil.rmtree(part, ignore_errors=True)
    with open(log, "a", encoding="utf-8") as file:
        result = subprocess.run([*TIED, "debootstrap", "--variant=minbase", release, part, *filter(None, [mirror()])],
                                stdin=subprocess.DEVNULL, stdout=file, stderr=file, check=False)
    if result.returncode != 0:
        raise Missing(f"cannot be installed from this machine's package source: see {log}")
    os.rename(part, root)


def configure(root: str) -> None:
    """Packages come as on this machine, and nothing is started."""
    with open(f"{root}/usr/sbin/policy-rc.d", "w", encoding="utf-8") as file:
        file.write("#!/bin/sh\nexit 101\n")
    os.chmod(f"{root}/usr/sbin/policy-rc.d", 0o755)
    with open(f"{root}/etc/apt/apt.conf.d/90world", "w", encoding="utf-8") as file:
        file.write('APT::Install-Recommends "false";\nDpkg::Options { "--force-unsafe-io"; };\n' + settings_of_apt())
    for name in ("/etc/resolv.conf", "/etc/hosts"):
        shutil.copyfile(name, root + name)


INSTALL = r"""
first_of() { # "a|b": the first that this release has
    for name in $(echo "$1" | tr '|' ' '); do
        [ -z "$(apt-cache policy "$name" | grep 'Candidate: [0-9]')" ] || { echo "$name"; return; }
    done
    echo "no package $1" >&2
    return 1
}
apt-get -q update
list=; for each in %s; do list="$list $(first_of "$each")"; done
apt-get -qy install $list
mkdir -p /var/cache/world
cd /var/cache/world
for each in %s; do
    apt-get -q download "$each"
    dpkg-deb --fsys-tarfile "$each"_*.deb | tar -x -C / --keep-directory-symlink
    dpkg-deb -f "$each"_*.deb Version >"$each.version"
done
apt-get clean
"""


def prepare(release: str, folder: str, chosen: list[str]) -> None:
    """Has the release and all packages of what is chosen."""
    if release == guest.HOST:
        return
    root, log, done = f"{folder}/{release}", f"{folder}/logs/{release}.log", f"{folder}/{release}.packages"
    wanted = [guest.ALL[key] for key in chosen if release in guest.ALL[key].releases]
    installed = set()
    if not os.path.exists(root):
        bootstrap(release, root, log)
    elif os.path.exists(done):
        with open(done, encoding="utf-8") as file:
            installed = set(file.read().split())
    packages = {package for each in wanted for package in each.packages if package not in each.unpacked} - installed
    unpacked = {package for each in wanted for package in each.unpacked} - installed
    if not packages | unpacked:
        return
    configure(root)
    in_root(root, INSTALL % (" ".join(f"'{each}'" for each in sorted(packages)), " ".join(sorted(unpacked))), log)
    with open(done, "w", encoding="utf-8") as file:
        file.write("\n".join(sorted(installed | packages | unpacked)) + "\n")


def missing_here(software: guest.Software) -> list[str]:
    """Its packages that this machine lacks."""
    query = ["dpkg-query", "-W", "-f", "${db:Status-Abbrev}${Package}\n"]
    lines = subprocess.run(query, stdout=subprocess.PIPE, text=True, check=True).stdout
    installed = {*re.findall("^ii (.*)", lines, re.M)}
    return [each for each in (*software.packages, *software.unpacked) if not installed & {*each.split("|")}]


# ---------------------------------------------------------------- one software

def version_of(place: guest.Guest, package: str) -> str:
    """As its authors count: 1:15.13-0+deb12u1 is 15.13. That of postgresql is that of postgresql-15."""
    unpacked = f"{place.root}/var/cache/world/{package}.version"
    if os.path.exists(unpacked):
        with open(unpacked, encoding="utf-8") as file:
            version = file.read().strip()
    else:
        patterns = [pattern for name in package.split("|") for pattern in (name, f"{name}-[0-9]*")]
        words = ("dpkg-query", "-W", "-f", "${db:Status-Abbrev} ${Version}\n", *patterns)
        version = re.findall("^ii +(.*)", place.run(*words, may_fail=True), re.M)[-1]
    return upstream(version)


def upstream(version: str) -> str:
    return re.sub(r"^\d+:|(-|\+(?!git)|~dfsg|\.dfsg).*", "", version)


def test_one(build: str, folder: str, release: str, key: str, result: str) -> None:
    """In the namespaces: everything that this starts ends with it."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (1024, 4096))  # as usual: some close each number that there may be
    place = guest.Guest(release, "/" if release == guest.HOST else f"{folder}/{release}", build)
    version = version_of(place, guest.ALL[key].packages[0])
    try:
        guest.ALL[key].test(place)
    except Exception as error:
        traceback.print_exc()
        place.note("the test itself", f"{type(error).__name__}: {error}")
    with open(result, "w", encoding="utf-8") as file:
        json.dump({"version": version, "results": place.results}, file)


def run_one(build: str, folder: str, release: str, key: str) -> tuple[str, Results]:
    """Its version and results."""
    log, result = f"{folder}/logs/{key}-{release}.log", f"{folder}/logs/{key}-{release}.json"
    if os.path.exists(result):
        os.unlink(result)
    with open(log, "w", encoding="utf-8") as file:
        command = [*NO_CLOCK, sys.executable, os.path.abspath(__file__), "--build", build, "--folder", folder,
                   "--one", release, key, result]
        command = [CONTAINED, str(os.getpid()), "timeout", "--kill-after=1", str(TEST_S), *command]
        subprocess.run(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file, check=False)
    version, results = last_result(folder, release, key)
    return version, results or {"the test itself": f"did not end in {TEST_S} s, or broke off"}


def last_result(folder: str, release: str, key: str) -> tuple[str, Results]:
    try:
        with open(f"{folder}/logs/{key}-{release}.json", encoding="utf-8") as file:
            answer = json.load(file)
    except FileNotFoundError:
        return "?", {}
    return answer["version"], answer["results"]


# ---------------------------------------------------------------- all

def write_table(folder: str, path: str) -> None:
    """From what each software said at its last run; only if nothing is missing, since the file is in the archive."""
    lines = ["# Tested versions", "",
             "`make check-world` runs the checks against these versions of the real software, healthy, hardened and in",
             "trouble, and writes this file.", "",
             f"| | {' | '.join(guest.RELEASES.values())} |", "| --- " * (len(guest.RELEASES) + 1) + "|"]
    missing = []
    for key, each in sorted(guest.ALL.items(), key=lambda item: item[1].name.lower()):
        versions = []
        for release in guest.RELEASES:
            version, results = last_result(folder, release, key)
            versions.append(version if release in each.releases else "")
            if release in each.releases and (not results or any(results.values())):
                missing.append(f"{each.name} on {guest.RELEASES[release]}")
        lines.append(f"| {each.name} | {' | '.join(versions)} |")
    for name in ("busybox", "dash", "iproute2", "mksh"):  # what the tests of OpenSSH and nftables use on the node
        query = ["-W", "-f", "${Version}", name]
        found = [subprocess.run(["dpkg-query", f"--admindir={folder}/{release}/var/lib/dpkg", *query], text=True,
                                stdout=subprocess.PIPE, check=False).stdout for release in guest.RELEASES]
        lines.append(f"| {name} | {' | '.join(upstream(version) for version in found)} |")
    if missing:
        print(f"{path} stays as it is: no good result of {', '.join(missing)}")
        return
    with open(path, "w", encoding="utf-8") as file:
        file.write("\n".join(lines) + "\n")


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description="checks of this build against real servers")
    parser.add_argument("--build", default="build", help="where Ephor was built")
    parser.add_argument("--folder", help="where the releases are kept (BUILD/world)")
    parser.add_argument("--releases", default=" ".join(guest.RELEASES), help="'%(default)s', or 'here'")
    parser.add_argument("--table", help="write the versions there when all software has passed, now or earlier")
    parser.add_argument("--tier", choices=("quick", "release"), help="only the software of this tier")
    parser.add_argument("--one", nargs=3, help=argparse.SUPPRESS)
    parser.add_argument("software", nargs="*", help=f"one or more of: {', '.join(guest.ALL)}")
    chosen = parser.parse_args()
    chosen.build = os.path.abspath(chosen.build)
    chosen.folder = os.path.abspath(chosen.folder or f"{chosen.build}/world")
    chosen.releases = chosen.releases.split()
    chosen.software = chosen.software or [key for key, each in guest.ALL.items() if chosen.tier in (None, each.tier)]
    unknown = {*chosen.software, *chosen.releases} - {*guest.ALL, *guest.RELEASES, guest.HOST}
    if unknown:
        parser.error(f"unknown: {', '.join(unknown)}; there are {', '.join([*guest.ALL, *guest.RELEASES, guest.HOST])}")
    return chosen


def report(key: str, release: str, version: str, results: Results) -> int:
    """How many states are judged wrongly."""
    failed = {state: why for state, why in results.items() if why}
    print(f"{guest.ALL[key].name:<14} {version:<12} {guest.RELEASES.get(release, release):<10} "
          f"{len(results) - len(failed)} of {len(results)}: {', '.join(results)}", flush=True)
    for state, why in failed.items():
        print(f"    WRONG: {state}: {why}")
    return len(failed)


def main() -> int:
    chosen = arguments()
    if chosen.one:
        test_one(chosen.build, chosen.folder, *chosen.one)
        return 0
    if os.geteuid() != 0 or subprocess.run([CONTAINED, str(os.getpid()), "true"], check=False).returncode != 0:
        print("SKIPPED: needs root and network namespaces")
        return EXIT_SKIP
    os.makedirs(f"{chosen.folder}/logs", exist_ok=True)
    begin, wrong, tests, skipped = time.monotonic(), 0, {}, []
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        ready = {release: pool.submit(prepare, release, chosen.folder, chosen.software) for release in chosen.releases}
        for release, preparation in ready.items():
            try:
                preparation.result()
            except Missing as reason:
                print(f"{guest.RELEASES[release]} skipped: {reason}")
                continue
            for key in chosen.software:
                missing = missing_here(guest.ALL[key]) if release == guest.HOST else []
                if missing:
                    skipped.append(f"{guest.ALL[key].name} ({' '.join(missing)})")
                elif release in (*guest.ALL[key].releases, guest.HOST):
                    tests[key, release] = pool.submit(run_one, chosen.build, chosen.folder, release, key)
        for (key, release), test in tests.items():
            wrong += report(key, release, *test.result())
    if chosen.table and chosen.releases != [guest.HOST]:
        write_table(chosen.folder, chosen.table)
    print(f"{wrong} wrong, {time.monotonic() - begin:.0f} s")
    if skipped:
        print(f"not installed here, and skipped: {', '.join(skipped)}")
    return 1 if wrong else EXIT_SKIP if skipped else 0 if tests else 1


if __name__ == "__main__":
    sys.exit(main())
