# SPDX-License-Identifier: MPL-2.0
"""The rows of the failure sweep for the usual ways to save the file `doc` on a mount.

The cluster is mounted at `wait` and at `replicated`, with these values of the option close=."""
import fcntl
import os
import shlex
import subprocess

from engine import LARGE, SMALL, Task, main
from faults import BrokerFaults

PYTHON = "LD_PRELOAD= /usr/bin/python3 -ISc"

# An editor moves the document aside. It keeps that backup until the new content is durable.
EDITOR = "mv doc doc~; dd if=$SOURCE of=doc bs=1M conv=fsync; rm doc~"
# If an outage has kept sync from opening the file, the next sync still reports the lost data.
COLLECT_ERROR = "exec 3<doc; sync doc || true; "
# Prints the type of the lock that conflicts with a read lock on the whole file.
LOCK_QUERY = f"""{PYTHON} 'import fcntl; print(fcntl.fcntl(open("doc"), fcntl.F_GETLK, bytes(32))[:2])'"""


class FaultsAndQuota(BrokerFaults):
    """Adds a real quota that is full for the whole run. Unlike an outage, it refuses data but allows a rename."""

    failures = BrokerFaults.failures | {"full-quota": None}
    full = was_full = False

    def set_quota(self, size):
        subprocess.run(["dfs-client", "quota", "-q", "/", size], check=True, stdout=subprocess.DEVNULL)

    def start(self, failure=None, first=0, last=0):
        self.full, self.was_full = failure == "full-quota", False
        if self.full:
            self.set_quota("1")
        super().start(*(() if self.full else (failure, first, last)))

    def stop(self):
        super().stop()
        if self.full:
            self.set_quota("none")
            self.full, self.was_full = False, True

    def failed_request(self):
        return "write" if self.was_full else super().failed_request()


class AppendFaults(FaultsAndQuota):
    """The injector turns a lost reply into a refusal, after which an append is rightly sent again. After a real
    timeout, libdfs keeps waiting for the same request."""

    failures = {name: fault for name, fault in FaultsAndQuota.failures.items() if name != "lost-reply"}


def prepare(place):
    place.store({"doc": b"old text\n"})
    place.store_local({"placed": LARGE, "carried": SMALL})


def backup_as_document(place):
    """An editor recovers the document from its backup."""
    facts = place.state()
    return facts | {(key[0], "doc"): value for key, value in facts.items() if key[1] == "doc~"}


def without_modes(place):
    """rsync reports a failed chmod, but still renames its file, which has the mode 0600."""
    return {key: value for key, value in place.state().items() if key[0] != "mode"}


def on_mount(close, script, source=""):
    return lambda place: place.shell(f"IFS=; SOURCE=$PWD/{source}; cd {shlex.quote(os.path.abspath(close))}$TOP; {script}")


def save(name, script, before_repeat="", injector=FaultsAndQuota, reopens=False, **options):
    """Returns a task for each mount, and for each path that the chunk of $SOURCE can take.

    If the script opens an existing file for writing, the mount checks the permission with a lock query."""
    return [Task(f"{name}-{close}-{source}".rstrip("-"), prepare, on_mount(close, script, source),
                 repeat=on_mount(close, before_repeat + script, source), injector=injector,
                 paths={source, early, "lock_queries" * reopens} - {""}, **options)
            for close, early in (("wait", ""), ("replicated", "tentative"))
            for source in (("placed", "carried") if "$SOURCE" in script else ("",))]


def lock_elsewhere(place):
    prepare(place)
    place.holder = open(f"replicated{place.top}/doc", "r+b")
    fcntl.lockf(place.holder, fcntl.LOCK_EX)


main([
    Task("lock-query", lock_elsewhere, on_mount("wait", LOCK_QUERY), cleanup=lambda place: place.holder.close(), paths={"lock_queries"}),
    *save("redirect-mv", "echo new >new; mv new doc"),
    *save("cp-mv", "cp $SOURCE new; mv new doc"),
    # A shell ignores the result of close, so only a later call can report a failed commit.
    *save("append", "echo more >>doc; sync doc", COLLECT_ERROR + "grep -q more doc || ", injector=AppendFaults, reopens=True),
    *save("in-place", "dd if=$SOURCE of=doc bs=1M conv=notrunc", COLLECT_ERROR, reopens=True),
    *save("cp", "cp $SOURCE doc", reopens=True),
    # During an outage, sed and rsync cannot remove their temporary files.
    *save("sed", "sed -i s/old/new/ doc", "rm -f sed*; "),
    *save("rsync", "rsync $SOURCE doc", "rm -f .doc.*; ", observe=without_modes),
    *save("replace", f"""{PYTHON} 'import os; print(1, file=open("new", "w")); os.replace("new", "doc")'"""),
    *save("replace-open", f"""{PYTHON} 'import os; f = open("new", "wb", 0); f.write(b"1"); os.replace("new", "doc")'"""),
    *save("replace-fsync", f"""{PYTHON} 'import os; f = open("new", "wb", 0); f.write(b"1"); os.fsync(f); os.replace("new", "doc")'"""),
    *save("editor", EDITOR, "test ! -e doc~ || mv doc~ doc; ", observe=backup_as_document),
])
