# SPDX-License-Identifier: MPL-2.0
"""find_plaintext.py SAMPLES PATH...: searches for traces of the files in the directory SAMPLES.

Prints "NAME content", "NAME sha256" or "NAME md5" if the first line or a digest of a sample occurs in the
name or the content of a file at or below a PATH. Digests are recognized in binary, hex and base64.
"""
import base64
import hashlib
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


def main() -> None:
    wanted = {form: label for sample in Path(sys.argv[1]).iterdir() for form, label in traces(sample).items()}
    found: set[str] = set()
    for top in map(Path, sys.argv[2:]):
        for path in [top] if top.is_file() else filter(Path.is_file, top.rglob("*")):
            data = bytes(path) + path.read_bytes().replace(bytes(4096), b"")  # preallocated space is skipped
            found.update(label for form, label in wanted.items() if form in data)
    for label in sorted(found):
        print(label)


if __name__ == "__main__":
    main()
