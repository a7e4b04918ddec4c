# SPDX-License-Identifier: MPL-2.0
"""Checks the order of folders that t/lint/layers states, and prints each violation.

Usage: layers.py [DIRECTORY...], from the top of the source tree.

A file may include headers and call functions of its own layer and of lower layers. Calls are
checked as well as includes, because one header can declare the functions of several folders.
"""

import re
import sys
from collections.abc import Iterator
from fnmatch import fnmatchcase
from pathlib import Path

MAX_SOURCES = 24
INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)
COMMENT_OR_LITERAL = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'""", re.DOTALL)
ATTRIBUTE = re.compile(r"__attribute__ \(\((?:[^()]|\([^()]*\))*\)\)\s*")
DEFINITION = re.compile(r"^(static\s)?(?:\w[\w\s*]*?[\s*])?(\w+) \([^;{}]*\)\n\{", re.MULTILINE)
CALL = re.compile(r"(?<![.>\w])(\w+) \(")


def read_layers(text: str) -> dict[str, list[list[str]]]:
    """Returns the layers of each directory, lowest first. A layer is a list of patterns."""
    result: dict[str, list[list[str]]] = {}
    layers: list[list[str]] = []
    for line in text.splitlines():
        words = line.partition("#")[0].split()
        if words and line[0].isspace():
            layers.append(words)
        elif words:
            layers = result.setdefault(words[0], [])
    return result


def layer_of(name: str, layers: list[list[str]]) -> int | None:
    """Returns the lowest layer that matches NAME, a path relative to the directory."""
    folder, slash, _ = name.partition("/")
    for number, patterns in enumerate(layers):
        if folder + "/" in patterns if slash else any(fnmatchcase(name, p) for p in patterns):
            return number
    return None


def calls_and_definitions(text: str) -> tuple[set[str], set[str]]:
    """Returns the external functions that the code calls, and those that it defines."""
    code = ATTRIBUTE.sub("", COMMENT_OR_LITERAL.sub("", text))
    definitions = DEFINITION.findall(code)
    indented = "\n".join(line for line in code.splitlines() if line[:1].isspace())
    called = set(CALL.findall(indented)) - {name for _, name in definitions}
    return called, {name for static, name in definitions if not static}


def check_directory(directory: Path, layers: list[list[str]]) -> Iterator[str]:
    """Yields every dependency inside DIRECTORY that points to a higher layer."""
    texts: dict[str, str] = {}
    rank: dict[str, int] = {}
    for path in sorted(directory.rglob("*.[ch]")):
        if ".pb-c." in path.name:
            continue
        layer = layer_of(str(path.relative_to(directory)), layers)
        if layer is None:
            yield f"{path}: is in no layer of {directory}"
        else:
            rank[str(path)] = layer
            texts[str(path)] = path.read_text()
    for patterns in layers:
        if len(patterns) > 1 and any(pattern.endswith("/") for pattern in patterns):
            yield f"{directory}: a folder must be a layer of its own: {' '.join(patterns)}"
    symbols = {name: calls_and_definitions(text) for name, text in texts.items()}
    owner = {function: name for name in texts for function in symbols[name][1]}
    for name, text in texts.items():
        for header in INCLUDE.findall(text):
            if rank.get(header, 0) > rank[name]:
                yield f"{name}: includes {header}"
        for function in sorted(symbols[name][0] & owner.keys()):
            if rank[owner[function]] > rank[name]:
                yield f"{name}: calls {function} in {owner[function]}"


def check_sizes(directory: Path) -> Iterator[str]:
    """Yields every folder in DIRECTORY that has too many source files."""
    for folder in sorted({path.parent for path in directory.rglob("*.c")}):
        count = sum(".pb-c." not in path.name for path in folder.glob("*.c"))
        if count > MAX_SOURCES:
            yield f"{folder}: has {count} .c files; split it by feature"


def main() -> int:
    stated = read_layers(Path("t/lint/layers").read_text())
    faults: list[str] = []
    for name in sys.argv[1:] or stated:
        faults += check_directory(Path(name), stated[name])
    for name in sys.argv[1:] or ["common", "msgs", "broker", "worker", "client", "t"]:
        faults += check_sizes(Path(name))
    for fault in faults:
        print(fault)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
