# SPDX-License-Identifier: MPL-2.0
"""The work during a power cut: a seeded program on a mount, the trees that it passes through, and a second client that watches."""
import dataclasses
import fcntl
import multiprocessing
import os
import random
import threading
import time
from functools import partial
from pathlib import Path
from typing import Callable, Optional

import dfs
from cluster import PATIENCE, eventually, require

# Maps a relative path to its mode and its content, which is None for a directory.
Tree = dict[str, tuple[int, Optional[bytes]]]

INLINE, CARRIED, LARGE = 900, 20000, 150000
ACTIONS = {"create": 10, "mkdir": 2, "append": 3, "overwrite": 2, "rewrite": 2, "locked": 1, "rename": 3, "remove": 2, "chmod": 2, "fsync": 3}
WRITE_MODES = {"create": "xb", "append": "ab", "overwrite": "r+b", "rewrite": "wb", "locked": "ab"}
BURST = 40  # steps after the warm-up
processes = multiprocessing.get_context("fork")


def write(path: Path, action: str, data: bytes) -> None:
    with open(path, WRITE_MODES[action]) as file:
        if action == "locked":
            fcntl.flock(file, fcntl.LOCK_EX)
        file.write(data)


def fsync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def read(client: dfs.Client, path: str) -> Optional[bytes]:
    try:
        with client.open(path, "rb") as file:
            return bytes(file.read())
    except (FileNotFoundError, IsADirectoryError):
        return None


def read_tree(client: dfs.Client, top: str) -> Tree:
    return {entry.path[len(top) + 1:]: (entry.mode & 0o777, read(client, entry.path) if entry.type == "file" else None)
            for entry in client.scandir(top, recursive=True)}


@dataclasses.dataclass
class Step:
    action: str
    name: str
    size: int  # of the written data
    call: Callable[[], object]
    tree: int  # the index of the tree after it


class Writer:
    """Runs in its own process, because a child of the test would inherit its open files, and commit them by closing them."""

    def __init__(self, mount: Path, top: str, rng: random.Random) -> None:
        self.top, self.local = top, mount / top[1:]
        self.trees: list[Tree] = [{}]
        self.warm_up = rng.randrange(3, 20)
        self.steps = [self.draw(rng, number) for number in range(self.warm_up + BURST)]
        self.progress, self.limit = processes.RawValue("i", 0), processes.RawValue("i", self.warm_up)
        self.process = processes.Process(target=self.run)
        self.process.start()

    def draw(self, rng: random.Random, number: int) -> Step:
        tree, data = dict(self.trees[-1]), b""
        files = [name for name in tree if tree[name][1] is not None]
        action = rng.choices(list(ACTIONS), list(ACTIONS.values()))[0] if files else "create"
        new = os.path.join(rng.choice(["", *(name for name in tree if name not in files)]), str(number))
        name = new if action in ("create", "mkdir") else rng.choice(files)
        path, (mode, old) = self.local / name, tree.get(name, (0o644, b""))
        assert old is not None
        call: Callable[[], object]
        if action in WRITE_MODES:
            data = rng.randbytes(rng.choices([INLINE, CARRIED, LARGE], [3, 10, 1])[0])
            if action == "create":
                self.trees.append({**tree, name: (mode, b"")})
            tree[name] = mode, {"rewrite": data, "overwrite": data + old[len(data):]}.get(action, old + data)
            call = partial(write, path, action, data)
        elif action == "mkdir":
            tree[name], call = (0o755, None), path.mkdir
        elif action == "rename":
            target = rng.choice([new, *(other for other in files[-1:] if other != name)])
            tree[target], call = tree.pop(name), partial(path.rename, self.local / target)
        elif action == "remove":
            del tree[name]
            call = path.unlink
        elif action == "chmod":
            tree[name], call = (mode ^ 0o040, old), partial(path.chmod, mode ^ 0o040)
        else:
            call = partial(fsync, rng.choice([path, path.parent]))
        self.trees.append(tree)
        return Step(action, name, len(data), call, len(self.trees) - 1)

    def run(self) -> None:
        """Exits with the number of its first error."""
        os.umask(0o022)
        for number, step in enumerate(self.steps):
            while number == self.limit.value:
                time.sleep(0.01)
            if number > self.limit.value:
                return
            try:
                step.call()
            except OSError as error:
                os._exit(error.errno)
            self.progress.value += 1

    def done(self) -> list[Step]:
        return self.steps[:self.progress.value]

    def finish_warm_up(self) -> None:
        eventually(lambda: len(self.done()) == self.warm_up or self.process.exitcode)
        require(len(self.done()) == self.warm_up, f"{self.top}: step {len(self.done())} fails without a fault: error {self.process.exitcode}")

    def resume(self) -> None:
        self.limit.value = len(self.steps)

    def stop(self) -> None:
        """Lets only the step in flight continue."""
        self.limit.value = -1

    def wait(self) -> int:
        """Returns the error of the step that was in flight, or 0."""
        self.process.join(PATIENCE)
        require(self.process.exitcode is not None, f"{self.top}: step {len(self.done())} hangs")
        return self.process.exitcode or 0

    def position(self, tree: Tree) -> int:
        """Returns the last index of TREE among the trees that the program may have reached."""
        last = self.steps[:len(self.done()) + 1][-1].tree
        distance = [len(tree.items() ^ other.items()) for other in self.trees[:last + 1]]
        best = min(reversed(range(last + 1)), key=distance.__getitem__)
        wrong = [(name, oct(mode), data and len(data)) for name, (mode, data) in tree.items() ^ self.trees[best].items()]
        require(not wrong, f"{self.top} is no prefix of the operations: it differs from tree {best} of {last} in {wrong}")
        return best


class Observer(threading.Thread):
    """Reads or lists the name of the writer's latest step. `seen` is the first tree that explains all replies."""

    def __init__(self, client: dfs.Client, writer: Writer, method: str) -> None:
        super().__init__(daemon=True)
        self.client, self.writer, self.method = client, writer, method
        self.seen, self.failure, self.stopping = 0, "", threading.Event()
        self.start()

    def matching_trees(self, name: str) -> list[bool]:
        path, trees = f"{self.writer.top}/{name}", self.writer.trees
        if self.method == "list":
            exists = os.path.basename(path) in self.client.listdir(os.path.dirname(path))
            return [(name in tree) == exists for tree in trees]
        data = read(self.client, path)
        return [tree.get(name, (0, None))[1] == data for tree in trees]

    def observe(self, step: Step) -> None:
        matches = self.matching_trees(step.name)
        require(any(matches[step.tree:]), f"the reply is older than the {step.action}")
        first = matches.index(True, step.tree)
        while first and matches[first - 1]:
            first -= 1
        self.seen = max(self.seen, first)

    def run(self) -> None:
        last = None
        while self.method != "none" and not self.stopping.wait(0.01):
            step = self.writer.done()[-1]
            try:
                if step is not last:
                    self.observe(last := step)
            except Exception as error:
                self.failure = f"another client cannot {self.method} {step.name}: {error}"
