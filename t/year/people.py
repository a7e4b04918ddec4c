# SPDX-License-Identifier: MPL-2.0
"""The people of the office, and every credential that they have ever had. Each department has a private directory."""
import json
import re
from dataclasses import dataclass, field
from typing import Callable, Optional

from cluster import client, client_json, note, require
from interfaces import S3, Denied, Refused, Web
from servers import DAY, HOUR

DEPARTMENTS = "sales", "lab", "hr"
PASSWORD = "correct horse battery staple"


def notice(department):
    return f"/office/{department}/notice"


@dataclass
class Credential:
    kind: str
    connect: Callable  # returns an interface
    expires: float = float("inf")
    only: Optional[str] = None  # the department of a link


@dataclass
class Person:
    name: str
    department: Optional[str]  # None for a leaver
    credentials: list = field(default_factory=list)


class Command:
    def __init__(self, user):
        self.user = user

    def call(self, *words, **options):
        done = client(*words, "--user", self.user, check=False, **options)
        if done.returncode:
            raise (Denied if done.returncode == 5 else RuntimeError)(words, done.returncode, done.stderr)
        return done.stdout

    def read(self, path):
        return self.call("cat", path)

    def put(self, path, data):
        self.call("put", "-", path, input=data)

    def remove(self, path):
        self.call("rm", path)


class Browser(Web):
    def __init__(self, port, cookie=None):
        self.port, self.headers = port, {"X-Dfs": "1", **({"Cookie": cookie} if cookie else {})}

    def log_in(self, route, **form):
        self.call("POST", route, json.dumps(form).encode())
        return self.port.headers["Set-Cookie"].split(";")[0]


class Link:
    def __init__(self, port, department, url):
        self.port, self.department, self.url = port, department, url

    def read(self, path):
        if path != notice(self.department):
            raise Denied
        return self.port.send("GET", "/" + self.url, {})


def transfer(leaver, successor):
    """Follows the printed remedy if both have a key with the same name."""
    while (done := client("admin", "user", "transfer", leaver.name, successor.name, check=False)).returncode:
        remedy = re.search("'dfs-client (key remove .*?)'", done.stderr.decode())
        require(remedy, f"the transfer has failed: {done.stderr}")
        client(*remedy[1].split())


class People:
    def __init__(self, servers, rng):
        self.servers, self.now, self.rng, self.all = servers, servers.clocks.now, rng, []
        self.tally = {}
        client("mkdir", "/office", *(f"/office/{name}" for name in DEPARTMENTS))
        client("share", "/office", "everyone")
        for department in DEPARTMENTS:  # The head of a department never leaves it.
            self.join(department)
            client("share", "--private", "--write", f"/office/{department}", department)
            client("put", "-", notice(department), input=department.encode())

    def present(self):
        return [person for person in self.all if person.department]

    def join(self, department):
        person = Person(f"person{len(self.all)}", department)
        self.all.append(person)
        client("admin", "user", "add", "--here", person.name)
        client("admin", "group", "add", department, person.name)
        secret = client("admin", "user", "invite", "--web", person.name).stdout.decode().split("#invitation=")[1].strip()
        Browser(self.servers.port("web")).log_in("login/accept", secret=secret, password=PASSWORD)
        person.credentials.append(Credential("command", lambda: Command(person.name)))
        note(f"{person.name} joins {department}")

    def change(self):
        staff = self.present()[len(DEPARTMENTS):]
        event = self.rng.choice(["join"] * (len(staff) < 5) + ["move", "leave"] * bool(staff))
        if event == "join":
            return self.join(self.rng.choice(DEPARTMENTS))
        person = self.rng.choice(staff)
        if event == "move":
            client("admin", "group", "remove", person.department, person.name)
            person.department = self.rng.choice([name for name in DEPARTMENTS if name != person.department])
            client("admin", "group", "add", person.department, person.name)
        else:
            client("admin", "user", "disable", person.name)
            if self.rng.random() < 0.7:
                transfer(person, self.all[DEPARTMENTS.index(person.department)])
                client("admin", "user", "remove", person.name)
            person.department = None
        for credential in person.credentials:  # A link ends for good when its owner loses the file.
            if credential.only:
                credential.expires = 0
        note(f"{person.name} {f'moves to {person.department}' if person.department else 'leaves'}")

    def connect(self, person, kind):
        """Returns an interface of PERSON, who gets a new credential if the last one is about to expire."""
        valid = [one for one in person.credentials if one.kind == kind and one.expires > self.now() + HOUR]
        if not valid:
            person.credentials.append(self.issue(person, kind))
        return (valid or person.credentials)[-1].connect()

    def issue(self, person, kind):
        port, days = self.servers.port, self.rng.choice([2, 14, 90])
        if kind == "s3":
            key = client_json("key", "add", "--s3", "--expires", f"{days}d", "--user", person.name, f"key{len(person.credentials)}")
            return Credential(kind, lambda: S3(port("s3"), key, self.now()), self.now() + days * DAY)
        if kind == "web":
            remember = self.rng.random() < 0.8
            cookie = Browser(port("web")).log_in("login/password", name=person.name, password=PASSWORD, remember=remember)
            return Credential(kind, lambda: Browser(port("web"), cookie), self.now() + (30 * DAY if remember else 12 * HOUR))
        department = person.department
        url = self.connect(person, "web").post("link", path=notice(department), **{"for": f"{days}d"})["url"]
        return Credential(kind, lambda: Link(port("web"), department, url), self.now() + days * DAY, department)

    def check(self, count=None):
        """Reads each department's notice with COUNT credentials, or with all."""
        pairs = [(person, one) for person in self.all for one in person.credentials if abs(one.expires - self.now()) > HOUR]
        for person, credential in self.rng.sample(pairs, min(count or len(pairs), len(pairs))):
            interface, is_valid = credential.connect(), person.department and credential.expires > self.now()
            for department in DEPARTMENTS if is_valid else [credential.only or person.department or self.rng.choice(DEPARTMENTS)]:
                try:
                    reads = interface.read(notice(department)) == department.encode()
                except Refused:
                    reads = False
                allowed = bool(is_valid) and department == person.department
                require(reads == allowed, f"access: {person.name} {'reads' if reads else 'cannot read'} {department} by {credential.kind}, "
                        f"which expires in {(credential.expires - self.now()) / DAY:.1f} days")
            key = credential.kind, "valid" if is_valid else "expired" if person.department else "left"
            self.tally[key] = self.tally.get(key, 0) + 1
