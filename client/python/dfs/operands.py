# SPDX-License-Identifier: MPL-2.0
"""Turns the operands of fsspec's copy, put and get into trees for libdfs.

The rules for patterns, lists and slashes differ between the versions of fsspec. Its own method
therefore pairs the names, on a stand-in that only records them.
"""

from contextlib import ExitStack
from posixpath import basename, dirname
from types import SimpleNamespace
from typing import Any

from fsspec.spec import AbstractFileSystem


def select_trees(
    fs: Any, method: str, source: Any, target: Any, destination: str, top: str, **options: Any
) -> dict[tuple[str, str], set[str]]:
    """Return the source and target of each tree, with the source paths that are selected in it.

    A tree includes the directories above its files, so that these keep their protection. It ends
    below the absolute `destination`, or else at `top`, if the source names that one directory.
    """
    trees: dict[tuple[str, str], set[str]] = {}

    def record(old: Any, new: Any, **_: Any) -> None:
        old, new = fs._absolute(old, method == "put"), fs._absolute(new, method == "get")
        names = [old]
        while destination and new != destination and old not in (top, "/") and basename(old) == basename(new):
            if dirname(new) == destination and not top and (dirname(old), destination) not in trees:
                break
            old, new = dirname(old), dirname(new)
            names.append(old)
        trees.setdefault((old, new), set()).update(names)

    queries = {name: getattr(fs, name) for name in ("expand_path", "isdir", "_strip_protocol")}
    recorder = SimpleNamespace(cp_file=record, put_file=record, get_file=record, **queries)
    getattr(AbstractFileSystem, method)(recorder, source, target, **options)
    return trees


def report_file(callback: Any, source: str, target: str, size: int) -> None:
    """Report a complete file to a callback of fsspec, and its size to the branch for that file."""
    options: dict[str, Any] = {}
    with ExitStack() as stack:
        if hasattr(type(callback), "branched"):  # An instance claims to have every attribute.
            options["callback"] = stack.enter_context(callback.branched(source, target))
        else:
            callback.branch(source, target, options)
        if "callback" in options:
            options["callback"].set_size(size)
            options["callback"].relative_update(size)
    callback.relative_update(1)
