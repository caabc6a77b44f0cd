#!/usr/bin/env python3
"""file_names.py DIR: prints each source file that a comment or a developers' document names, and that does not exist.
A name may leave out the folders at its beginning."""
import os
import pathlib
import re
import sys
from collections.abc import Iterator

FOLDERS = ("orchestrator", "checks", "actions", "etc", "tests", "doc", "packaging", "po")
DOCUMENTS = ("ARCHITECTURE.md", "CONTRIBUTING.md", "doc/guards.md", "doc/source-index.md", "doc/decisions/*.md")
LITERAL_OR_COMMENT = re.compile(r'"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])\'|(/\*.*?\*/|//[^\n]*)', re.S)
NAME = re.compile(r"(?<![\w/*<.-])[a-z][a-z0-9_/]+\.(?:c|h|sh|py|mk|proto)\b(?![-(])")


def list_passages(files: list[pathlib.Path]) -> Iterator[tuple[pathlib.Path, str, int, int]]:
    """Yields a file, its text, and where a passage of prose begins and ends."""
    for path in files:
        if path.suffix in (".c", ".h", ".proto"):
            text = path.read_text(encoding="utf-8")
            yield from ((path, text, *found.span()) for found in LITERAL_OR_COMMENT.finditer(text) if found[1])
    for path in (path for pattern in DOCUMENTS for path in pathlib.Path().glob(pattern)):
        text = path.read_text(encoding="utf-8")
        yield path, text, 0, len(text)


def main() -> None:
    os.chdir(sys.argv[1])
    files = sorted(path for folder in FOLDERS for path in pathlib.Path(folder).rglob("*"))
    known = {"/".join(path.parts[first:]) for path in [*files, *pathlib.Path().iterdir()]
             for first in range(len(path.parts))}
    for path, text, begin, end in list_passages(files):
        for name in NAME.finditer(text, begin, end):
            if name[0] not in known:
                line = text.count("\n", 0, name.start()) + 1
                print(f"{path}:{line}: file name: {name[0]} does not exist")


if __name__ == "__main__":
    main()
