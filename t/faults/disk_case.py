# SPDX-License-Identifier: MPL-2.0
"""Applies one disk fault to one node, and checks that the cluster recovers completely."""
import contextlib
import re
import shlex
from pathlib import Path

import damage
from cluster import BROKERS, TIMED, WORKERS, client, client_json, eventually, note, require, run
from workload import MARKED, PAUSE_LIMIT

FAULTS = {"flip": 5, "zero": 3, "lost_write": 3, "truncate": 3, "delete": 3, "older_copy": 3, "rollback": 1,
          "eio": 3, "enospc": 2, "full": 1, "freeze": 2}
LABEL = "dfs-mark"
COMMIT_INTERVAL = 6  # seconds in which a busy node writes all of its databases
NOTICE_TIME = 20  # seconds in which a running node checks its files


class DiskCase:
    def __init__(self, cluster, rng, given, spared=()):
        self.cluster, self.rng = cluster, rng
        role = given.get("role", rng.choice(["leader", "follower", "worker"]))
        group = WORKERS if role == "worker" else BROKERS
        self.plan = {"fault": rng.choices(list(FAULTS), FAULTS.values())[0], "role": role,
                     "node": rng.choice([name for name in group if name not in spared]),
                     "state": rng.choice(["running", "running", "stopped", "killed"]),
                     "then": rng.choice(["continue", "stop", "kill"]), **given}
        self.fault, self.node = self.plan["fault"], cluster.nodes[self.plan["node"]]
        if self.fault == "rollback" and self.plan["state"] == "running":
            self.plan["state"] = "killed"
        self.other = rng.choice([name for name in group if name not in (self.node.name, *spared)])
        self.leader = self.node.name if role == "leader" else rng.choice([name for name in spared or BROKERS if name in BROKERS and name != self.node.name])
        self.plan.setdefault("chunks", "stay" if rng.random() < 0.3 and "fault" not in given else "move")

    def prepare(self):
        if self.plan["chunks"] == "stay":  # in the log, so that the fault meets their only copies
            config = Path("c/cluster.cfg")
            config.write_text(config.read_text().replace("policy\n", "policy\n    carry-delay = 1h\n"))
        if self.fault in ("eio", "enospc"):
            self.node.use_bad_disk()
        if self.fault in ("full", "freeze"):
            self.node.use_own_file_system()

    def downtime(self):
        state = self.plan["state"]
        return contextlib.nullcontext() if state == "running" else self.cluster.without(self.node.name, state == "killed")

    def files(self):
        return damage.list_files(self.node.data, self.rng, self.plan.get("file", "*"))

    def damage_file(self, old):
        for name in self.files():
            with contextlib.suppress(FileNotFoundError):  # a temporary file of the running node
                path = self.node.data / name
                if "bytes" in self.plan:
                    effect = damage.flip_in(path, bytes.fromhex(self.plan["bytes"]))
                else:
                    effect = damage.DAMAGE[self.fault](path, old / name, self.rng)
                if effect:
                    self.plan["file"] = name
                    return note(f"{self.fault}: {name} {effect}")
        raise RuntimeError("the fault applies to no file")

    def outage(self, workload):
        name = self.rng.choice(["", *self.files()[:1] * 2]) if self.fault in ("eio", "enospc") else ""
        if name:
            self.plan["file"] = name
        with contextlib.ExitStack() as stack:
            with self.downtime():
                stack.enter_context(damage.OUTAGES[self.fault](self.node, name))
            note(f"{self.fault} begins: {name or 'all files'}")
            workload.proceed(int(self.plan.get("seconds", self.rng.choice([2, PAUSE_LIMIT + 5]))))
            workload.check_everything()
        note(f"{self.fault} ends")

    def roll_back(self, workload, old):
        """A broker that is absent meanwhile must notice the rollback of a worker later."""
        absent = self.rng.choice([name for name in BROKERS if name != self.leader])
        with self.cluster.without(absent) if self.node.name in WORKERS else contextlib.nullcontext():
            with self.downtime():
                damage.roll_back(self.node, old)
            workload.proceed(2 * COMMIT_INTERVAL)
        self.leader = absent

    def inject(self, workload):
        if self.fault in damage.OUTAGES:
            return self.outage(workload)
        old = Path("older")
        if self.fault in ("lost_write", "older_copy", "rollback"):
            self.node.copy_data(old)
            workload.add_documents(self.rng)
            workload.proceed(COMMIT_INTERVAL)
            # Some files change only at a start or an election.
            old = Path(self.plan.get("source", self.rng.choice([old, old, f"../template/c/data/{self.node.name}"])))
        if self.fault == "rollback":
            return self.roll_back(workload, old)
        with self.downtime():
            self.damage_file(old)

    def restore_identity(self):
        """Runs the commands that a node without a valid label prints when it refuses to start."""
        node = self.node
        node.stop()
        node.start()
        eventually(lambda: node.has_exited() or self.cluster.status().get("health") == "ok")
        if not eventually(node.has_exited, 2):
            return
        message = node.log.read_text(errors="replace").splitlines()[-1]
        commands = re.findall(r"'(dfs-[^']*)'", message)
        require(commands, f"no remedy is printed: {message}")
        for command in commands:
            note(f"remedy: {command}")
            run(*[{"DIR": node.top}.get(word, word) for word in shlex.split(command)])
        run("dfs-cluster", "stop", node.top, node.name, check=False)
        node.start()

    def check_replicas(self):
        """Only damage within a volume may wait for a read or a scrub. Otherwise, a healthy cluster lacks no replica."""
        def damaged():
            report = client_json("verify", check=False)
            return {key: report.get(key) for key in ("corrupt", "missing", "unreachable") if report.get(key) != 0}
        if self.plan.get("file", "").endswith(".vol") and self.fault in ("flip", "zero", "lost_write") and damaged():
            self.cluster.wait_for_health()
        found = damaged()
        require(not found, f"the health is ok, but verify finds {found}")

    def check_backups(self):
        client("admin", "backup", "create", "backup")
        client("admin", "backup", "check", "backup")
        if self.plan.get("file", "").startswith("name"):  # the namespace, or a backup of it
            backup = self.cluster.nodes[self.node.name.replace("b", "w")].data / "names"
            require(eventually(lambda: client("admin", "backup", "check", backup, check=False).returncode == 0), f"{backup} stays damaged")

    def check_incidents(self):
        """No intact node may have found damage. The count is reset, as an administrator who keeps the disk would do."""
        (self.node.data / "last-damage").unlink(missing_ok=True)
        blamed = list(Path("c/data").glob("*/last-damage"))
        require(not blamed, f"an intact node has found damage: {blamed}")

    def run(self, workload):
        cluster, name, then = self.cluster, self.node.name, self.plan["then"]
        cluster.elect(self.leader)
        if self.plan["chunks"] == "stay":
            workload.add_documents(self.rng)
            require(eventually(lambda: cluster.carried("chunks")), "no chunk stays in the log")
        workload.proceed(self.rng.uniform(0, COMMIT_INTERVAL))
        self.inject(workload)
        if then == "remove":  # changes the damaged record before anybody reads it
            workload.request(workload.reader, "remove", MARKED)
            del workload.archive[MARKED]
        workload.check_everything()
        if self.plan.get("file") == LABEL and self.fault in damage.DAMAGE:
            self.restore_identity()
        elif then in ("stop", "kill") or not TIMED and name in WORKERS:
            cluster.wait_for_health()
            with cluster.without(name, then == "kill"):
                workload.proceed()
        elif self.plan["state"] == "running":
            workload.proceed(NOTICE_TIME)
        cluster.wait_for_health()

        # The node must now be able to stand in for another one.
        cluster.elect(name if name in BROKERS else self.leader)
        workload.check_everything()
        cluster.wait_for_health()
        with workload.paused():
            self.check_replicas()
        self.check_backups()
        cluster.wait_for_health()
        with cluster.without(self.other, kill=True):
            workload.check_everything()
        cluster.wait_for_health()
        self.check_incidents()
