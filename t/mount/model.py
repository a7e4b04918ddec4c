# SPDX-License-Identifier: MPL-2.0
"""A model of the consistency rules in doc/reference/posix.md. It does no I/O.

The model knows the committed content of each file exactly. For each mount it keeps every state
of a file that a read may still return. An open or a lock leaves only the newest state of its file.
A lock also ends every state of any file that was superseded before its last holder released it.
Otherwise, a state expires cache= after another machine's commit has superseded it."""
import math


class Violation(AssertionError):
    pass


def require(condition, text):
    if not condition:
        raise Violation(text)


def changed(data, change):
    kind, offset, piece = change
    if kind == "truncate":
        return data[:offset].ljust(offset, b"\0")
    if kind == "append":
        return data + piece
    return data[:offset].ljust(offset, b"\0") + piece + data[offset + len(piece):]


class View:
    """One content as one mount sees it."""

    def __init__(self, data):
        self.states = [(data, math.inf)]  # each with the time at which it was superseded
        self.pending = []                 # changes that are not committed
        self.pending_since = None
        self.rewriting = False
        self.is_current = True            # no other machine has committed since the last open or lock

    def revalidate(self, before=math.inf):
        self.states = [state for state in self.states[:-1] if state[1] >= before] + self.states[-1:]
        self.is_current |= before == math.inf


class Content:
    """A file's bytes from its creation or replacement to its next replacement or removal."""

    def __init__(self, data, mounts):
        self.data = data
        self.views = {mount: View(data) for mount in mounts}
        self.current = True

    def is_clean(self):
        return not any(view.pending for view in self.views.values())

    def change(self, mount, change, now):
        view = self.views[mount]
        view.pending_since = view.pending_since if view.pending else now
        view.pending.append(change)
        view.rewriting |= change[:2] == ("truncate", 0)
        view.states = [(changed(data, change), end) for data, end in view.states]

    def commit(self, mount, now):
        view = self.views[mount]
        changes, view.pending, view.rewriting = view.pending, [], False
        self.apply(changes, now)

    def apply(self, changes, now):
        if not changes:
            return
        for change in changes:
            self.data = changed(self.data, change)
        for view in self.views.values():
            newest = self.data
            for change in view.pending:
                newest = changed(newest, change)
            if newest != view.states[-1][0]:
                view.states[-1:] = [(view.states[-1][0], now), (newest, math.inf)]
                view.is_current = False

    def forget(self, mount):
        self.views[mount] = View(self.data)

    def check_read(self, mount, offset, length, found, expired_before):
        """Between revalidations the pages and the size may each be of another state."""
        view = self.views[mount]
        view.revalidate(expired_before)
        allowed = [data[offset:offset + length] for data, _ in view.states]
        if found in allowed:
            return
        padded = [data.ljust(length, b"\0") for data in allowed]
        if len(allowed) == 1 or len(found) < min(map(len, allowed)) or len(found) > max(map(len, allowed)) or \
                not all(byte in bytes_ for byte, *bytes_ in zip(found, *padded)):
            raise Violation(f"stale or wrong read: {len(found)} bytes {found[:24]}, allowed: {[(len(a), a[:24]) for a in allowed]}")


class File:
    """An inode. Its locks survive a replacement of its content."""

    def __init__(self, content):
        self.content = content
        self.locks = {}  # True for a descriptor that holds the lock exclusively
        self.releases = {}  # the time of the last unlock, by its mount and by whether the lock was exclusive

    def last_release(self, mount, exclusive):
        """Returns when another mount has last released a lock that conflicts with this one."""
        return max((at for (other, theirs), at in self.releases.items() if other != mount and (exclusive or theirs)), default=0)

    def can_lock(self, descriptor, exclusive):
        return not any(exclusive or theirs for other, theirs in self.locks.items() if other is not descriptor)
