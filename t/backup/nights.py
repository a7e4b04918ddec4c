# SPDX-License-Identifier: MPL-2.0
"""The search of nights. doc/testing.md describes its rules.

usage: nights.py SEED COUNT | nights.py SEED EVENT...
An EVENT is a name from EVENTS, with an optional =CHOICE. Each event is followed by a run of one schedule."""
import contextlib
import dataclasses
import datetime
import glob
import json
import os
import random
import re
import shutil
import subprocess
import sys

from office import USERS, Cluster, Office, run, within

RESTIC = os.environ["NIGHTS_RESTIC"]
PARTS = int(os.environ["NIGHTS_PARTS"])
PERIODS = {"hourly": "%F %H", "daily": "%F", "weekly": "%G %V", "monthly": "%Y %m", "yearly": "%Y"}
KEEPS = ["none", "hourly=1", "daily=3", "daily=2,weekly=2", "monthly=3", "daily=1,yearly=2"]
FAULTS = [f"{command}:{action}" for command in ("check", "backup", "tag", "forget")
          for action in ("kill", "kill-after", "stop", "crash")] + ["tag:nothing"]
DAMAGE = [f"{kind}:{action}" for kind in ("content", "data", "index", "snapshots", "keys", "config")
          for action in ("flip", "cut", "delete")] + ["locks:flip"]
LISTS = ["entries", "manifest"]
OBSTACLES = ["rekey", "own_vault", "reused_path", "sparse", "long_path", "overlong_path"]
EVENTS = OBSTACLES + ["extremes", "rule", "damaged_list", "accept", "accept", "resolve", "resolve", "resolve", "second", "keep", "include", "exclude",
                      "wrong_date", "wrong_date", "interrupt", "interrupt", "reader", "erase", "damage", "day", "day", "day"]


@dataclasses.dataclass
class Schedule:
    name: str
    keep: str
    include: frozenset = frozenset()
    exclude: frozenset = frozenset()


@dataclasses.dataclass
class Backup:
    """What the model knows about the night of a backup."""
    schedule: Schedule
    date: datetime.datetime
    facts: dict
    local: dict
    tokens: dict
    obstacles: set
    has_rule: bool
    is_unnumbered: bool
    id: str = ""
    state: str = ""

    def omits(self, path, fact):
        tops = (self.schedule.exclude | self.obstacles) & self.facts.keys()
        return any(within(path, top) and (path != top or fact["type"] != "directory") for top in tops)

    def content(self):
        return {path: fact for path, fact in self.facts.items() if not self.omits(path, fact)}

    def covers(self, old):
        return old.schedule.include <= self.schedule.include and not any(self.omits(*item) for item in old.content().items())


def stem(path):
    """Returns the start of a path, which identifies it in a message that escapes or shortens it."""
    return re.match(r"/\w+(/\d*)?", path)[0]


def flip(path, at):
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, at)[0] ^ 4]), at)


def retained(backups, keep):
    """Returns the IDs that --keep promises, for backups in the order of their nights."""
    ids = {backup.id for backup in backups[-2:]}
    for period, count in re.findall(r"(\w+)=(\d+)", keep):
        last = {}
        for backup in reversed(backups):
            last.setdefault(backup.date.strftime(PERIODS[period]), backup.id)
        ids.update(list(last.values())[:int(count)])
    return ids


class Search:
    def __init__(self, seed):
        self.draw = random.Random(seed)
        self.office = Office(self.draw)
        self.now, self.programs = datetime.datetime(2025, 12, 20, 2), os.environ.get("NIGHTS_PROGRAMS")
        self.schedules = {"nightly": Schedule("nightly", self.draw.choice(KEEPS), frozenset({"samba"}))}
        self.repository, self.backups, self.has_wrong_date = "", [], False
        for directory in "samba", "etc", "notes":
            os.mkdir(directory)

    def start(self, *words, output=subprocess.PIPE, fault="", date=""):
        environment = {**os.environ, "PATH": os.path.dirname(os.path.abspath(__file__)) + ":" + os.environ["PATH"], "TZ": "UTC",
                       "DFS_BACKUP_DIR": os.path.abspath("schedules"), "NIGHTS_NOTES": os.path.abspath("notes"),
                       "NIGHTS_FAULT": fault, "NIGHTS_DATE": date, "NIGHTS_SILENT": "1" * (words[0] == "extract")}
        if self.programs:
            environment.update(PATH=f"{self.programs}/bin:{environment['PATH']}", LD_LIBRARY_PATH=self.programs + "/lib")
        return subprocess.Popen(["dfs-client", "backup", *words], env=environment, stdout=output, stderr=subprocess.STDOUT,
                                text=True, errors="replace")

    def call(self, *words):
        with self.start(*words) as process:
            output = process.communicate()[0]
        return process.returncode, output

    def restic(self, *words):
        return [RESTIC, "-r", self.repository, "-p", "../password", "--no-cache", *words]

    def schedule(self, schedule):
        return self.call("schedule", "--config", self.office.config, "--time=none", "--password-file=../password",
                         "--name", schedule.name, "--keep", schedule.keep, self.repository,
                         *(f"--include={path}" for path in sorted(schedule.include)),
                         *(f"--exclude={path}" for path in sorted(schedule.exclude)))

    def store(self, schedule, **changes):
        schedule = dataclasses.replace(schedule, **changes)
        stale = {path for path in schedule.exclude if not self.office.admin.exists(path)}
        assert not stale or self.schedule(schedule)[0], f"unnoticed: the schedule excludes the missing {stale}"
        schedule = self.schedules[schedule.name] = dataclasses.replace(schedule, exclude=schedule.exclude - stale)
        status, output = self.schedule(schedule)
        assert status == 0, f"cannot schedule: {output}"

    def new_repository(self):
        self.repository, self.backups = self.repository + "r", []
        shutil.copytree("../empty", self.repository)
        for schedule in list(self.schedules.values()):
            self.store(schedule)

    def condition(self, name):
        conditions = json.loads(self.office.command("status", "--json"))["conditions"]
        return " ".join(json.dumps(one) for one in conditions if "BACKUP_FAILED" in one.values() and f":{name} has failed" in json.dumps(one))

    def execute(self, name, date, fault, reader):
        """Runs a schedule. The READER of the repository ends once the run has said that it waits."""
        for note in glob.glob("notes/*"):
            os.remove(note)
        with open("output", "w+", errors="replace") as output, self.start("run", name, output=output, fault=fault, date=f"{date}") as process:
            while True:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(0.2)
                    break
                with open("output", errors="replace") as said:
                    if reader and "waiting for the lock" in said.read():
                        reader.kill()
                        reader.wait()
                with contextlib.suppress(OSError, ValueError), open("notes/pid") as pid, open(f"/proc/{int(pid.read())}/io") as counts:
                    if int(counts.readline().split()[1]) > 1 << 27:
                        process.kill()
                        raise AssertionError("stalled: restic has read far more data than the cluster stores")
            output.seek(0)
            return process.returncode, output.read()

    def night(self, name=None, date=None, fault="", reader=None, damaged=False):
        """Changes the cluster, runs a schedule, and checks the result. Returns the condition."""
        schedule = self.schedules[name or self.draw.choice(sorted(self.schedules))]
        self.now += datetime.timedelta(hours=self.draw.choice([1, 24, 24, 24, 170, 900]))
        self.office.change()
        local = {directory: f"{self.now}" for directory in ("samba", "etc")}
        for directory, text in local.items():
            with open(directory + "/file", "w") as file:
                file.write(text)
        obstacles = {path for path in self.office.obstacles if not any(within(path, top) for top in schedule.exclude)}
        new = Backup(schedule, date or self.now, self.office.observe(), local, dict(self.office.tokens), obstacles, self.office.has_rule,
                     bool(self.programs))
        status, output = self.execute(schedule.name, new.date, fault, reader)
        condition, interrupted = self.condition(schedule.name), os.path.exists("notes/fault")
        print(f"  {schedule.name} --keep {schedule.keep} at {new.date} {fault}: status {status}", *(
            "    " + line[:150] + line[150:][-250:] for line in output.splitlines() if "history" not in line), sep="\n", flush=True)

        assert status == -9 or bool(condition) == (status != 0), f"the condition does not match the result: {condition}"
        assert status == 0 or obstacles or interrupted or damaged, "spoiled: the run has failed without a reason"
        for path in () if status else schedule.exclude - new.facts.keys():
            assert re.search(f"{stem(path)}.*--exclude has no effect", output), f"unnoticed: the excluded {path!r} is missing"
        if status and not interrupted and not damaged:
            assert any(stem(path) in condition for path in obstacles), f"unnamed: the condition names no omitted entry: {condition}"
        listing = subprocess.run(self.restic("snapshots", "--json", "--no-lock"), capture_output=True, check=not damaged)
        if listing.returncode:
            assert status != 0, "the run has succeeded without a repository"
            return condition
        states = {one["short_id"]: "".join(tag[10:] for tag in one["tags"] if tag.startswith("dfs-state=")) for one in json.loads(listing.stdout)}
        before = self.backups
        for new.id in states.keys() - {old.id for old in before}:
            new.state = states[new.id]
            before = before + [new]
        self.backups = [backup for backup in before if backup.id in states]
        assert status != 0 or new.state == "complete", "the run has succeeded without a complete backup"
        if new.state == "complete":
            new.obstacles = set()  # The restore must then find these entries.
        self.check_deletions(new, before, output, exact=status == 0 and not self.has_wrong_date and not self.programs)
        return condition

    def check_deletions(self, new, before, output, exact):
        for old in before:
            peers = [one for one in before if (one.schedule.name, one.state) == (new.schedule.name, old.state)]
            if old not in self.backups:
                assert old in peers, f"displaced: {old.id} belongs to another schedule"
                assert new.id and new.state in ("complete", old.state) and new.covers(old), f"displaced: {old.id} has other content"
                assert old.id not in retained(peers, new.schedule.keep), f"displaced: {old.id} has not expired"
                assert f"deleting the expired backup {old.id}" in output or self.programs, f"the run has not named {old.id}"
            elif exact and old in peers and old.state == "complete":
                assert old.id in retained(peers, new.schedule.keep) or not new.covers(old), f"{old.id} has expired, but remains"

    def check_restore(self, backup, damaged=False):
        """Restores into a new cluster. From a DAMAGED repository, each file must be right, or be missing with an error."""
        print(f"  restoring {backup.id} of {backup.date}, which is {backup.state}", flush=True)
        new = Cluster("new")
        status, output = self.call("restore", "--config", new.config, "--password-file=../password", "--id", backup.id,
                                   *(["--partial"] if damaged else []), self.repository)
        print(*("    " + line[:300] for line in output.splitlines() if status), sep="\n", end="\n" * bool(status))
        if backup.has_rule and not damaged:
            assert "has finished" in output and "webhook" in output, "blocked: a notification rule has ended the restore"
        else:
            assert damaged or (status == 0) == (backup.state == "complete"), f"the restore has the status {status}"
        if damaged and "has finished" not in output and status:
            assert damaged != "list", "blocked: a damaged list has ended the restore"
            return new.destroy()
        for user in USERS[1:]:
            new.command("admin", "user", "add" if damaged and "settings.json: not imported" in output else "invite", "--here", user)
        for (user, path), token in backup.tokens.items():
            with contextlib.suppress(OSError):  # The comparison finds the consequences.
                new.client(user).import_vault(token, path)
        found, expected = new.observe(), backup.content()
        new.destroy()
        for path in sorted(found.keys() | expected.keys()):
            have, want = found.get(path, {}), expected.get(path, {})
            if any(within(path, top) for top in backup.obstacles) and not want:
                continue
            differences = {key: (have.get(key), want.get(key)) for key in have.keys() | want.keys() if have.get(key) != want.get(key)}
            if damaged and status:
                assert damaged != "list" or have.get("size") == want.get("size"), f"blocked: {path[:200]!r} has not returned"
                differences = {user: differences[user] for user in USERS if user in differences and have.get(user, "denied") != "denied"}
            assert not differences, f"differs: {path[:200]!r} has, and should have: {differences}"
        tops = set() if damaged else (backup.schedule.exclude | backup.obstacles) & backup.facts.keys()
        for path in (path for path in tops if not any(within(path, top) for top in tops - {path})):
            is_unreadable = path in backup.obstacles and "mmm" in path  # restic finds these only after the lists are written.
            assert is_unreadable or re.search(f"{stem(path)}.*: not in the backup", output), f"the restore has not listed {path!r}"
        return None

    def check_repository(self):
        """Restores every complete backup and the last incomplete one, and checks the default choice."""
        complete = [backup for backup in self.backups if backup.state == "complete"]
        for backup in complete + [backup for backup in self.backups if backup.state != "complete"][-1:]:
            self.check_restore(backup, damaged="/office/erased" in backup.obstacles and "list")
        status, output = self.call("extract", "--password-file=../password", self.repository, "old")
        if status:
            is_doubtful = any(backup.is_unnumbered and backup.date > complete[-1].date for backup in complete)
            assert (len({backup.schedule.name for backup in complete}) != 1 or is_doubtful) and "--id" in output, f"cannot extract: {output}"
            return
        assert f"using the backup {complete[-1].id}" in output, f"outdated: {complete[-1].id} is the newest: {output}"
        for directory in complete[-1].schedule.include:
            with open(f"old{os.path.abspath(directory)}/file") as file:
                assert file.read() == complete[-1].local[directory], f"differs: {directory}"
        assert len({backup.schedule.name for backup in complete}) == 1 or self.programs, "the default ignores another schedule"
        shutil.rmtree("old")

    # --- events ---

    def any_schedule(self):
        return self.schedules[self.draw.choice(sorted(self.schedules))]

    def day(self, name):
        self.night(name)

    def accept(self, _):
        for schedule in list(self.schedules.values()):
            self.store(schedule, exclude=schedule.exclude | set(self.office.obstacles))
        self.night()

    def resolve(self, _):
        while self.office.obstacles:
            self.office.obstacles.popitem()[1]()
        self.night()

    def second(self, keep):
        self.store(Schedule("noon", keep or self.draw.choice(KEEPS)))
        self.night("noon")

    def keep(self, keep):
        self.store(self.any_schedule(), keep=keep or self.draw.choice(KEEPS))
        self.night()

    def include(self, directory):
        schedule = self.any_schedule()
        self.store(schedule, include=schedule.include ^ {directory or self.draw.choice(["samba", "etc"])})
        self.night(schedule.name)

    def exclude(self, path):
        schedule = self.any_schedule()
        self.store(schedule, exclude=schedule.exclude ^ {path or self.draw.choice(["/team", "/vault", *self.office.files])})
        self.night(schedule.name)

    def wrong_date(self, days):
        self.has_wrong_date = True
        self.night(date=self.now + datetime.timedelta(days=int(days or self.draw.choice([2000, 2001, -40, -9000]))))

    def interrupt(self, fault):
        self.night(fault=fault or self.draw.choice(FAULTS))

    def erase(self, _):
        """A file is erased after the run has listed it. A restore could not supply that file."""
        self.office.write(self.office.admin, "/office/erased")
        assert self.night(fault="backup:erase"), "unnoticed: the run has succeeded without a file of its manifest"
        assert self.backups[-1].date == self.now and self.backups[-1].state == "incomplete", "the run has stored no incomplete backup"
        self.backups[-1].obstacles.add("/office/erased")

    def reader(self, _):
        """The reader holds its lock, because nothing reads the rest of its output."""
        if not self.backups:
            return self.night()
        with subprocess.Popen(self.restic("dump", self.backups[-1].id, "/dfs/files/office/large"), stdout=subprocess.PIPE) as reader:
            assert reader.stdout.read(1)
            self.night(reader=reader)
            reader.kill()
        return None

    def old_release(self, _):
        """The first nights are those of dfs 0.5.0."""
        self.programs = os.environ["NIGHTS_RELEASE"]
        self.store(self.schedules["nightly"])
        for _ in range(2):
            self.night()
        self.programs = None

    def damage_file(self, kind, action):
        if kind == "locks":
            with open(f"{self.repository}/locks/{self.draw.randbytes(32).hex()}", "wb") as file:
                return file.write(self.draw.randbytes(150))
        pattern = {"content": "data/*/*", "data": "data/*/*", "config": "config"}.get(kind, kind + "/*")
        files = sorted(glob.glob(f"{self.repository}/{pattern}"), key=os.path.getmtime)
        path = max(files, key=os.path.getsize) if kind == "content" else files[int(self.draw.random() * len(files))]
        at = int(self.draw.random() * os.path.getsize(path))
        {"flip": flip, "cut": os.truncate, "delete": lambda *_: os.remove(path)}[action](path, at)
        self.backups = [backup for backup in self.backups if not os.path.basename(path).startswith(backup.id)]
        return None

    def damaged_list(self, name):
        """One flipped bit in a list, in a copy of the repository, must not keep the content from being restored."""
        self.resolve(None)
        backup, original, self.repository = self.backups[-1], self.repository, "copy"
        shutil.copytree(original, self.repository)
        node = {"subtree": json.loads(run(*self.restic("cat", "--no-lock", "snapshot", backup.id)))["tree"]}
        for step in "dfs", "lists", (name or self.draw.choice(LISTS)) + ".jsonl":
            node, = (child for child in json.loads(run(*self.restic("cat", "--no-lock", "blob", node["subtree"])))["nodes"] if child["name"] == step)
        for index in os.listdir("copy/index"):
            for pack in json.loads(run(*self.restic("cat", "--no-lock", "index", index)))["packs"]:
                for blob in pack["blobs"]:
                    if blob["id"] == node["content"][0]:
                        flip(f"copy/data/{pack['id'][:2]}/{pack['id']}", blob["offset"] + blob["length"] // 2)
        self.check_restore(backup, damaged="list")
        shutil.rmtree(self.repository)
        self.repository = original

    def is_damaged(self):
        return subprocess.run(self.restic("check", "--read-data", "--no-lock"), capture_output=True, check=False).returncode != 0

    def damage(self, choice):
        """The runs must find the damage in time, and must keep failing until their remedy is applied."""
        self.resolve(None)
        self.check_repository()
        kind, action = (choice or self.draw.choice(DAMAGE)).split(":")
        print(f"  damage: {kind}:{action}")
        self.damage_file(kind, action)
        if kind == "snapshots" and action != "delete":
            status, output = self.call("extract", "--password-file=../password", self.repository, "old")
            assert status and "may be unreadable" in output, f"outdated: the default ignores an unreadable backup: {output}"
        if kind == "locks":
            if condition := self.night(damaged=True):
                assert "unlock --remove-all" in condition, f"the condition has no remedy: {condition}"
            run(*self.restic("unlock", "--remove-all"))
            return self.night()
        conditions = (self.night(damaged=True) for _ in range(PARTS))
        if not any("new repository" in condition for condition in conditions):
            assert not self.is_damaged(), f"unnoticed: {PARTS} runs have not reported the damage with a remedy"
            return None
        kept = list(self.backups)
        assert "new repository" in self.night(damaged=True), "the next run has forgotten the damage"
        assert self.backups[:len(kept)] == kept, "displaced: a run has deleted a backup in a damaged repository"
        if kind == "index" or kind in ("content", "data") and action != "flip":
            run(*self.restic("rebuild-index"))  # as the manual advises
        for backup in [backup for backup in kept if backup.state == "complete"][-1:]:
            self.check_restore(backup, damaged=True)
        for name in self.schedules:
            assert self.call("unschedule", name)[0] == 0
        self.new_repository()
        return self.night()

    def play(self, events):
        self.new_repository()
        for event in events:
            print(event, flush=True)
            name, _, choice = event.partition("=")
            if hasattr(self, name):
                getattr(self, name)(choice)
            else:
                getattr(self.office, name)()
                self.night()
        self.check_repository()
        self.office.destroy()


def main(seed, *events):
    draw = random.Random(f"events {seed}")
    if events[0].isdigit():
        first = "old_release" if os.environ.get("NIGHTS_RELEASE") and draw.random() < 0.3 else "day"
        events = [first, *draw.sample(EVENTS * (int(events[0]) // len(EVENTS) + 1), int(events[0]))]
    print(f"seed {seed}:", *events, flush=True)
    search = Search(int(seed))
    try:
        search.play(events)
    except BaseException:
        for name in "office", "new":
            subprocess.run(["dfs-cluster", "stop", name], capture_output=True, check=False)
        raise


main(*sys.argv[1:])
