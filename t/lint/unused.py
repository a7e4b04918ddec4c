# SPDX-License-Identifier: MPL-2.0
"""Prints each global symbol of the product that nothing uses.

Usage: unused.py BUILD, from the top of the source tree.

The object files show what the product defines and uses. Code that this build has not compiled,
such as the tests, counts as a user of every name in its source.
"""

import re
import subprocess
import sys
from pathlib import Path

PRODUCT = ["common", "msgs", "broker", "worker", "client"]
# These are used from outside: the interface of libdfs, and the names of the toolchain.
EXTERNAL = re.compile(r"main$|dfs_|argp_|_")


def find_objects(build: Path) -> dict[str, Path]:
    """Maps objects to their sources. Automake may put "TARGET-" before the name of an object."""
    objects = {}
    for top in PRODUCT:
        for path in (build / top).rglob("*.o"):
            folder = path.parent.parent if path.parent.name == ".libs" else path.parent
            source = folder.relative_to(build) / (path.stem.rpartition("-")[2] + ".c")
            if source.exists() and source.stat().st_mtime <= path.stat().st_mtime:
                objects[str(path)] = source
    return objects


def used_in_own_file(name: str, path: str, source: Path) -> bool:
    """An inlined call leaves no relocation, and a name that a macro builds is not in the source."""
    word = re.compile(rf"\b{name}\b")
    return len(word.findall(source.read_text())) > 1 or bool(word.search(
        subprocess.check_output(["readelf", "-rW", path], text=True)))


def main() -> int:
    objects = find_objects(Path(sys.argv[1]))
    if not objects:
        sys.exit(f"{sys.argv[1]} has no current object files")
    defined: dict[str, str] = {}
    used: set[str] = set()
    for line in subprocess.check_output(["nm", "-gAP", *objects], text=True).splitlines():
        path, _, symbol = line.rpartition(": ")
        name, kind = symbol.split()[:2]
        if kind in "Uvw":
            used.add(name)
        elif name.isidentifier() and not EXTERNAL.match(name):
            defined[name] = path
    sources = {path for top in [*PRODUCT, "t", "doc"] for path in Path(top).rglob("*.c")}
    for source in sources.union(Path("t").rglob("*.h")) - set(objects.values()):
        used.update(re.findall(r"\w+", source.read_text()))
    unused = sorted((objects[path], name) for name, path in defined.items()
                    if name not in used and not used_in_own_file(name, path, objects[path]))
    for source, name in unused:
        print(f"{source}: nothing uses {name}")
    return 1 if unused else 0


if __name__ == "__main__":
    sys.exit(main())
