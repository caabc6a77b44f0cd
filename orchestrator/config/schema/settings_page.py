#!/usr/bin/env python3
"""Prints doc/settings.md from the schema of ./ephord. "make update-reference" runs it in the build directory.

doc/generate/read_settings.awk parses the page, so keep its format and that script in step."""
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
    "replicated": "Replicated settings are part of the policy. `ephorctl config diff` shows what your files would "
                  "change. Run `ephorctl config apply` or reload on one controller, and all switch to the new policy "
                  "at the same time. Where such a setting names a program or a file with a secret, only the path is "
                  "shared.",
    "local": "Local settings apply only to the controller that reads the file. Change them on each, and "
             "[reload or restart](operations.md#change-the-configuration). Their usual place is `ephor.local.conf` "
             "next to the main file, but any other file may have them, too.",
    "resolved": "Resolved settings are used while the file is read. The policy contains the result, such as the full "
                "path of a plugin, which must therefore be the same on all controllers.",
}
INTRODUCTION = """\
<!-- "make update-reference" generates this page from the schema. Do not edit it. -->
# Settings

This page lists every setting of `/etc/ephor/ephor.conf`, with its values and its default. ephor.conf(5) explains the
syntax and the macros, and [Concepts](concepts.md) defines the terms. Before you rely on a `tls_ca`, see
[which CAs stay trusted](../SECURITY.md#connections-to-other-systems).

## Names of settings

In the name of a setting, a dot separates nested groups, `*` stands for a name that you choose, and `[]` for each
element of a list. This sets `nodes.*.address` for the node `web1`:

    nodes : { web1 : { address = "10.0.0.11"; }; };

## Replicated and local settings"""


class Setting(NamedTuple):
    name: str
    values: str
    paragraphs: list[str]

    @property
    def group(self) -> str:
        return self.name.split(".")[0]


def read_settings() -> list[Setting]:
    text = subprocess.run(["./ephord", "--print-schema"], stdout=subprocess.PIPE, encoding="utf-8", check=True).stdout
    folders = {re.findall(rf'^{re.escape(name)}\n.*default "(.*)/', text, re.M)[0]: folder
               for name, folder in FOLDERS.items()}
    longest_first = "|".join(map(re.escape, sorted(folders, key=len, reverse=True)))
    text = re.sub(f'(default (?:\\[ )?")({longest_first})/', lambda found: f"{found[1]}{folders[found[2]]}/", text)
    entries = [entry.rstrip().split("\n    ") for entry in re.split(r"\n(?=\S)", text)]
    return [Setting(name, values, paragraphs) for name, values, *paragraphs in entries]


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


def to_markdown(text: str) -> str:
    escaped = re.sub(r"([\\*<$`])", r"\\\1", text)
    return re.sub(r"[a-z-]+\.md\b", r"[\g<0>](\g<0>)", escaped)


def print_group(group: str, settings: list[Setting]) -> None:
    print(f"\n## {group}")
    for setting in settings:
        values = re.sub("for (checks|sources) of type", "for type", setting.values.replace('" or "', '", "'))
        print(f"\n- `{setting.name}`: {to_markdown(values)}")
        for paragraph in setting.paragraphs:
            print(f"\n  {to_markdown(paragraph)}")


def main() -> None:
    settings = read_settings()
    scopes = find_scopes(settings)
    print(INTRODUCTION)
    for scope, meaning in SCOPES.items():
        links = [f"[`{name}`](#{name.split('.')[0]})" for name in scopes if scopes[name] == scope]
        print(f"\n{meaning}\nThese settings are {scope}: {', '.join(links)}.")
    print("\nA setting in `nodes.*.ssh` is replicated or local like the same one in `ssh`.")
    for group in dict.fromkeys(setting.group for setting in settings):
        print_group(group, [setting for setting in settings if setting.group == group])


if __name__ == "__main__":
    main()
