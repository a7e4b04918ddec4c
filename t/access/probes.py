# SPDX-License-Identifier: MPL-2.0
"""Compares the model with the real tree, with `share --who`, and with what each subject can do."""
import json
import os
import stat
import time
from typing import Callable, Iterator, Union

from interfaces import S3, Caller, Denied, R, Refused, W, Web, X, command
from world import CACHED, UNCACHED, Mismatch, Record, World

Client = Union[Web, S3, Caller]
Attempt = tuple[str, str, Client, set[str]]  # a path, a subject, its client and its access
PATIENCE = 60  # seconds for a cache to follow a change


def content(entry: Record) -> bytes:
    return b"".join(b"%d\n" % number for number in entry["content"])


def expect(world: World, kind: str, subject: str, verb: str, path: str, allowed: bool, action: Callable[[], object]) -> object:
    """Runs ACTION, which must succeed if it is ALLOWED, and must be denied otherwise."""
    result = None
    try:
        result = action()
        if not allowed:
            raise Mismatch(f"{subject} can {verb} {path} through {kind}")
    except Refused as error:
        if allowed or not isinstance(error, Denied):
            raise Mismatch(f"{subject} should {'' if allowed else 'not '}{verb} {path} through {kind}, but gets {error!r}") from None
    world.tally[f"{kind} {verb} {'ok' if allowed else 'denied'}"] += 1
    return result


def check_tree(world: World) -> None:
    real = {(path, "dir" if world.is_dir(path) else "file", f"{stat.S_IMODE(inode.stat.st_mode):o}", world.is_file(path) * inode.stat.st_size)
            for path, inode in world.inodes.items() if path != "/" and not stat.S_ISLNK(inode.stat.st_mode)}
    model = {(path, entry["type"], entry["mode"], len(content(entry))) for path, entry in world.model.items()}
    if real != model:
        raise Mismatch(f"the tree has {real - model} instead of {model - real}")


def check_who(world: World, path: str) -> None:
    entry, rows = world.model[path], world.who(path)
    model = entry.get("who", entry["may"])
    for subject in {*model, *rows}:
        user = subject.removeprefix("s3-")
        expected = set(model.get(user, ""))
        difference = rows[subject]["letters"] ^ expected
        if user != subject and world.is_recent(user, path):
            difference -= expected & set("cd")
        if subject == "public" and world.is_dir(path):  # the row also stands for single keys below it
            difference &= expected
        if difference and not subject.startswith("mount:"):
            raise Mismatch(f"the model gives {subject} {expected} on {path}, but --who shows {rows[subject]}")


def check_command(world: World, path: str) -> None:
    printed = json.loads(command("admin", "share", "--who", "--json", path))
    if printed["access"] != json.loads(world.web["admin"].call("GET", "who", path=path))["access"]:
        raise Mismatch(f"share --who {path} differs from the web")


def clients(world: World, path: str) -> Iterator[tuple[str, Client]]:
    yield from world.callers(UNCACHED).items()
    yield from ((user, web) for user, web in world.web.items() if user != "admin")
    if path.count("/") > 1 or world.is_dir(path):
        yield from ((subject, s3) for subject, s3 in world.s3.items() if subject != "admin")


def letters(world: World, subject: str, client: Client, path: str) -> set[str]:
    """Returns the access of the model, narrowed by the kernel, or by the key through which a user acts."""
    may = set(world.may(subject, path))
    if isinstance(client, Caller):
        modes = {letter for letter, needed in (("r", R), ("a", W | X), ("c", W)) if world.kernel_allows(client, path, needed)}
        return may & (modes | set("d" * world.kernel_allows_name(client, path)))
    return may.intersection(world.who(path)[f"s3-{subject}"]["letters"]) if client.kind == "s3" and subject in world.web else may


def check_reading(world: World, subject: str, client: Client, path: str) -> None:
    allowed = "r" in letters(world, subject, client, path)
    if world.is_file(path):
        data = expect(world, client.kind, subject, "read", path, allowed, lambda: client.read(path))
        if allowed and data != content(world.model[path]):
            raise Mismatch(f"{subject} reads {data!r} from {path} through {client.kind}")
        return
    files = {os.path.basename(file) for file in world.model if os.path.dirname(file) == path and world.is_file(file)}

    def list_files() -> None:
        """A subject who only passes through may get a listing, but it has no files."""
        seen = client.names(path) & files
        if seen != files if allowed else not seen:
            raise Denied(f"the listing has only {seen}")

    expect(world, client.kind, subject, "list", path, allowed, list_files)


def check_access(world: World, subject: str, client: Client, path: str) -> None:
    """Reads PATH, and attempts the forbidden changes. Neither affects the rest of the sequence."""
    may = letters(world, subject, client, path)
    public = set(world.may("public", path) if client.kind == "s3" else "")  # it may also serve a signed request
    if "r" not in public - may:
        check_reading(world, subject, client, path)
    may |= public
    if world.is_dir(path):
        if "a" not in may:
            expect(world, client.kind, subject, "add", path, False, lambda: client.put(path + "/new", b"x"))
        return
    if "c" not in may:
        expect(world, client.kind, subject, "change", path, False, lambda: client.put(path, b"x"))
    if "d" not in may:
        expect(world, client.kind, subject, "delete", path, False, lambda: client.remove(path))


def check_warm(world: World, subject: str, path: str) -> None:
    """Another user fills the caches before each attempt. That is root only if nobody else may read."""
    callers = world.callers(CACHED)
    caller = callers.pop(subject)
    other = [name for name in callers if "r" in letters(world, name, callers[name], path)][-1]
    check_reading(world, other, callers[other], path)
    if world.is_file(path):
        visible = "r" in world.may(subject, path) and world.kernel_allows(caller, path, 0)
        callers[other].stat(path)
        expect(world, CACHED, subject, "stat", path, visible, lambda: caller.stat(path))
        callers[other].stat(path)
        expect(world, CACHED, subject, "change", path, "c" in letters(world, subject, caller, path), lambda: caller.open_for_writing(path))
        check_reading(world, other, callers[other], path)
    check_reading(world, subject, caller, path)


def await_cached_mount(world: World, subject: str, path: str) -> None:
    """The steps do not pass through this mount, so it sees their results only when its caches expire."""
    deadline = time.monotonic() + PATIENCE
    while True:
        try:
            return check_warm(world, subject, path)
        except (Mismatch, Refused):
            if time.monotonic() > deadline:
                raise
        time.sleep(0.2)


def check_links(world: World) -> None:
    for name, link in world.links.items():
        files = [content(entry) for entry in world.model.values() if name in entry["may"]]
        try:
            served = [world.web_port.send("GET", "/" + link["url"], {})]
        except Refused:
            served = []
        if served != files[:1]:
            raise Mismatch(f"{name} serves {served} instead of {files}")
        world.tally[f"link read {'ok' if served else 'denied'}"] += 1


def revoke_links(world: World) -> None:
    for path, entry in world.model.items():
        for name in world.links.keys() & entry["may"].keys():
            world.web["admin"].call("DELETE", "public", path=path, link=world.links[name]["key"])
            for other in world.model.values():
                other["may"].pop(name, None)
    check_links(world)


def make_allowed_changes(world: World) -> None:
    """Each writer overwrites each file, and adds one to each directory. Then one subject deletes each old file."""
    recent: list[Attempt] = []  # another subject's change ends the one-day rule of a key, so these come first
    others: list[Attempt] = []
    for path in world.model:
        for subject, client in clients(world, path):
            key = f"s3-{subject}" if subject in world.web else subject
            attempts = recent if isinstance(client, S3) and world.is_recent(key, path) else others
            attempts.append((path, subject, client, letters(world, subject, client, path)))
    for number, (path, subject, client, may) in enumerate(recent + others):
        verb, file = ("add", f"{path}/new{number}") if world.is_dir(path) else ("change", path)
        if verb[0] in may:
            expect(world, client.kind, subject, verb, path, True, lambda: client.put(file, b"%d" % number))
            if world.web["admin"].read(file) != b"%d" % number:
                raise Mismatch(f"{file} lacks what {subject} wrote through {client.kind}")
    for file in filter(world.is_file, world.model):
        removers = [(subject, client) for path, subject, client, may in reversed(others) if path == file and "d" in may]
        subject, client = min(removers, key=lambda remover: world.tally[f"{remover[1].kind} delete ok"])
        expect(world, client.kind, subject, "delete", file, True, lambda: client.remove(file))
        if os.path.exists(UNCACHED + file):
            raise Mismatch(f"{file} exists after {subject} has deleted it through {client.kind}")


class Prober:
    def __init__(self, world: World) -> None:
        self.world = world
        self.checked: dict[tuple[str, str, str], object] = {}

    def check(self) -> None:
        """Compares the whole tree and all reports, and probes each access that is new or has changed."""
        world, before, self.checked = self.world, self.checked, {}
        check_tree(world)
        check_links(world)
        for path, entry in world.model.items():
            check_who(world, path)
            for subject, client in clients(world, path):
                key = subject, client.kind, path
                self.checked[key] = letters(world, subject, client, path), entry["content"]
                if self.checked[key] != before.get(key):
                    check_access(world, subject, client, path)
        for key, state in self.checked.items():
            if key[0].startswith("mount:") and state != before.get(key):
                await_cached_mount(world, key[0], key[2])

    def finish(self) -> None:
        """Probes everything, and then makes the allowed changes, after which the model no longer applies."""
        world, self.checked = self.world, {}
        self.check()
        for path in world.model:
            check_command(world, path)
        revoke_links(world)
        make_allowed_changes(world)
