# SPDX-License-Identifier: MPL-2.0
"""Checks that the introduction and the guides stay short. Words are counted as by wc -w.

Run it from the top of the source tree. It prints each violation.
"""
import sys
from collections.abc import Iterator
from pathlib import Path

PARTS = ("intro", "start", "guide", "admin")
PAGE_MAX = 1700
TOTAL_MAX = 36000


def check() -> Iterator[str]:
    total = 0
    for part in PARTS:
        pages = sorted(Path("doc", part).glob("*.md"))
        if not pages:
            yield f"doc/{part}: has no pages"
        for page in pages:
            words = len(page.read_text(encoding="utf-8").split())
            total += words
            if words > PAGE_MAX:
                yield f"{page}: has {words} words, and the limit is {PAGE_MAX}: move rare cases to doc/reference"
    if total > TOTAL_MAX:
        yield f"doc/{{{','.join(PARTS)}}}: have {total} words together, and the limit is {TOTAL_MAX}"


if __name__ == "__main__":
    violations = list(check())
    print(*violations, sep="\n", end="\n" if violations else "")
    sys.exit(bool(violations))
