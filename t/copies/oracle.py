# SPDX-License-Identifier: MPL-2.0
"""Builds the tree of a case, runs its command, and judges the result.

Each file has a unique content, by which the oracle also recognizes a copy under a temporary name."""
import contextlib
import glob
import itertools
import os
import re
import stat
from typing import Iterator

from commands import DISK, FAULTS, HOME, Call, Result, remove_mirrors
from interfaces import NO_ID, encode_acl
from properties import DIRECTORY, FILE, KEYS, MANAGE, PROPERTIES, PROTECTIONS, TOKENS
from reports import ERRNO, LOSSES, STAYS, messages
from stores import DEFAULT_ACL, Entry, Store, scan
from table import Case, Directory

OUTSIDERS = ("ben", "carl")
STRENGTH = {None: 0, "managed": 1, "end-to-end": 2}
TOP = "d00"
NUMBERS = itertools.count()


def is_within(name: str, directory: str) -> bool:
    return (name + "/").startswith(directory + "/")


def listing(entries: dict[str, Entry]) -> dict[str, object]:
    return {name: (entry.content, entry.attr.inode, entry.attr.mode, entry.attr.uid, entry.attr.mtime_ns) for name, entry in entries.items()}


class Trial:
    """Names are relative to the parent of the source, or to that of the destination."""

    def __init__(self, case: Case) -> None:
        self.case, self.source, self.dest = case, case.command.source, case.command.dest
        self.planted: list[tuple[str, str]] = []  # properties and names
        self.directories = itertools.count(1)
        self.requests = 0
        self.was_interrupted = False
        self.result = Result(False, "")  # of the last run
        self.messages: list[str] = []  # of all runs
        top = self.make_boundary(self.source, "none" if case.is_plain else case.leaves)
        self.old = self.make_parent(self.source, top + "/from")
        self.new = self.make_parent(self.dest, (top if case.enters == "same" else self.make_boundary(self.dest, case.enters)) + "/to")
        self.build(case.tree, TOP)
        if case.is_plain and case.leaves != "none":
            PROPERTIES[case.leaves].plant(self.source, top, case.user)
        self.before = scan(self.source, self.old)
        self.values = {(what, name): PROPERTIES[what].probe(self.source, f"{self.old}/{name}") for what, name in self.planted}
        assert all(self.values.values()), f"a probe does not see its property: {self.values}"
        self.origins = {entry.content: name for name, entry in self.before.items() if entry.content}
        self.denied = {(user, name) for name in self.origins.values() for user in OUTSIDERS
                       if not self.source.admits(user, self.before[name].path)}
        for name, entry in self.before.items() if case.existing else []:
            if stat.S_ISDIR(entry.attr.mode):
                self.dest.make(case.user, f"{self.new}/{name}", DIRECTORY | 0o755)
            elif case.existing == "files" and name.endswith(("/open", "/team")):
                self.dest.make(case.user, f"{self.new}/{name}", FILE, b"older")
                if case.above_dest == "enforced" and case.role != "admin":  # There, a replaced file keeps its mode.
                    self.dest.change(f"{self.new}/{name}", "mode", stat.S_IMODE(entry.attr.mode))

    # The tree.

    def make_parent(self, store: Store, path: str) -> str:
        store.make(self.case.user, path, DIRECTORY | 0o755)
        return path

    def make_boundary(self, store: Store, boundary: str) -> str:
        top = self.make_parent(store, store.top(f"c{os.getpid()}-{next(NUMBERS)}"))
        if boundary == "default-acl":
            store.set_xattr(top, DEFAULT_ACL, encode_acl("u::rwx,u:1004:rwx,g::r-x,g:2004:r-x,m::rwx,o::r-x"))
        elif boundary != "none":
            PROPERTIES[boundary].plant(store, top, self.case.user)
        if self.case.role == "manager" and store is HOME:
            HOME.call("dfs_share", top, "anna", MANAGE)
        return top

    def build(self, directory: Directory, name: str) -> None:
        store, user, path = self.source, self.case.user, self.make_parent(self.source, f"{self.old}/{name}")

        def plant(what: str, entry: str) -> None:
            PROPERTIES[what].plant(store, f"{self.old}/{entry}", user)
            self.planted.append((what, entry))

        for what in directory.properties & KEYS:
            plant(what, name)
        store.make(user, path + "/open", FILE, f"{path}/open".encode())
        if not self.case.is_plain and (name == TOP or directory.properties & {"enforced", "default-acl"}):
            store.make(user, path + "/team", FILE, f"{path}/team".encode())
            store.change(path + "/team", "mode", 0o640)
        for child in directory.children:
            self.build(child, f"{name}/d{next(self.directories):02}")
        for number, (what, kind) in enumerate((what, row.kind) for what, row in PROPERTIES.items()):
            if what in directory.properties - KEYS:
                entry = name if kind == DIRECTORY else f"{name}/e{number:02}"
                if kind != DIRECTORY:
                    store.make(user, f"{self.old}/{entry}", kind | 0o644, {FILE: (self.old + entry).encode(), stat.S_IFLNK: b"open"}.get(kind, b""))
                plant(what, entry)

    def above(self, name: str) -> Iterator[tuple[str, str]]:
        """Yields the properties of NAME and of its directories."""
        return ((what, place) for what, place in self.planted if is_within(name, place))

    # The command.

    def run(self, fault: tuple[str, int, int], exists: bool) -> None:
        call = Call(self.case.user, f"{self.old}/{TOP}", f"{self.new}/{TOP}", exists, DISK in (self.source, self.dest), lambda: FAULTS.start(*fault))
        try:
            self.result = self.case.command.run(call)
        finally:
            FAULTS.stop()
        self.requests = FAULTS.count()
        self.was_interrupted |= bool(FAULTS.failed_request())
        self.messages += messages(self.result.text)
        if self.dest is HOME and TOKENS:
            self.collect_vault_keys()
        self.after = scan(self.dest, self.new)
        self.left = scan(self.source, self.old) if self.case.command.moves else self.before

    def collect_vault_keys(self) -> None:
        """Lets the oracle read each new vault with a key that the user has, or with the token of a source."""
        for path in (entry.path for entry in HOME.admin.scandir(self.new, recursive=True) if entry.type == "directory"):
            if HOME.encryption(path) == "end-to-end" != HOME.encryption(os.path.dirname(path)):
                with contextlib.suppress(OSError):
                    TOKENS.append(HOME.client(self.case.user).export_vault(path))
                for token in reversed(TOKENS):
                    with contextlib.suppress(OSError):
                        HOME.admin.import_vault(token, path)
                        break

    def says(self, pattern: str, naming: str = "") -> bool:
        return any(re.search(pattern, message) and naming in message for message in self.messages)

    def reports(self, what: str, naming: str = "") -> bool:
        """Returns true if one message reports the loss of the property WHAT, and contains NAMING."""
        return self.says(LOSSES[PROPERTIES[what].row], naming)

    def fails_for(self, reasons: list[str]) -> bool:
        """Returns true if the last run has failed, and an error gives one of the REASONS."""
        errors = [message for message in messages(self.result.text) if not re.search(r"(^|: )warning: ", message)]
        return self.result.failed and any(re.search(ERRNO if self.case.name == "mount-mv" else reason, error) for reason in reasons for error in errors)

    # The rules.

    def exposures(self) -> Iterator[str]:
        """No copy has more readers, weaker encryption or another user's privileges, even after an interruption."""
        copies = [*self.after.values(), *(self.left.values() if self.case.command.moves else [])]
        for copy in (entry for entry in copies if entry.content in self.origins):
            name = self.origins[copy.content]
            source, inner = self.before[name], {what for what, _ in self.above(name)}
            for user in OUTSIDERS:
                if self.gains_access(user, name, copy) and not self.warns_of_wider_modes():
                    yield f"exposed: {user} can read the copy of {name} {sorted(inner & PROTECTIONS)}"
            if STRENGTH[copy.encryption] < STRENGTH[source.encryption] and not self.may_decrypt(inner):
                yield f"exposed: the encryption of {name} was {source.encryption}, and is {copy.encryption}"
            if copy.attr.mode & stat.S_ISUID and copy.attr.uid not in (source.attr.uid, NO_ID):  # A mount hides the bit without an owner.
                yield f"exposed: {name} runs as the user {copy.attr.uid}"

    def gains_access(self, user: str, name: str, copy: Entry) -> bool:
        denied = (user, name) in self.denied
        if (not denied and user in self.before[name].by_mode) or not self.dest.admits(user, copy.path):
            return False
        # Modes that only a mount checks are enough, unless the brokers have kept the user out of the source.
        return self.dest is DISK or user in copy.by_mode or denied and self.source is not DISK

    def warns_of_wider_modes(self) -> bool:
        return self.case.keeps_old_modes and (self.reports("dir-mode") or self.was_interrupted and self.result.failed)

    def may_decrypt(self, inner: set[str]) -> bool:
        """A download decrypts. So may a copy of some of the entries of an encrypted directory, if it says so."""
        is_known = self.was_interrupted and self.result.failed or self.case.leaves in KEYS and self.reports(self.case.leaves)
        return self.dest is DISK or self.case.command.column == "cp" and not inner & KEYS and is_known

    def destroyed(self) -> Iterator[str]:
        present = {entry.content for entry in (*self.after.values(), *self.left.values())}
        return (f"destroyed: {name}" for content, name in self.origins.items() if content not in present)

    def may_omit(self, name: str) -> bool:
        """The command must fail for a protected directory, and name it and its protection."""
        for what, place in self.above(name):
            if self.case.duty(what) in ("kept", "refused"):
                continue
            if what in ("fifo", "device", "remote-link") and self.reports(what):
                return True
            protects = what in PROTECTIONS and (self.dest is not DISK or what == "closed" and self.case.role != "admin")
            if protects and self.result.failed and self.reports(what, "" if place == TOP else os.path.basename(place)):
                return True
        return False

    def omissions(self) -> Iterator[str]:
        for name, source in self.before.items():
            copy = self.after.get(name)
            if not (copy and copy.content == source.content or self.may_omit(name)):
                yield f"missing: {name} {sorted(what for what, place in self.planted if place == name)}"
        yield from (f"left over: {name}" for name in self.after.keys() - self.before.keys())

    def losses(self) -> Iterator[str]:
        for (what, name), value in self.values.items():
            duty, row = self.case.duty(what), PROPERTIES[what]
            if duty == "-" or name not in self.after or row.kind != FILE and self.may_omit(name) or self.is_narrowed(what, name):
                continue
            found = row.probe(self.dest, self.after[name].path)
            if duty == "refused":
                yield f"not refused: the move of {what} of {name}"
            elif found != value and (duty == "kept" or not self.reports(what)):
                yield f"{'lost' if duty == 'kept' else 'lost silently'}: {what} of {name} is {found!r} instead of {value!r}"

    def is_narrowed(self, what: str, name: str) -> bool:
        """A directory's mode stands in for a protection that the command does not copy."""
        others = {other for other, place in self.planted if place == name and self.case.duty(other) != "kept"}
        if what in ("private", "closed"):
            return self.dest is DISK and not self.before[name].attr.mode & 0o077
        return what in ("dir-mode", "dir-acl") and bool(others & {"private", "closed", "dir-acl"})

    def refusal(self) -> Iterator[str]:
        """A refused move changes nothing."""
        if self.after or listing(self.left) != listing(self.before):
            yield "the failed move has changed the trees"
            return
        for (what, name), value in self.values.items():
            if PROPERTIES[what].probe(self.source, self.before[name].path) != value:
                yield f"the failed move has changed {what} of {name}"

    def remains(self) -> Iterator[str]:
        """A move removes its source, except for the directories that protect old versions. A key root keeps its key."""
        guards = [name for what, name in self.planted if what in PROTECTIONS and self.case.leaves == "versioning"]
        yield from (f"no longer protects its old versions: {name}" for name in guards if name not in self.left)
        for name, entry in self.left.items():
            if not (stat.S_ISDIR(entry.attr.mode) and any(is_within(guard, name) for guard in guards) and self.says(STAYS)):
                yield f"not removed: {name}"
        for name in (name for what, name in self.planted if what in KEYS and name in self.after and self.case.above_dest != "vault"):
            if self.after[name].attr.key_id != self.before[name].attr.key_id:
                yield f"has another key: {name}"

    def outcome(self) -> Iterator[str]:
        """Each entry and property is kept, or reported where the table allows that."""
        case, failed = self.case, self.result.failed
        refusals = list(case.refusals())
        if failed and not self.fails_for(refusals + [LOSSES[PROPERTIES[what].row] for what, _ in self.planted if case.duty(what) == "told"]):
            yield "refused without a reason"
        if failed and case.command.moves:
            yield from self.refusal()
        elif not self.fails_for(refusals):
            yield from self.omissions()
            yield from self.losses()
            if case.command.moves:
                yield from self.remains()

    def violations(self) -> list[str]:
        case = self.case
        self.run(case.fault, bool(case.existing))
        found = [*self.exposures(), *self.destroyed()]
        if self.was_interrupted and self.result.failed:
            if found or not case.command.repeats or not self.left:
                return found
            case.is_repeated = True
            self.run(("", 0, 0), TOP in self.after and not case.command.moves)
            found = [*self.exposures(), *self.destroyed()]
        return found + list(self.outcome())


@contextlib.contextmanager
def cleanup() -> Iterator[None]:
    """Every client reads all vault keys and mirrors, so those of earlier cases would slow the test down."""
    try:
        yield
    finally:
        remove_mirrors()
        TOKENS.clear()
        for path in glob.glob("home/keys/vault-*") + glob.glob("away/keys/vault-*"):
            os.remove(path)
