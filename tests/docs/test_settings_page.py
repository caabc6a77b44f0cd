#!/usr/bin/env python3
"""doc/settings.md, and the ephor.conf(5) and reference.conf that the build makes of it, agree with the schema of this
build. Run from the build directory."""
import pathlib
import re
import subprocess
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TOP / "tests"), str(TOP / "orchestrator/config/schema")]
import needs  # noqa: E402
from harness import claim, run_cases  # noqa: E402
from settings_page import Setting, read_settings  # noqa: E402


def normalize(text: str) -> str:
    """Removes what the formats write differently: line breaks, the folder of documents, and the wording of lists."""
    text = re.sub(r"\s+", "", text).replace("doc/", "").replace('"or"', '","')
    return re.sub("for(checks|sources)oftype", "fortype", text)


def find_default(setting: Setting) -> str | None:
    found = re.search("; default ([^;]+)", setting.values)
    return found[1] if found else None


def test_page_is_current() -> None:
    page = subprocess.check_output([sys.executable, TOP / "orchestrator/config/schema/settings_page.py"])
    claim(page == (TOP / "doc/settings.md").read_bytes(), "doc/settings.md is outdated: run 'make update-reference'")


def test_manual_has_every_setting() -> None:
    settings = read_settings()
    claim(len(settings) > 300, "the settings are not found")
    items = re.findall(r"^\.It Va (.*)", pathlib.Path("ephor.conf.5").read_text("utf-8"), re.M)
    claim(sorted(items) == sorted(setting.name for setting in settings), "ephor.conf.5 does not list each setting once")
    formatted = subprocess.check_output(["mandoc", "-Tascii", "ephor.conf.5"], text=True)
    page = normalize(re.sub(".\b", "", formatted))
    for setting in settings:
        entry = f"{setting.name} Value: {setting.values}. {' '.join(setting.paragraphs)}"
        claim(normalize(entry) in page, f"ephor.conf.5 lacks: {entry}")


def test_manual_keeps_its_other_sections() -> None:
    written, built = (re.sub(r"^\.Sh SETTINGS\n.*?(?=^\.Sh )", "", path.read_text("utf-8"), flags=re.M | re.S)
                      for path in (TOP / "doc/ephor.conf.5", pathlib.Path("ephor.conf.5")))
    claim(written == built, "ephor.conf.5 differs from doc/ephor.conf.5 outside of SETTINGS")


def read_sample() -> dict[str, tuple[str, str | None]]:
    """Returns the comment and the default of each setting, by the path that its place in the groups gives it."""
    openers = {": {": ".", ": { <name> : {": ".*.", "= ( {": "[]."}
    entries: dict[str, tuple[str, str | None]] = {}
    prefixes, comment = [""], ""
    for line in map(str.strip, pathlib.Path("reference.conf").read_text("utf-8").splitlines()):
        if line == "" or line.startswith("##"):
            comment = comment + line[2:] if line else ""
        elif line.startswith("# }"):
            prefixes.pop()
        else:
            _, name, rest = line.split(" ", 2)
            default = re.fullmatch("= ([^<].*);", rest)
            entries[prefixes[-1] + name] = comment, default[1] if default else None
            comment = ""
            if rest in openers:
                prefixes.append(prefixes[-1] + name + openers[rest])
    claim(prefixes == [""], f"reference.conf does not close {prefixes[-1]}")
    return entries


def test_sample_has_every_setting_with_its_default() -> None:
    entries, settings = read_sample(), read_settings()
    different = set(entries) ^ {setting.name for setting in settings}
    claim(not different, f"reference.conf differs from the schema in {different}")
    for setting in settings:
        comment, default = entries[setting.name]
        claim(default == find_default(setting), f"reference.conf: {setting.name} has the default {default}")
        claim(normalize(comment) == normalize(f"{' '.join(setting.paragraphs)} Value: {setting.values}."),
              f"reference.conf: {setting.name} has the comment {comment}")


if __name__ == "__main__":
    needs.require("mandoc")
    run_cases(globals())
