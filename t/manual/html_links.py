#!/usr/bin/env python3
# SPDX-License-Identifier: MPL-2.0
"""Checks the HTML manual in the given directory, and prints each fault."""
from __future__ import annotations

from html.parser import HTMLParser
import os
from pathlib import Path
import re
import sys
from urllib.parse import unquote


class Page(HTMLParser):
    def __init__(self, path: Path) -> None:
        super().__init__()
        self.ids: set[str] = set()
        self.links: set[str] = set()
        self.feed(path.read_text())

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if name == "id":
                self.ids.add(value or "")
            elif name in ("href", "src", "action") and not (tag == "a" and re.match("https?:", value or "")):
                self.links.add(value or "")


def main(site: Path) -> int:
    pages = {path: Page(path) for path in site.rglob("*.html")}
    pages[site / "search.html"].links.update(re.findall(r'^\[\n"(.*)",$', (site / "search-index.js").read_text(), flags=re.M))
    faults = []
    linked = set()
    for path, page in pages.items():
        for link in sorted(page.links):
            name, _, anchor = link.partition("#")
            target = Path(os.path.normpath(path.parent / unquote(name))) if name else path
            if target != path and path.name != "search.html":
                linked.add(target)
            if site not in target.parents or not target.is_file():
                faults.append(f"{path}: {link} is not a file of the manual")
            elif anchor and not {anchor, unquote(anchor)} & pages[target].ids:
                faults.append(f"{path}: the anchor of {link} does not exist")
        prose = re.sub(r"<(a|pre|title|h1)\b.*?</\1>", "", path.read_text(), flags=re.S)
        faults += [f"{path}: the man page {name} does not exist" for name in re.findall(r"\b(?:dfs[\w-]*|cluster\.cfg)\(\d\)", prose)]
        prose = re.sub(r"<code\b.*?</code>", "", prose, flags=re.S)
        faults += [f"{path}: the Markdown {text} was not rendered" for text in re.findall(r"```|\|---|\]\(\S+\.md", prose)]
    faults += [f"{path}: no page links to this page" for path in pages if path not in linked]
    print("\n".join(faults))
    return int(bool(faults))


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve()))
