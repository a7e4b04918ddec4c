#!/usr/bin/env python3
# SPDX-License-Identifier: MPL-2.0
"""Checks the links and source paths in the Markdown files that standard input names.

Run it from the top of the tree.
"""
from __future__ import annotations

import os
from pathlib import Path
import re
import sys


def prose(page: Path) -> str:
    return re.sub(r"^ *```.*?^ *```$", "", page.read_text(), flags=re.M | re.S)


def anchors(page: Path) -> set[str]:
    headings = re.findall(r"^#+ (.*)", prose(page), flags=re.M)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def source_paths() -> set[str]:
    """Returns every trailing part of the path of each C file, such as put/put.c and put.c."""
    tops = ("common", "msgs", "broker", "worker", "client", "t", "doc")
    files = [file for top in tops for file in Path(top).rglob("*.[ch]")]
    return {"/".join(file.parts[i:]) for file in files for i in range(len(file.parts))}


def main() -> int:
    pages = [Path(line) for line in sys.stdin.read().splitlines()]
    indexed = {Path("doc/README.md")}
    sources = source_paths()
    faults = []
    for page in pages:
        for source in re.findall(r"`([\w/]+\.[ch])`", prose(page)):
            if source not in sources:
                faults.append(f"{page}: the source file {source} does not exist")
        for link in re.findall(r"\]\((?!https?:)([^)\s]+)\)", prose(page)):
            name, _, anchor = link.partition("#")
            target = Path(os.path.normpath(page.parent / name)) if name else page
            if not target.exists() or (anchor and anchor not in anchors(target)):
                faults.append(f"{page}: the link {link} has no target")
            elif page.parts[0] == "doc" and (target.parts[0] != "doc" or target.parts[1] == "man"):
                faults.append(f"{page}: the link {link} does not work in the installed manual")
            if page.parts[0] == "doc" and page.name == "README.md":
                indexed.add(target)
    faults += [f"{page}: no index lists this page" for page in pages if page.parts[0] == "doc" and page not in indexed]
    print("\n".join(faults))
    return int(bool(faults) or len(pages) < 50)


if __name__ == "__main__":
    sys.exit(main())
