# SPDX-License-Identifier: MPL-2.0
"""The daily work on files, the mounts, and the model of all versions."""
import contextlib
import os
import random
import signal
from pathlib import Path

from cluster import Mount, client, client_json, note, require, run
from people import DEPARTMENTS, notice
from servers import DAY, HOUR

NAMES = 30  # in each department
SIZES = [0, 100, 5000, 30000, 300000, 700000, 1500000]  # empty, inline, carried, and chunks for the workers
RETENTION = 30 * DAY + 2 * HOUR


def content(version):
    seed, size = version
    return random.Random(seed).randbytes(size)


def check_tree(command, files, what):
    """COMMAND downloads /office to ./tree."""
    run("rm", "-rf", "tree")
    client(*command, "-r", "/office", "tree")
    found = {"/office/" + str(path.relative_to("tree")): path for path in Path("tree").rglob("*") if path.is_file()}
    names = files.keys() | map(notice, DEPARTMENTS)
    require(found.keys() == names, f"files: {what} differs in {sorted(found.keys() ^ names)}")
    for path, version in files.items():
        require(found[path].read_bytes() == content(version), f"files: {what} has the wrong content in {path}")


class Machine(Mount):
    """The mount of the head of a department. It sleeps for the numbers of nights in ABSENCES."""

    def __init__(self, name, person, absences):
        super().__init__(name)
        self.person, self.absences, self.nights = person, absences, 0
        self.command = ["dfs-mount", "-f", "-o", f"user={person.name}", "/office", Path(name).absolute()]

    def remount(self):
        if self.process:
            run("umount", self.name)
            self.stop()
        self.env = dict(os.environ)
        self.start()

    def local(self, path):
        return Path(self.name + path.removeprefix("/office"))

    def read(self, path):
        return self.local(path).read_bytes()

    def put(self, path, data):
        """Saves as an editor does."""
        draft = self.local(path + ".tmp")
        draft.write_bytes(data)
        draft.rename(self.local(path))

    def remove(self, path):
        self.local(path).unlink()


class Files:
    def __init__(self, people, rng):
        self.people, self.now, self.rng = people, people.now, rng
        self.current, self.retired, self.nightly = {}, [], {}
        self.machines = [Machine("desktop", people.all[0], [0]), Machine("laptop", people.all[1], [1] * 8 + [3, 3, 14])]
        for department, head in zip(DEPARTMENTS, people.all):
            for number in range(NAMES):
                self.save(people.connect(head, "command"), f"/office/{department}/file-{number}")

    def save(self, interface, path):
        version = self.rng.getrandbits(64), self.rng.choice(SIZES)
        interface.put(path, content(version))
        self.current[path] = version

    def change(self, person, interface):
        path = f"/office/{person.department}/file-{self.rng.randrange(NAMES)}"
        old = self.current.get(path)
        if old:
            require(interface.read(path) == content(old), f"files: {person.name} reads the wrong content in {path}")
            self.retired.append((self.now(), old[1]))
        if old and self.rng.random() < 0.15:
            interface.remove(path)
            del self.current[path]
        else:
            self.save(interface, path)

    def work(self):
        for kind in "command", "s3", "web", "s3", "web":
            person = self.rng.choice(self.people.present())
            self.change(person, self.people.connect(person, kind))
        for machine in self.awake():
            self.change(machine.person, machine)

    def awake(self):
        return [machine for machine in self.machines if not machine.nights]

    def go_home(self):
        for machine in self.awake():
            machine.nights = self.rng.choice(machine.absences)
            if machine.nights:
                machine.send(signal.SIGSTOP)

    def arrive(self, everyone):
        for machine in self.machines:
            machine.nights = 0 if everyone else max(machine.nights - 1, 0)
            if not machine.nights:
                machine.send(signal.SIGCONT)

    def expected_bytes(self):
        """Returns the current and the retained data of doc/admin/sizing.md, times the replicas."""
        retained = sum(size for date, size in self.retired if date > self.now() - RETENTION)
        return 2 * (sum(size for _, size in self.current.values()) + retained)

    def check(self):
        check_tree(["get"], self.current, "the cluster")
        for machine in self.machines:
            directory = f"/office/{machine.person.department}"
            listed = {f"{directory}/{name}" for name in os.listdir(machine.local(directory))} - {notice(machine.person.department)}
            require(listed == {path for path in self.current if path.startswith(directory)}, f"mount: {machine.name} lists {sorted(listed)}")
            for path in listed:
                require(machine.read(path) == content(self.current[path]), f"mount: {machine.name} has the wrong content in {path}")
            with contextlib.suppress(PermissionError):
                machine.read(notice("hr"))
                require(False, f"access: {machine.name} reads hr")
        self.check_snapshots()

    def check_snapshots(self):
        """Each of the last 30 nights must have a snapshot, and no earlier one."""
        names = sorted(row["name"] for row in client_json("snapshot", "list"))
        nights = sorted(self.nightly)[-30:]
        require(len(names) <= 30 and names[-len(nights):] == [f"default-{night}T00" for night in nights],
                f"snapshots: the cluster has {names} on {nights[-1]}")
        name = names[-len(nights)]
        check_tree(["get", "--at", name], self.nightly[nights[0]], f"the snapshot {name}")
        note(f"the files, the mounts and the snapshot {name} are whole")
