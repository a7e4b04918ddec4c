# SPDX-License-Identifier: MPL-2.0
"""Checks that the published benchmark results are those of this version, and that the performance page stays short.

Run it from the top of the source tree. It prints each violation. t/bench/report.py writes the generated blocks.
"""
import re
import sys
from collections.abc import Iterator
from pathlib import Path

PAGE = "doc/reference/performance.md"
WORDS_MAX = 2000
BLOCK = re.compile(r"<!-- begin generated: ([\w-]+) -->(.*?)<!-- end generated -->", re.S)
TABLE_RULE = re.compile(r"^[ :-]*[|][ :|-]*-[ :|-]*$", re.M)


def check_results(name: str, text: str, version: str) -> Iterator[str]:
    blocks = BLOCK.findall(text)
    if not blocks:
        yield f"{name}: has no generated results"
    for block, content in blocks:
        named = sorted(set(re.findall(r"\bdfs\s(\d+(?:\.\d+)+)", content)))
        if named != [version]:
            yield f"{name}: the block {block} names {' and '.join(named) or 'no version'} instead of {version}: run t/bench/report.py"
    if TABLE_RULE.search(BLOCK.sub("", text)):
        yield f"{name}: has a table of results outside a generated block"


def check() -> Iterator[str]:
    version = re.findall(r"^AC_INIT\(\[dfs\], \[(.*?)\]", Path("configure.ac").read_text(), re.M)[0]
    page = Path(PAGE).read_text()
    section = re.findall(r"^## Performance$(.*?)(?=^## |\Z)", Path("README.md").read_text(), re.M | re.S)
    yield from check_results("README.md", "".join(section), version)
    yield from check_results(PAGE, page, version)
    if (words := len(page.split())) > WORDS_MAX:
        yield f"{PAGE}: has {words} words, and the limit is {WORDS_MAX}"


if __name__ == "__main__":
    violations = list(check())
    print(*violations, sep="\n", end="\n" if violations else "")
    sys.exit(bool(violations))
