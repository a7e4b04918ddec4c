# SPDX-License-Identifier: MPL-2.0
"""The rows of the failure sweep for the commands of dfs-client."""
import json

from engine import LARGE, SMALL, Task, main
from state import connect, query

TREE = {"src/a": b"new a", "src/d/large": LARGE, "src/hr/pay": b"salaries"}
OLD_COPY = {"dst/a": b"an older a", "dst/d/large": LARGE, "dst/extra/x": b"extra"}


def command(name, prepare, script, user="anna", **options):
    return Task(name, prepare, lambda place: place.shell("dfs-client " + script, user), **options)


def upload(place):
    place.store_local(TREE)
    place.store(OLD_COPY)


def one_upload(data):
    def prepare(place):
        place.store_local({"file": data})
        place.store(OLD_COPY)
    return prepare


def download(place):
    place.store(TREE)
    place.store_local(OLD_COPY)


def archive_upload(place):
    upload(place)
    place.shell("ln src/a src/hard && ln -s a src/soft && chmod 700 src/hr")


def split_links(place):
    archive_upload(place)
    place.shell("dfs-client sync -q src/ :$TOP/dst")


def archive_download(place):
    archive_upload(place)
    place.store_local(OLD_COPY)
    place.shell("dfs-client sync -q -a src :$TOP/")


def tree(place):
    place.store(TREE)
    place.shell("dfs-client share --private --write $TOP/src/hr anna", "admin")


def damaged_tree(place):
    """Leaves the version of the intact tree in a file next to the local directory."""
    tree(place)
    place.store({"mark": b""})
    place.store_local({"../at": b"%d" % connect().stat(place.top + "/mark").version})
    place.store({"src/a": b"newer work", "src/added": b"added"})
    connect().rmtree(place.top + "/src/hr")
    connect().remove(place.top + "/src/d/large")


def bucket(place):
    place.shell("dfs-client bucket set -q --versioning enabled $TOP", "admin")
    place.store(TREE)
    place.store({"src/a": b"the second version", "kept": b"kept"})


def deleted_version(place):
    bucket(place)
    path = place.top + "/src/a"
    oldest = connect().versions(path)[-1].version_id
    place.store_local({"../old": f"--at {connect().stat(path).version} {path} {oldest}".encode()})
    connect().remove_version(path, oldest)


def encrypted(place):
    connect().mkdir_encrypted(place.top + "/src")
    place.store(TREE)


def versions(place):
    return place.state() | {("version", row["key"], row["size"]): True for row in query("version", "list", place.top)}


def listed(field):
    """Observes one more field of each entry."""
    return lambda place: place.state() | {(field, entry.path.removeprefix(place.top)): getattr(entry, field)
                                          for entry in connect().scandir(place.top, recursive=True)}


def hard_links(place):
    return place.state() | {("links", "dst/a"): query("stat", place.top + "/dst/a")["links"]}


def rewritten(place):
    """A file loses its digest when it is encrypted again."""
    return place.state() | {("rewritten", name): not query("stat", f"{place.top}/{name}").get("sha256_tree") for name in TREE}


def settings_file(place):
    """The permission on src would open src/hr if the private flag of that directory were missing."""
    place.store(TREE)
    place.shell("dfs-client share --private $TOP", "admin")
    directories = [{"path": place.top + "/src", "permissions": [{"name": "ben", "permission": "read"}]},
                   {"path": place.top + "/src/hr", "private": True}, {"path": place.top + "/src/new", "encryption": "managed"}]
    place.store_local({"../settings": json.dumps({"dfs_settings": 1, "directories": directories, "entries": 1}).encode(),
                       "../entries": json.dumps({"path": place.top + "/src/a", "owner": "ben"}).encode()})


def exported(place):
    settings = json.loads(place.shell("dfs-client admin settings export", "admin"))
    return settings["users"], settings["policies"], [row for row in settings["directories"] if "TOP" in row["path"]]


main([
    Task("settings-export", tree, exported, cleanup=lambda place: connect().rmtree(place.top)),
    command("settings-import", settings_file, "admin settings import -q --entries ../entries ../settings", "admin",
            observe=listed("owner")),
    command("put", upload, "put -q -r src/. $TOP/dst"),
    command("put-new", upload, "put -q -r src/. $TOP/new", paths={"placed"}),
    command("put-carried", one_upload(SMALL), "put -q file $TOP/dst/a", paths={"carried"}),
    command("put-over-budget", one_upload(LARGE[:65000]), "put -q file $TOP/dst/a", paths={"carried", "placed"}),
    command("put-into", upload, "put -q -r src $TOP/dst"),
    command("get", download, "get -q -r $TOP/src/. dst"),
    command("sync-up", upload, "sync -q --delete src/ :$TOP/dst"),
    command("sync-up-checksum", upload, "sync -q --checksum src/ :$TOP/dst"),
    command("sync-up-ignore-existing", upload, "sync -q --ignore-existing src/ :$TOP/dst"),
    command("sync-up-archive", archive_upload, "sync -q -aH --delete src/ :$TOP/dst", observe=hard_links),
    command("sync-up-joined-links", split_links, "sync -q -H src/ :$TOP/dst", observe=hard_links),
    command("sync-down", download, "sync -q --delete :$TOP/src/ dst"),
    command("sync-down-checksum", download, "sync -q --checksum :$TOP/src/ dst"),
    command("sync-down-archive", archive_download, "sync -q -a --delete :$TOP/src/ dst"),
    command("ls", tree, "ls -R $TOP"),
    command("find", tree, "find '*a*' $TOP"),
    command("du", tree, "du $TOP/src"),
    command("cat", tree, "cat $TOP/src/a $TOP/src/d/large"),
    command("verify", tree, "verify --json $TOP", "admin"),
    command("diff", damaged_tree, "diff $(cat ../at) $TOP/src"),
    command("rm", tree, "rm -rf $TOP/src/d $TOP/src/hr"),
    command("rm-bucket", bucket, "rm -rf $TOP/src", observe=versions),
    command("rm-purge", bucket, "rm -q -rf --purge $TOP/src", "admin", observe=versions),
    command("version-remove", bucket, "version remove -q --all $TOP/src", observe=versions),
    command("version-restore", deleted_version, "version restore -q $(cat ../old)", observe=versions),
    command("rule-preview", bucket, "bucket rule add --dry-run --json --expire-on 2020-01-01 $TOP rule"),
    command("chmod", tree, "chmod -q -R 750 $TOP/src"),
    command("chown", tree, "chown -q -R ben $TOP/src", "admin", observe=listed("owner")),
    command("policy-assign", tree, "admin policy assign -q -r two $TOP/src", "admin", observe=listed("replicas")),
    command("restore", damaged_tree, "restore -q --at $(cat ../at) $TOP/src"),
    command("restore-missing", damaged_tree, "restore -q --missing --at $(cat ../at) $TOP/src"),
    command("rekey", encrypted, "rekey -q --rewrite $TOP/src", "admin", observe=rewritten),
])
