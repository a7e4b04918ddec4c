# SPDX-License-Identifier: MPL-2.0
"""Checks that NEW has everything that OLD has: status_compare.py OLD NEW [VOLATILE]

The files hold JSON or Prometheus metrics. A key that matches the pattern VOLATILE only has to exist.
"""
import json
from pathlib import Path
import re
import sys


def flatten(value, path=""):
    if isinstance(value, (dict, list)) and path not in (".notes", ".conditions"):
        yield path, type(value)
        for key, item in value.items() if isinstance(value, dict) else enumerate(value):
            yield from flatten(item, f"{path}.{key}")
    else:
        yield path, value


def load(name):
    text = Path(name).read_text()
    if text[0] in "[{":
        return dict(flatten(json.loads(text)))
    pairs = [line.rsplit(" ", 1) for line in text.splitlines() if not re.match("# HELP|dfs_(http_|build_info|condition)", line)]
    assert len(dict(pairs)) == len(pairs), f"{name} repeats a series or a family"
    return dict(pairs)


def main(old_file, new_file, volatile="(?!)"):
    new = load(new_file)
    faults = [f"{key} was {value!r} and is {new.get(key, 'missing')!r}" for key, value in load(old_file).items()
              if key not in new or (repr(new[key]) != repr(value) and not re.search(volatile, key))]
    sys.exit("\n".join(faults) or 0)


main(*sys.argv[1:])
