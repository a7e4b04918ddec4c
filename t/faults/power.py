# SPDX-License-Identifier: MPL-2.0
"""Cuts the power of one host or of all three while two mounts write, and checks the promises of both values of close=.

Host N runs the nodes bN and wN. The arguments are KEY=VALUE, and the seed decides whatever they leave open. There are at least
`cuts` cuts, and more until each of the `hits` has occurred."""
import collections
import ctypes
import errno
import os
import random
import signal
import sys
import threading
import time
from pathlib import Path

import dfs
from absence import ServerClocks
from case import conclude, describe
from cluster import BROKERS, PATIENCE, WORKERS, Cluster, Mount, Node, Violation, client, client_json, eventually, note, require, run
from power_work import BURST, CARRIED, Observer, Tree, Writer, fsync, read_tree

CLONE_NEWNS = 0x20000
EXTRA_CUTS = 45  # to reach the hits
STALL_SECONDS = 2  # the leader tries to move its chunks to the workers within this time
LATE_SECONDS = 2  # for which late workers stay away after the leader has declared them dead
STALLS: dict[str, list[str]] = {"none": [], "brokers": BROKERS, "workers": WORKERS, "all": BROKERS + WORKERS}
MKFS_OPTIONS = {
    "ext4": ["-b", "4096", "-N", "1000", "-E", "nodiscard,assume_storage_prezeroed=1"],
    "xfs": ["-K", "-s", "size=4096"],
    "btrfs": ["-K"],
}
CHOICES = {
    "cut": ["leader", "leader", "follower", "all", "all", "all"],
    "mounts": ["cut", "survive"],
    "stall": list(STALLS),  # the nodes that complete no sync between the warm-up and the cut
    "observer": ["none", "read", "read", "list"],
    "absent": ["no"] * 5 + ["yes"],  # one follower is stopped until the cut
    "late": ["leader", "follower", "other"],  # this broker takes no part in the recovery
    "away": ["no", "no", "11m", "25h"],  # for how long surviving mounts sleep from the cut on
}


class Disk:
    """The data directory of a node, on a disk with a volatile write cache."""

    def __init__(self, node: Node, speed: str) -> None:
        self.file, self.directory = Path(f"{node.name}.img"), node.data
        self.file.touch()
        run(f"{os.environ['builddir']}/t/bench/rack/disk", speed, 2, self.file)

    def format(self, file_system: str) -> None:
        run(f"mkfs.{file_system}", "-q", *MKFS_OPTIONS[file_system], self.file)
        self.directory.rename("moved")
        self.directory.mkdir()
        self.mount()
        run("cp", "-a", "moved/.", self.directory)
        run("sync", "-f", self.directory)
        run("rm", "-r", "moved")

    def mount(self) -> None:
        device = run("losetup", "--show", "-f", "--direct-io=on", "-b", 4096, self.file).stdout.decode().strip()
        try:
            run("mount", "-o", "noatime", device, self.directory)
        finally:
            run("losetup", "-d", device)  # takes effect with the unmount

    def power_off(self) -> None:
        os.setxattr(self.file, "user.power", b"off")

    def power_on(self) -> None:
        require(eventually(lambda: run("umount", self.directory, check=False).returncode == 0), f"{self.directory} stays busy")
        os.setxattr(self.file, "user.power", b"on")
        self.mount()


class Rack(Cluster):
    def __init__(self, given: dict[str, str]) -> None:
        super().__init__()
        del self.nodes["g1"]
        self.plant = given.get("plant", "")
        run("dfs-cluster", "init", os.path.abspath("c"), "--brokers", 3, *["--encrypt"] * (given["encrypt"] == "yes"))
        config = Path("c/cluster.cfg")
        self.late_workers = given["workers"] == "late"
        if not self.late_workers:
            config.write_text(config.read_text().replace("timeout = 2500ms", "timeout = 20s"))
        os.makedirs("c/logs", exist_ok=True)
        self.disks = {name: Disk(node, given["disk"]) for name, node in self.nodes.items()}
        # If a killed disk were the last process in the namespace of its file system, it would wait for itself.
        require(ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0, "cannot create a mount namespace")
        for name, node in self.nodes.items():
            self.disks[name].format(given["fs"])
            node.use_bad_disk()
            if self.plant and name in BROKERS:
                node.command[0], node.env["PLANTED"] = f"{os.environ['builddir']}/t/lib/planted_broker", self.plant
        self.clocks = ServerClocks(self, list(self.nodes.values()))
        self.start()
        self.wait_for_health()
        client("admin", "user", "add", "anna", "--here", "--write", "/")
        self.nodes.update((close, Mount(close, close)) for close in ("replicated", "wait"))
        if given["clocks"] == "running":
            self.clocks.share_with([self.nodes["replicated"], self.nodes["wait"]])
        self.start()
        self.watcher = dfs.Client(user="anna", timeout=PATIENCE)
        self.trees: dict[str, Tree] = {}
        self.hits: collections.Counter[str] = collections.Counter()

    def send(self, name: str, number: int) -> None:
        if self.nodes[name].process:
            self.nodes[name].send(number)

    def cut(self, names: list[str]) -> None:
        """The programs are paused first, so that none can react to the loss of its disk."""
        disks = [self.disks[name] for name in names if name in self.disks]
        for name in names:
            self.send(name, signal.SIGSTOP)
        for disk in disks:
            disk.power_off()
        for name in names:
            self.nodes[name].stop(kill=True)
        for node in self.nodes.values():
            node.disk_fault.unlink(missing_ok=True)
        for disk in disks:
            disk.power_on()

    def start_workers(self) -> None:
        names = [name for name in WORKERS if not self.nodes[name].process]
        if self.late_workers:
            eventually(lambda: {row["name"] for row in self.status().get("workers", []) if row["state"] == "dead"} >= set(names))
            time.sleep(LATE_SECONDS)
        for name in names:
            self.nodes[name].start()

    def check_everything(self) -> None:
        """No later cut may have changed a tree, and the workers must have all chunks in the end."""
        require(eventually(lambda: self.carried("chunks") == 0), "chunks stay in the log")
        reader = dfs.Client(user="anna", timeout=PATIENCE)
        for top, tree in self.trees.items():
            require(read_tree(reader, top) == tree, f"{top} has changed after its recovery")
        report = client_json("verify", check=False)
        require(report["corrupt"] == report["missing"] == report["unreachable"] == 0, f"a file lacks a chunk: verify finds {report}")
        self.stop()
        for name in BROKERS:
            run("dfs-broker", "-q", "--node", name, "--fsck")


class Cut:
    def __init__(self, rack: Rack, number: int, given: dict[str, str]) -> None:
        self.rack, self.rng = rack, random.Random(f"{given['seed']} {number}")
        self.plan = {key: self.rng.choice(values) for key, values in CHOICES.items()}
        for key in self.plan.keys() & given.keys():  # the cuts take turns with a list of values
            values = given[key].split(",")
            self.plan[key] = values[number % len(values)]
        note(f"cut {number}: {describe(self.plan)}")
        leader = eventually(rack.leader)
        self.roles = dict(zip(("leader", "follower", "other"), [leader, *self.rng.sample(sorted(set(BROKERS) - {leader}), 2)]))
        self.everywhere = self.plan["cut"] == "all"
        self.away = self.plan["mounts"] == "survive" and self.plan["away"] != "no"
        self.writers = {}
        for close in "replicated", "wait":
            rack.watcher.mkdir(top := f"/{close}-{number}")
            self.writers[close] = Writer(Path(close), top, self.rng)

    def work_until_cut(self) -> None:
        rack, plan, early = self.rack, self.plan, self.writers["replicated"]
        for writer in self.writers.values():
            writer.finish_warm_up()
        if plan["absent"] == "yes":
            rack.nodes[self.roles["other"]].stop()
        self.observer = Observer(rack.watcher, early, plan["observer"])
        time.sleep(self.rng.uniform(0, 1.5))
        for name in STALLS[plan["stall"]]:
            rack.nodes[name].disk_fault.write_text("omit syncs" if name in WORKERS and rack.plant == "unsynced-replicas" else "sync hang")
        for writer in self.writers.values():
            writer.resume()
        deadline, steps = time.monotonic() + STALL_SECONDS, early.warm_up + self.rng.randrange(1, BURST)
        while time.monotonic() < deadline and (len(early.done()) < steps or plan["stall"] == "workers"):
            time.sleep(0.005)
        self.observer.stopping.set()
        require(not self.observer.failure, self.observer.failure)
        # These steps began and returned during the stall.
        self.stalled = {close: writer.done()[writer.warm_up:] for close, writer in self.writers.items()}
        for writer in self.writers.values():
            require(not writer.process.exitcode, f"{writer.top}: error {writer.process.exitcode} before the cut")
            writer.stop()
        victims = [name for name in BROKERS + WORKERS if self.everywhere or name[1] == self.roles[plan["cut"]][1]]
        for close in list(self.writers) * self.away:
            rack.send(close, signal.SIGSTOP)
        rack.cut(victims + list(self.writers) * (plan["mounts"] == "cut"))
        self.seen = self.observer.seen

    def end_absence(self) -> None:
        self.rack.clocks.skip(self.plan["away"])
        for close in self.writers:
            self.rack.send(close, signal.SIGCONT)

    def reports_loss(self, close: str) -> bool:
        """Returns True if a mount that has survived refuses further work."""
        writer = self.writers[close]
        error = writer.wait()
        try:
            fsync(writer.local)
        except OSError as refusal:
            require(self.everywhere and close == "replicated" and refusal.errno == errno.EIO, f"a surviving mount fails: {refusal}")
            require("changes_lost" in self.rack.nodes[close].log.read_text(), "the mount does not log its loss")
            return True
        lost_lock = (self.everywhere or self.away) and error and writer.steps[len(writer.done())].action == "locked"
        require(not error or lost_lock, f"{writer.top}: the step in flight failed: {os.strerror(error)}")
        return False

    def check(self, close: str, reader: dfs.Client) -> None:
        rack, writer = self.rack, self.writers[close]
        writer.wait()
        ended = self.plan["mounts"] == "cut" or self.reports_loss(close)
        reader.chmod(writer.top, 0o755)  # follows the last request of a dead mount in the log
        try:
            rack.trees[writer.top] = read_tree(reader, writer.top)
        except OSError as error:
            raise Violation(f"a file lacks a chunk: {error}") from error
        position = writer.position(rack.trees[writer.top])
        lost = [step for step in writer.done() if step.tree > position]
        text = f"{writer.top}: {[f'{step.action} {step.name}' for step in lost]}"
        require(not lost or self.everywhere and close == "replicated", f"closed files are lost: {text}")
        require(all(step.action != "fsync" for step in lost), f"synced changes are lost: {text}")
        require(close == "wait" or position >= self.seen, f"changes that another client has seen are lost: {text}")
        require(ended or not lost, f"the mount hides a loss: {text}")
        self.count_hits(close, position, bool(lost))
        if ended:
            rack.nodes[close].stop()
            run("umount", "-l", close, check=False)

    def count_hits(self, close: str, position: int, lost: bool) -> None:
        """A step that returned while no broker could sync was tentative. A chunk that no worker could sync was only in the log."""
        stalled, scope = STALLS[self.plan["stall"]], "all" if self.everywhere else "one"
        kept = [step for step in self.stalled[close] if step.tree <= position and step.action != "fsync"]
        hits = {f"tentative-{scope}": "b1" in stalled and kept,
                f"carried-{scope}": "w1" in stalled and any(step.size == CARRIED for step in kept),
                "away": self.away and "b1" in stalled and kept,
                "lost": lost, "reported": lost and self.plan["mounts"] == "survive"}
        note(f"{close}: after the warm-up: {[step.action for step in self.stalled[close]]}, hits: {[name for name in hits if hits[name]]}")
        self.rack.hits.update(name for name in hits if hits[name])

    def run(self) -> None:
        rack, late = self.rack, self.roles[self.plan["late"]]
        self.work_until_cut()
        rack.send(late, signal.SIGSTOP)
        for name in BROKERS:
            if name != late and not rack.nodes[name].process:
                rack.nodes[name].start()
        starter = threading.Thread(target=rack.start_workers, daemon=True)
        starter.start()
        require(eventually(rack.leader), f"the brokers elect no leader without {late}")
        if self.away:
            self.end_absence()
        reader = dfs.Client(user="anna", timeout=PATIENCE)
        for close in self.writers:
            self.check(close, reader)
        starter.join()
        rack.send(late, signal.SIGCONT)
        rack.start()
        rack.wait_for_health()
        self.observer.join()


def main() -> None:
    given = {"seed": "1", "cuts": "10", "hits": "", **dict(word.split("=", 1) for word in sys.argv[1:])}
    rng, number = random.Random(given["seed"]), 0
    given = {"disk": rng.choice(["hdd", "fast"]), "encrypt": rng.choice(["yes", "no", "no"]), "fs": "ext4",
             "workers": rng.choice(["prompt", "prompt", "late"]), "clocks": rng.choice(["running", "stopped"]), **given}
    try:
        rack = Rack(given)
        while (missing := set(given["hits"].split(",")) - {"", *rack.hits}) or number < int(given["cuts"]):
            require(number < int(given["cuts"]) + EXTRA_CUTS, f"no cut has hit {missing}")
            Cut(rack, number, given).run()
            number += 1
        rack.check_everything()
    except Violation as violation:
        conclude(1, f"violation: {' '.join(sys.argv[1:])}: cut {number}: {violation}")
    conclude(0, f"passed: seed={given['seed']}: {number} cuts hit {describe(rack.hits)}")


main()
