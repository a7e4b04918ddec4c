# SPDX-License-Identifier: MPL-2.0
"""The cluster of the search of nights: its changes, and the facts that a restore must bring back."""
import contextlib
import errno
import os
import shutil
import struct
import subprocess

import dfs
from state import digest, read

USERS = ("admin", "anna", "ben")
ODD_NAMES = ["plain", "a b ", "$HOME", "[x]*?\\", "line\nbreak", "\udcff\udcfe", "n" * 240]


def run(*words, **options):
    done = subprocess.run(words, capture_output=True, text=True, errors="replace", check=False, **options)
    assert done.returncode == 0, f"{words} has failed: {done.stdout}{done.stderr}"
    return done.stdout


def within(path, top):
    return path == top or path.startswith(top + "/")


class Cluster:
    def __init__(self, name):
        self.dir = os.path.abspath(name)
        self.config = self.dir + "/cluster.cfg"
        run("sh", "-ec", 'dfs-cluster init "$0" --base-port 0 --workers 1 --replicas 1 --master-key\n'
            'sed -i "/^heartbeat/,/^[a-z]/ s/timeout = .*/timeout = 60s/" "$0/cluster.cfg"\n'
            'dfs-cluster start "$0" && mkdir "$0/mnt"', self.dir)

    def destroy(self):
        run("dfs-cluster", "stop", self.dir)
        shutil.rmtree(self.dir)

    def command(self, *words, user="admin"):
        return run("dfs-client", *words, "--config", self.config, "--user", user)

    def client(self, user="admin"):
        return dfs.Client(config=self.config, user=user, timeout=300)

    @contextlib.contextmanager
    def mounted(self):
        run("dfs-mount", "-c", self.config, self.dir + "/mnt")
        try:
            yield self.dir + "/mnt"
        finally:
            run("umount", self.dir + "/mnt")

    def observe(self):
        """Returns the attributes of each entry, and the content that each user can read, by path."""
        clients, facts, todo = {user: self.client(user) for user in USERS}, {}, ["/"]
        with self.mounted() as mount:
            while todo:
                for entry in clients["admin"].scandir(todo.pop()):
                    path = entry.path
                    if path == "/.dfs" or len(os.fsencode(path)) > 4096:
                        continue
                    fact = facts[path] = {"type": entry.type, "mode": entry.mode, "mtime": entry.mtime, "owner": entry.owner,
                                          "target": entry.target}
                    if entry.type == "directory":
                        todo.append(path)
                        fact["private"] = clients["admin"].is_private(path)
                    elif entry.type == "file":
                        fact["size"] = entry.size
                        fact.update({user: attempt(client, path) for user, client in clients.items() if entry.size < 1 << 30})
                    if within(path, "/office") and len(path) < 1000 and entry.type != "symlink":
                        fact["xattrs"] = {name: digest(os.getxattr(mount + path, name)) for name in os.listxattr(mount + path)}
        return facts


def attempt(client, path):
    try:
        return digest(read(client, path))
    except OSError as error:
        assert isinstance(error, PermissionError) or error.errno == errno.ENOKEY, error
        return "denied"


class Office(Cluster):
    """`obstacles` maps each path that a backup may omit to the function that removes the obstacle."""

    def __init__(self, draw):
        super().__init__("office")
        self.draw, self.obstacles, self.count, self.has_rule = draw, {}, 0, False
        for user in USERS[1:]:
            self.command("admin", "user", "add", "--here", user)
        self.command("mkdir", "/office", "/team", "/hr", "/home", "/deep")
        for directory in "/office", "/team", "/home":
            self.command("share", "--manage", directory, "anna", "ben")
        self.command("share", "--private", "--write", "/hr", "anna")
        self.admin, self.anna, self.ben = (self.client(user) for user in USERS)
        self.tokens = {("anna", "/vault"): self.admin.create_vault("/vault")}
        self.command("share", "--manage", "/vault", "anna")
        self.anna.import_vault(self.tokens["anna", "/vault"])
        self.files = []
        for directory in "/office", "/team", "/hr", "/vault":
            self.files.append(self.write(self.anna, directory + "/first"))
        self.write(self.anna, "/office/large", 300000)

    def name(self, directory):
        self.count += 1
        return f"{directory}/{self.count}{self.draw.choice(ODD_NAMES)}"

    def write(self, client, path, size=None):
        with client.open(path, "wb") as file:
            file.write(self.draw.randbytes(self.draw.choice([0, 10, 5000, 70000]) + 1 if size is None else size))
        return path

    def change(self):
        """Does the work of an ordinary day."""
        self.files.append(self.write(self.anna, self.name(self.draw.choice(["/office", "/team", "/hr", "/vault"]))))
        path = self.draw.choice(self.files)
        action = self.draw.choice(["write", "remove", "rename", "chmod", "share"])
        if action == "write":
            self.write(self.anna, path)
        elif action == "chmod":
            self.anna.chmod(path, self.draw.choice([0o600, 0o755]))
        elif action == "share":
            self.command("unshare" if "ben" in self.command("share", "/hr") else "share", "/hr", "ben")
        elif not path.endswith("/first"):
            self.files.remove(path)
            if action == "remove":
                self.anna.remove(path)
            else:
                self.files.append(self.name(os.path.dirname(path)))
                self.anna.rename(path, self.files[-1])

    def rekey(self):
        token = self.tokens["anna", "/vault"] = self.command("rekey", "/vault", user="anna").strip()
        self.anna = self.client("anna")
        self.obstacles["/vault"] = lambda: self.client().import_vault(token)

    def own_vault(self):
        path = self.name("/home")
        token = self.tokens["ben", path] = self.ben.create_vault(path)
        self.write(self.ben, path + "/diary")
        self.obstacles[path] = lambda: self.client().import_vault(token)

    def reused_path(self):
        path = self.name("/home")
        self.admin.create_vault(path)
        self.admin.rmdir(path)
        self.anna.mkdir(path)
        self.write(self.anna, path + "/ordinary")
        self.obstacles[path] = lambda: self.command("vault", "forget", "--force", path)

    def sparse(self):
        path = self.name("/office")
        with self.mounted() as mount:
            with open(mount + path, "wb") as file:
                file.truncate(self.draw.choice([1 << 50, 1 << 60]))
                file.seek(self.draw.choice([0, 1 << 45]))
                file.write(b"data")
            os.link(mount + path, mount + path + "2")
        for name in path, path + "2":
            self.obstacles[name] = lambda name=name: self.admin.remove(name)

    def deep_file(self, length):
        self.count += 1
        top = f"/deep/{self.count:03}"
        directory = top + ("/" + "d" * 254) * 15 + "/" + "e" * 100
        self.admin.makedirs(directory)
        return top, self.write(self.admin, f"{directory}/".ljust(length, "f"))

    def long_path(self):
        _, path = self.deep_file(self.draw.choice([4087, 4092, 4096]))
        self.obstacles[path] = lambda: self.admin.remove(path)

    def overlong_path(self):
        top, path = self.deep_file(4086)
        moved = top.ljust(40, "m")
        self.admin.rename(top, moved)
        self.obstacles[moved + os.path.dirname(path)[len(top):]] = lambda: self.admin.rename(moved, top)

    def extremes(self):
        """Creates entries at the limits, which a backup must include."""
        self.deep_file(4086)
        self.admin.symlink("t" * self.draw.choice([4095, 4096]), self.name("/office"))
        path = self.write(self.anna, self.name("/office").ljust(len("/office/") + 255, "n"))
        self.admin.makedirs(self.name("/deep") + "/d" * 20)
        with self.mounted() as mount:
            os.setxattr(mount + path, "user." + "x" * 250, self.draw.randbytes(65000))
            users = b"".join(struct.pack("<HHI", 2, 4, uid) for uid in range(1000, 1500))
            others = b"".join(struct.pack("<HHi", tag, 4, -1) for tag in (4, 16, 32))
            os.setxattr(mount + path, "system.posix_acl_access", struct.pack("<IHHi", 2, 1, 6, -1) + users + others)
            os.utime(mount + path, (0, self.draw.choice([-2**31, 2**33])))
            os.link(mount + "/team/first", mount + self.name("/office"))
            os.mkfifo(mount + self.name("/office"))
            os.truncate(mount + self.write(self.anna, self.name("/office")), 1 << 21)

    def rule(self):
        """Adds a notification rule, whose webhook a new cluster lacks. No gateway runs, so no event is sent."""
        if not self.has_rule:
            self.command("mkdir", "/bucket")
            for words in ("register", "app", "0"), ("rule", "/bucket", "app"):
                run(os.environ["NIGHTS_EVENTS"], *words, env={**os.environ, "DFS_CONFIG": self.config})
        self.has_rule = True
