#!/usr/bin/env python3
"""Each exception to an invariant, a row of exceptions.h, quotes whole sentences of SECURITY.md."""
import os
import re
import sys

sys.path[0] = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..")
from harness import TOP, claim, run_cases  # noqa: E402


def read(path):
    with open(os.path.join(TOP, path), encoding="utf-8") as file:
        return file.read()


def strip_layout(text):
    """Removes emphasis, line breaks and the targets of links."""
    return " ".join(re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", text).replace("*", "").split())


def read_rows():
    """Returns the name, word, invariant and sentence of each row."""
    table = re.search(r"#define EXCEPTION_LIST\(X\)((?:.*\\\n)*.*)", read("tests/sim/exceptions.h")).group(1)
    rows = []
    for row in re.split(r"\n\s*X\(", table)[1:]:
        word, invariant, *pieces = re.findall(r'"((?:[^"\\]|\\.)*)"', row)
        rows.append((row.split(",")[0], word, invariant, "".join(pieces).replace('\\"', '"')))
    claim(rows, "the table has rows")
    return rows


def test_each_row_quotes_whole_sentences():
    document = strip_layout(read("SECURITY.md"))
    for _, word, _, sentence in read_rows():
        claim(sentence[:1].isupper() and sentence.endswith("."), f"{word} is a whole sentence: {sentence}")
        claim(f" {strip_layout(sentence)} " in f" {document} ", f"SECURITY.md allows {word}: {sentence}")


def test_each_counter_is_named_after_its_row():
    for name, word, _, _ in read_rows():
        claim(word == name.lower().replace("_", "-"), f"{word} is the word for {name}")


if __name__ == "__main__":
    run_cases(globals())
