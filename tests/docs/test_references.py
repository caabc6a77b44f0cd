#!/usr/bin/env python3
"""Links between documents lead to files and headings that exist. So do references to the sections of manual pages, in
documents and in the source."""
import functools
import pathlib
import re
import sys
from collections.abc import Iterator

TOP = pathlib.Path(__file__).resolve().parents[2]
sys.path[0] = str(TOP / "tests")
from harness import claim, run_cases  # noqa: E402

FOLDERS = ("actions", "checks", "debian", "doc", "etc", "orchestrator", "packaging", "tests")
SUFFIXES = (".md", ".5", ".7", ".8", ".yaml", ".yml", ".c", ".h", ".proto", ".py", ".sh", ".conf", ".in", ".mk")
CODE_BLOCK = re.compile(r"^ *```.*?^ *```", re.M | re.S)
LINK = re.compile(r"\]\(([^)\s]+)\)")
DOCUMENT = re.compile(r"(?<![\w/.-])(doc/[a-z/-]+\.md(?:#[\w-]+)?)|([a-z-]+\.md) in Ephor's documentation")
# A section is written in capitals, and a subsection in quotes.
SECTION = r'(?:\b(?P<capitals>[A-Z]{3,}(?: [A-Z]+)*)\b|"(?P<quoted>[A-Z][A-Za-z -]+)")'
PAGE = r"(?P<page>ephor[a-z.-]*)\((?P<number>[578])\)"
SECTION_REFERENCES = (re.compile(f"{SECTION},? (?:in|of) {PAGE}"), re.compile(f"{PAGE}, {SECTION}"))
OWN_SECTION = re.compile(r"^\.Sx (.*?)(?: [.,;:)])*$", re.M)


@functools.cache
def read(path: pathlib.Path) -> str:
    return path.read_text("utf-8", errors="replace")


def list_files() -> list[pathlib.Path]:
    below = (path for folder in FOLDERS for path in (TOP / folder).rglob("*") if path.suffix in SUFFIXES)
    files = [*TOP.glob("*.md"), TOP / "Containerfile", *below]
    return sorted(path for path in files if path.is_file() and path != pathlib.Path(__file__).resolve())


@functools.cache
def list_anchors(text: str) -> set[str]:
    """Returns the anchors that GitHub makes of the headings. It numbers those that are repeated."""
    names = [re.sub(r"[^\w -]", "", LINK.sub("]", heading).lower()).replace(" ", "-")
             for heading in re.findall(r"^#+ (.*)", CODE_BLOCK.sub("", text), re.M)]
    return {f"{name}-{earlier}" if (earlier := names[:i].count(name)) else name for i, name in enumerate(names)}


def is_target(source: pathlib.Path, link: str) -> bool:
    name, _, anchor = link.partition("#")
    path = source.parent / name if name else source
    return path.exists() and (not anchor or anchor in list_anchors(read(path)))


def find_broken_links(source: pathlib.Path, text: str) -> Iterator[str]:
    prose = re.sub(r"`[^`\n]*`", "", CODE_BLOCK.sub("", text))
    return (link for link in LINK.findall(prose) if ":" not in link and not is_target(source, link))


def join_lines(text: str) -> str:
    """Joins the lines of comments, string literals and manual pages, so that a reference may span them."""
    text = re.sub(r"^\.Xr (\S+) (\d)", r"\1(\2)", text, flags=re.M)
    text = re.sub(r'" *\\?\n *"', "", text).replace('\\"', '"')
    return re.sub(r" *\n *(?:[*#] +)?", " ", text)


def find_missing_documents(text: str) -> Iterator[str]:
    links = (path or f"doc/{name}" for path, name in DOCUMENT.findall(join_lines(text) if ".md" in text else ""))
    return (link for link in links if not is_target(TOP / "README.md", link))


def list_sections(page: pathlib.Path) -> list[str]:
    return re.findall(r"^\.S[hs] (.*)", read(page), re.M) if page.exists() else []


def find_missing_sections(source: pathlib.Path, text: str) -> Iterator[str]:
    joined = join_lines(text) if re.search(r"\([578]\)|\.Xr ", text) else ""
    for found in (found for pattern in SECTION_REFERENCES for found in pattern.finditer(joined)):
        if (found["capitals"] or found["quoted"]) not in list_sections(TOP / f"doc/{found['page']}.{found['number']}"):
            yield found[0]
    yield from (name for name in OWN_SECTION.findall(text) if name not in list_sections(source))


def claim_none(faults: list[tuple[pathlib.Path, str]]) -> None:
    claim(not faults, "".join(f"\n{path.relative_to(TOP)}: {what} does not exist" for path, what in faults))


def test_links_have_targets() -> None:
    documents = [path for path in list_files() if path.suffix == ".md"]
    claim(len(documents) > 50, "the documents are not found")
    claim_none([(path, link) for path in documents for link in find_broken_links(path, read(path))])


def test_named_documents_exist() -> None:
    claim_none([(path, name) for path in list_files() for name in find_missing_documents(read(path))])


def test_named_sections_exist() -> None:
    claim_none([(path, name) for path in list_files() for name in find_missing_sections(path, read(path))])


def test_wrong_references_are_found() -> None:
    links = "[a](NEWS.md) [b](gone.md) [c](NEWS.md#news) [d](NEWS.md#gone) [e](#gone) [f](https://example.org)"
    claim(list(find_broken_links(TOP / "README.md", links)) == ["gone.md", "NEWS.md#gone", "#gone"], "links")
    names = 'doc/limits.md, doc/gone.md, "lost.md in "\n  "Ephor\'s documentation"'
    claim(list(find_missing_documents(names)) == ["doc/gone.md", "doc/lost.md"], "documents")
    sections = ('LEASES in ephord(8); GONE\n * FOR GOOD in ephord(8); LOST in\n.Xr ephord 8\nephord(8), "Gone"\n'
                ".Sx LEASES .\n.Sx AWAY .")
    claim(list(find_missing_sections(TOP / "doc/ephord.8", sections)) ==
          ["GONE FOR GOOD in ephord(8)", "LOST in ephord(8)", 'ephord(8), "Gone"', "AWAY"], "sections")


if __name__ == "__main__":
    run_cases(globals())
