# SPDX-License-Identifier: MPL-2.0
"""The rows of table.py: everything that belongs to a directory or file, or refers to one."""
import ctypes
import hashlib
import os
import re
import struct
import subprocess

from cell import HOME, LARGE, client, module, query, read, run, wait_for, write


class Attachment:
    variants = ("small",)  # the kinds of cell in which the row is checked

    def __init__(self, cell):
        self.cell = cell

    def set_old(self):
        """Runs before the restore point."""

    def set_current(self):
        """Runs between the restore point and the operation."""

    def release(self):
        pass

    @property
    def dir(self):
        return self.cell.result + "/d"

    @property
    def file(self):
        return self.cell.result + "/d/f"


def outcome(value, old, current):
    return "kept" if value == current else "old" if value == old else "none"


def kept_if(condition):
    return "kept" if condition else "none"


class Permissions(Attachment):
    def set_old(self):
        client("share", self.cell.dir, "anna")

    def set_current(self):
        client("unshare", self.cell.dir, "anna")
        client("share", self.cell.dir, "bob")

    def observe(self):
        names = {share["who"] for share in self.cell.query("share", self.dir)["shares"]}
        return outcome(names & {"anna", "bob"}, {"anna"}, {"bob"})


class BucketPolicy(Attachment):
    """The directory is no bucket of the gateway, so libdfs sets the grant. The column `rename` moves its parent."""

    def set_current(self):
        library = ctypes.CDLL(os.environ["DFS_LIBRARY"])
        library.dfs_open.restype = ctypes.c_void_p
        handle, grant = ctypes.c_void_p(library.dfs_open(None, None)), ctypes.create_string_buffer(struct.pack("PI?", 0, 1, True))
        policy = ctypes.create_string_buffer(struct.pack("PN", ctypes.addressof(grant), 1), 64)
        assert library.dfs_public_set(handle, self.cell.dir.encode(), policy, None) == 0
        library.dfs_close(ctypes.byref(handle))

    def observe(self):
        return kept_if("public" in self.cell.query("share", self.dir))


class Private(Attachment):
    def set_current(self):
        client("share", self.cell.dir, "--private")

    def observe(self):
        return kept_if(self.cell.query("share", self.dir)["private"])


class EnforcedModes(Attachment):
    variants = ("enforcing",)

    def set_old(self):
        module().chmod(self.cell.dir, 0o777)
        module().chmod(self.cell.file, 0o666)

    def set_current(self):
        client("share", self.cell.dir, "--enforce-modes")

    def observe(self):
        return kept_if(self.cell.query("share", self.dir)["modes_enforced"])


class Revocation(Attachment):
    """Revoking a permission on the result also closes the history of the original."""

    def set_old(self):
        client("share", self.cell.dir, "carl")

    def may_read(self):
        return client("--user", "carl", "cat", "--at", self.cell.at, self.cell.file, check=False).stdout == b"old"

    def observe(self):
        assert self.may_read()
        self.cell.ask("unshare", self.dir, "carl")
        return kept_if(not self.may_read())


class Quota(Attachment):
    def set_old(self):
        client("quota", self.cell.dir, "1000000")

    def set_current(self):
        client("quota", self.cell.dir, "2000000")

    def observe(self):
        return outcome([quota["quota_bytes"] for quota in self.cell.query("quota", self.dir)], [1000000], [2000000])


class Policy(Attachment):
    """Each policy has a replica count of its own."""

    def set_old(self):
        client("admin", "policy", "assign", "four", self.cell.dir)

    def set_current(self):
        client("admin", "policy", "assign", "two", self.cell.dir)

    def observe(self):
        return outcome(self.cell.stat(self.dir).replicas, 4, 2)


class AccessKey(Attachment):
    def set_old(self):
        client("key", "add", self.cell.name, "--dir", self.cell.dir)

    def observe(self):
        return kept_if(self.cell.ask("--user", self.cell.name, "cat", self.file).returncode == 0)


class RateLimit(Attachment):
    """A limit belongs to a user, group or key of one cluster. No operation on files changes it."""

    @property
    def key(self):
        return self.cell.name + "-limited"

    def set_old(self):
        client("key", "add", self.key, "--dir", self.cell.dir)
        client("admin", "limit", self.key, "--ops", "1000")

    def set_current(self):
        client("admin", "limit", self.key, "--ops", "2000")

    def observe(self):
        rates = [row["ops_per_second"] for row in self.cell.query("admin", "limit", "list") if row["name"] == self.key]
        return outcome(rates, [1000], [2000])


class Mount(Attachment):
    """A mount of the directory shows the files of the result, and its own history."""
    point = None

    def set_old(self):
        os.mkdir(self.cell.name)
        run("dfs-mount", self.cell.dir, os.path.abspath(self.cell.name))
        self.point = self.cell.name

    def observe(self):
        assert self.cell.ask("mkdir", self.dir + "/probe").returncode == 0
        if not os.path.exists(self.point + "/probe"):
            return "none"
        assert run("cat", f"{self.point}/.at/{self.cell.at}/f").stdout == b"old"
        return "kept"

    def release(self):
        if self.point:
            run("umount", self.point)


class Mirror(Attachment):
    """The other cluster follows the path of the directory."""

    def __init__(self, cell):
        super().__init__(cell)
        self.path = "/mirror-" + cell.name

    def state(self):
        return next(tree["here"] for tree in query(*HOME, "trees") if tree["path"] == self.path)

    def set_current(self):
        client(*HOME, "admin", "tree", "follow", "away:" + self.cell.dir, self.path)
        wait_for(lambda: self.state() == "follower")

    def observe(self):
        if client("put", "-", self.cell.dir + "/later", check=False).returncode != 0:
            return wait_for(lambda: self.state() == "stuck" and "stuck")
        wait_for(lambda: read(self.path + "/later", HOME) is not None)
        wanted = read(self.cell.file)
        return wait_for(lambda: read(self.path + "/f", HOME) == wanted and "kept")

    def release(self):
        client(*HOME, "admin", "tree", "forget", self.path, check=False)


class FileReplicas(Attachment):
    def set_old(self):
        client("admin", "policy", "assign", "four", self.cell.file)

    def set_current(self):
        client("put", "--replicas", "3", "-", self.cell.file, data=b"old")

    def observe(self):
        return outcome(self.cell.stat(self.file).replicas, 4, 3)


class FileOwner(Attachment):
    def observe(self):
        return kept_if(self.cell.stat(self.file).owner == "owner")


class FileLock(Attachment):
    holder = None

    def set_current(self):
        self.holder = subprocess.Popen(["flock", "locks" + self.cell.file, "sh", "-c", "echo; read line"],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.holder.stdout.readline()

    def observe(self):
        return kept_if(not self.cell.cluster and run("flock", "-n", "-E", "9", "mnt" + self.file, "true", check=False).returncode == 9)

    def release(self):
        if self.holder:
            self.holder.communicate(b"\n")


class FileMode(Attachment):
    variants = ("small", "keyed")

    def set_old(self):
        os.chmod("mnt" + self.cell.file, 0o640)

    def set_current(self):
        os.chmod("mnt" + self.cell.file, 0o600)

    def observe(self):
        path = ("mnt-home" if self.cell.cluster else "mnt") + self.file
        return outcome(os.stat(path).st_mode & 0o7777, 0o640, 0o600)


class FileAttribute(Attachment):
    """Extended attributes are content."""
    variants = ("small", "keyed")

    def set_old(self):
        os.setxattr("mnt" + self.cell.file, "user.note", b"old")

    def set_current(self):
        os.setxattr("mnt" + self.cell.file, "user.note", b"current")

    def observe(self):
        path = ("mnt-home" if self.cell.cluster else "mnt") + self.file
        return outcome("user.note" in os.listxattr(path) and os.getxattr(path, "user.note"), b"old", b"current")


class Content(Attachment):
    variants = ("small", "keyed")

    def set_current(self):
        write(self.cell.file, b"current")

    def observe(self):
        return outcome(read(self.file, self.cell.cluster), b"old", b"current")


class StoredForm(Attachment):
    """Observes the replicas and shards of the result in the workers' volumes."""
    variants = ("large",)

    def copies(self, path, cluster=()):
        """Returns the part number and the stored size of each copy of the file's only chunk."""
        config, workers = (HOME[1], "w1") if cluster else (os.environ["DFS_CONFIG"], "w1 w2 w3")
        chunk, = query(*cluster, "explain", path)
        script = f'mkdir -p "$1" && cd "$1" && . "$STRIPES" && for worker in {workers}; do copies_on $worker || exit; done'
        lines = run("env", "DFS_CONFIG=" + config, "sh", "-c", script, "sh", self.cell.name).stdout.decode().splitlines()
        return [(int(part), int(size)) for _, digest, part, size in map(str.split, lines) if digest == chunk["id"]]

    def is_coded(self, path, cluster=()):
        """Returns whether the chunk has no replica. Shards may outlast the return of replicas."""
        return min(self.copies(path, cluster))[0] > 0


class Code(StoredForm):
    """The directory and the file have the policy `packed`, which compresses and codes. No other policy does either."""

    def store(self, word):
        write(self.cell.file, self.cell.content(word))

    def set_old(self):
        client("admin", "policy", "assign", "-r", "packed", self.cell.dir)
        self.store("old")

    def set_current(self):
        self.store("current")
        wait_for(lambda: self.is_coded(self.cell.file))

    def observe(self):
        coded = self.cell.query("explain", self.file)[0]["policy"] == "packed"
        wait_for(lambda: self.is_coded(self.file, self.cell.cluster) == coded)
        return kept_if(coded)


class Compression(StoredForm):
    """A copy within a cluster shares the chunk, and thus its compression, whatever the policy of the copy is."""

    def observe(self):
        sizes = [size * (2 if part else 1) for part, size in self.copies(self.file, self.cell.cluster)]
        return kept_if(max(sizes) < LARGE * 3 // 4)


class CodedContent(StoredForm):
    def observe(self):
        content = read(self.file, self.cell.cluster)
        result = outcome(content, self.cell.content("old"), self.cell.content("current"))
        assert result != "none" or content == self.cell.content("new")
        return result


class Key(Attachment):
    """Encryption is convergent, so the chunk of a probe tells which key a directory has."""
    variants = ("keyed",)

    def probe(self, directory):
        content = self.cell.name.encode() * 2000
        write(directory + "/key-probe", content, self.cell.cluster)
        chunks = re.findall(rb"[0-9a-f]{64}", self.cell.ask("explain", "--json", directory + "/key-probe").stdout)
        assert chunks
        module(self.cell.cluster).remove(directory + "/key-probe")
        return None if hashlib.sha256(content).hexdigest().encode() in chunks else set(chunks)

    def set_old(self):
        self.chunks = self.probe(self.cell.dir)
        assert self.chunks

    def observe(self):
        chunks = self.probe(self.dir)
        return "none" if not chunks else "kept" if chunks == self.chunks else "new"


class Versioning(Attachment):
    """The directory is a bucket. The setting includes the version of the file that is older than it."""
    variants = ("versioned",)

    def set_old(self):
        client("bucket", "set", "--versioning", "enabled", self.cell.dir)

    def set_current(self):
        write(self.cell.file, b"current")

    def observe(self):
        if self.cell.query("bucket", "show", self.dir)["versioning"] == "off":
            return "none"
        assert self.cell.ask("version", "cat", self.file, "null").stdout == b"old"
        return "kept"


class ObjectLock(Attachment):
    """The lock is newer than the restore point. No operation may take the locked version from its address."""
    variants = ("locked",)

    def set_old(self):
        client("bucket", "set", "--object-lock", self.cell.dir)

    def set_current(self):
        client("version", "lock", "--retention", "compliance", "--for", "1d", self.cell.file)

    def observe(self):
        assert client("version", "cat", self.cell.file, "null").stdout == b"old"
        assert client("version", "remove", "--bypass-governance", self.cell.file, "null", check=False).returncode == 5
        return kept_if(self.cell.query("bucket", "show", self.dir)["object_lock"])


class Lifecycle(Attachment):
    variants = ("expiring",)

    def set_old(self):
        client("bucket", "rule", "add", "--expire-after", "100", self.cell.dir, "rule")

    def set_current(self):
        client("bucket", "rule", "add", "--expire-after", "200", self.cell.dir, "rule")

    def observe(self):
        days = [rule["expire_days"] for rule in self.cell.query("bucket", "show", self.dir)["rules"]]
        assert ("expires" in self.cell.query("stat", self.file)) == bool(days)
        return outcome(days, [100], [200])


ATTACHMENTS = {
    "permissions": Permissions, "private": Private, "enforced-modes": EnforcedModes,
    "revocation": Revocation, "bucket-policy": BucketPolicy, "quota": Quota, "policy": Policy,
    "access-key": AccessKey, "rate-limit": RateLimit,
    "mount": Mount, "mirror": Mirror, "file-replicas": FileReplicas, "file-owner": FileOwner,
    "file-lock": FileLock, "file-mode": FileMode, "file-attribute": FileAttribute, "content": Content,
    "code": Code, "compression": Compression, "coded-content": CodedContent, "key": Key,
    "versioning": Versioning, "object-lock": ObjectLock, "lifecycle": Lifecycle,
}
