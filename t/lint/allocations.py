# SPDX-License-Identifier: MPL-2.0
"""Prints each direct allocation whose failure only ends the program.

Usage: allocations.py FILE...
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

ASSIGNMENT = re.compile(r"(?<![\w.>])(\w(?:[\w.]|->|\[[^]]*\])*) =\s+(?:malloc|calloc|realloc|strn?dup) \(")
ABORTING_PRINT = re.compile(r"\basprintf \([^;{]*\) <\s+0\)\s+abort \(")


def findings(text: str) -> Iterator[re.Match[str]]:
    yield from ABORTING_PRINT.finditer(text)
    for match in ASSIGNMENT.finditer(text):
        name = r"\*?" + re.escape(match[1])
        rest_of_function = text[match.end():text.find("\n}", match.end())]
        if re.search(rf"assert \(([^;]*&&\s+)?{name}(\);| &&)|if \(!{name}\)\s+abort \(", rest_of_function):
            yield match


for file in sys.argv[1:]:
    source = Path(file).read_text()
    for finding in findings(source):
        line = source.count("\n", 0, finding.start()) + 1
        print(f"{file}:{line}: use common/memory.h")
