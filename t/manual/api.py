#!/usr/bin/env python3
# SPDX-License-Identifier: MPL-2.0
"""Compares the section 3 man pages with the headers of libdfs.

Usage: api.py PREPROCESSED-HEADERS PAGE...

Prints C code that compiles after the headers only if every constant and field on the pages is
correct. A field that no page mentions becomes an #error line, unless a page has the generated
definition of its struct.
"""
from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
import re
import sys


def constants(page: str) -> Iterator[str]:
    for line in re.findall(r"^\.(?:It )?Dv .*", page, re.M):
        for name in re.findall(r"DFS_\w+", line):
            yield f'_Static_assert (sizeof ({name}), "");'


def listed_fields(page: str) -> Iterator[str]:
    """Checks the tags of each list against the last type that the text of its section has named."""
    struct = None
    in_list = False
    for line in page.splitlines():
        macro, _, rest = line.partition(" ")
        if macro in (".Sh", ".Ss"):
            struct = None
        elif macro in (".Bl", ".El"):
            in_list = macro == ".Bl"
        elif macro == ".Vt" and not in_list:
            struct = rest.split()[0]
        elif struct and line.startswith((".It Fa ", ".It Va ")):
            for field in re.findall(r"(?:Fa|Va|,) ([a-z]\w*)", rest):
                yield f'_Static_assert (sizeof ((({struct} *)0)->{field}), "");'


def members(body: str) -> Iterator[str]:
    for declaration in body.split(";")[:-1]:
        callback = re.search(r"\(\*(\w+)\)", declaration)
        yield from [callback[1]] if callback else re.findall(r"(\w+)(?:\[\w+\])*\s*(?:,|$)", declaration)


def undocumented_fields(headers: str, pages: list[str]) -> Iterator[str]:
    for body, struct in re.findall(r"\{([^{}]*)\} (dfs_\w+_t);", headers):
        text = "".join(page for page in pages if f"Vt {struct}" in page)
        mentioned = re.findall(r"\w+", " ".join(re.findall(r"^\..*\b(?:Fa|Va) [^\"].*", text, re.M)))
        for member in members(body):
            if member != "reserved" and member not in mentioned and f"}} {struct};" not in text:
                yield f"#error no page describes {struct}.{member}"


def main() -> None:
    headers, *pages = (Path(name).read_text() for name in sys.argv[1:])
    for page in pages:
        print(*constants(page), *listed_fields(page), sep="\n")
    print(*undocumented_fields(headers, pages), sep="\n")


if __name__ == "__main__":
    main()
