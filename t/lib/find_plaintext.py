# SPDX-License-Identifier: MPL-2.0
"""find_plaintext.py SAMPLES PATH...: searches for traces of the files in the directory SAMPLES.

Prints "NAME content", "NAME sha256" or "NAME md5" if the first line or a digest of a sample occurs in the
name or the content of a file at or below a PATH. Digests are recognized in binary, hex and base64.
"""
import base64
import hashlib
import stat
import sys
from pathlib import Path


def traces(sample: Path) -> dict[bytes, str]:
    data = sample.read_bytes()
    found = {data.partition(b"\n")[0]: f"{sample.name} content"}
    for algorithm in ("sha256", "md5"):
        digest = hashlib.new(algorithm, data).digest()
        for form in (digest, digest.hex().encode(), base64.b64encode(digest)):
            found[form] = f"{sample.name} {algorithm}"
    return found


def search(top: Path, wanted: dict[bytes, str]) -> set[str]:
    """A search in which a node has renamed a file is incomplete, and starts again."""
    found: set[str] = set()
    for path in [top] if top.is_file() else top.rglob("*"):
        try:
            content = path.read_bytes() if stat.S_ISREG(path.lstat().st_mode) else b""
        except FileNotFoundError:
            return search(top, wanted)
        data = bytes(path) + content.replace(bytes(4096), b"")  # preallocated space is skipped
        found.update(label for form, label in wanted.items() if form in data)
    return found


def main() -> None:
    wanted = {form: label for sample in Path(sys.argv[1]).iterdir() for form, label in traces(sample).items()}
    for label in sorted({label for top in sys.argv[2:] for label in search(Path(top), wanted)}):
        print(label)


if __name__ == "__main__":
    main()
