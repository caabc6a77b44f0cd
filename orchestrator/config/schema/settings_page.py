#!/usr/bin/env python3
"""Prints doc/settings.md from the schema of ./ephord. "make update-reference" runs it in the build directory."""
import pathlib
import re
import subprocess
from typing import NamedTuple

ORCHESTRATOR = pathlib.Path(__file__).resolve().parents[2]
# These only guide the reading of the file. The policy contains their effect.
RESOLVED = ("version", "include", "plugins", "defaults", "templates")
# The page has the folders of the packages, whatever the prefix of this build is.
FOLDERS = {"ssh.key": "/etc/ephor", "local.state_dir": "/var/lib", "local.modules_dir": "/usr/lib/ephor"}
SCOPES = {
    "replicated": "Part of the policy. Run `ephorctl config apply` on one controller, and all use the new value.",
    "local": "Each controller uses the value in its own file. Change it on each, and "
             "[reload or restart](operations.md#change-the-configuration).",
    "resolved": "Used while the file is read. The policy contains the result, such as the full path of a plugin, "
                "which must therefore be the same on all controllers.",
}
INTRODUCTION = """\
<!-- "make update-reference" generates this page from the schema. Do not edit it. -->
# Settings

This page lists every setting of `/etc/ephor/ephor.conf`, with its values and its default. ephor.conf(5) explains the
syntax, and how settings work together. Before you rely on a `tls_ca`, see
[which CAs stay trusted](../SECURITY.md#connections-to-other-systems).

In the name of a setting, a dot separates nested groups, `*` stands for a name that you choose, and `[]` for each
element of a list. This sets `nodes.*.address` for the node `web1`:

    nodes : { web1 : { address = "10.0.0.11"; }; };

## Replicated and local settings

Each *controller*, a machine that runs `ephord`, has its own files. The *policy* is the part of the configuration that
the controllers share. Where a replicated setting names a program or a file with a secret, only the path is shared.

| scope | settings | meaning |
| --- | --- | --- |"""


class Setting(NamedTuple):
    name: str
    values: str
    meaning: str

    @property
    def group(self) -> str:
        return self.name.split(".")[0]


def read_settings() -> list[Setting]:
    text = subprocess.run(["./ephord", "--print-schema"], stdout=subprocess.PIPE, encoding="utf-8", check=True).stdout
    folders = {re.findall(rf'^{re.escape(name)}\n.*default "(.*)/', text, re.M)[0]: folder
               for name, folder in FOLDERS.items()}
    longest_first = "|".join(map(re.escape, sorted(folders, key=len, reverse=True)))
    text = re.sub(f'(default (?:\\[ )?")({longest_first})/', lambda found: f"{found[1]}{folders[found[2]]}/", text)
    lines = [line.strip() for line in text.splitlines()]
    return [Setting(*lines[first:first + 3]) for first in range(0, len(lines), 3)]


def find_scopes(settings: list[Setting]) -> dict[str, str]:
    """The printed schema has no scopes, so this reads the tables by which a policy stores its settings."""
    source = (ORCHESTRATOR / "machine/policy/policy_source.c").read_text("utf-8")
    stored = ["name", *re.findall(r'"(\w+)"', re.findall(r"source_groups\[\] = \{([^}]*)", source)[0])]
    rows = (ORCHESTRATOR / "config/schema/cluster_rows.c").read_text("utf-8")
    local_ssh = re.findall(r'\("(ssh\.\w+)"[^()]*CONF_NOT_IN_SOURCE', rows)
    scopes = {}
    for setting in settings:
        if setting.name.startswith("ssh."):
            scopes[setting.name] = "local" if setting.name in local_ssh else "replicated"
        elif setting.group in RESOLVED:
            scopes[setting.group] = "resolved"
        elif setting.group != "ssh":
            scopes[setting.group] = "replicated" if setting.group in stored else "local"
    return scopes


def escape(text: str) -> str:
    return re.sub(r"([\\|*<$`])", r"\\\1", text)


def print_group(group: str, settings: list[Setting]) -> None:
    print(f"\n## {group}\n\n| setting | values | meaning |\n| --- | --- | --- |")
    for setting in settings:
        values = setting.values.replace('" or "', '", "').replace("for checks of type", "for type")
        print(f"| `{setting.name}` | {escape(values)} | {escape(setting.meaning)} |")


def main() -> None:
    settings = read_settings()
    scopes = find_scopes(settings)
    print(INTRODUCTION)
    for scope, meaning in SCOPES.items():
        links = [f"[`{name}`](#{name.split('.')[0]})" for name in scopes if scopes[name] == scope]
        print(f"| {scope} | {', '.join(links)} | {meaning} |")
    print("\nThe settings in `nodes.*.ssh` have the same scopes as those in `ssh`.")
    for group in dict.fromkeys(setting.group for setting in settings):
        print_group(group, [setting for setting in settings if setting.group == group])


if __name__ == "__main__":
    main()
