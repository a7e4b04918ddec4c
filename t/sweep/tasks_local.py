# SPDX-License-Identifier: MPL-2.0
"""The rows of the failure sweep in which the system calls of dfs-client on local files fail."""
import os

from engine import LARGE, Task, main
from faults import LOCAL_CLIENT, FileFaults

TREE = {"src/a": b"new a", "src/d/large": LARGE, "src/hr/pay": b"salaries"}
OLD_COPY = {"dst/a": b"an older a", "dst/d/large": LARGE, "dst/extra/x": b"extra"}
PROPERTIES = "ln src/a src/hard && ln -s a src/soft && chmod 700 src/hr && setfattr -n user.note -v text src/a && " \
             "setfacl -m u:12345:r,g::-,o::- src/hr/pay && touch -d @1000000000 src/a"


def command(name, prepare, script, **options):
    return Task(name, prepare, lambda place: place.shell(LOCAL_CLIENT + script), injector=FileFaults, **options)


def upload(place):
    place.store_local(TREE)
    place.store(OLD_COPY)


def download(place):
    place.store(TREE)
    place.store_local(OLD_COPY)


def archive_upload(place):
    upload(place)
    place.shell(PROPERTIES)


def archive_download(place):
    place.store_local(TREE | OLD_COPY)
    place.shell(PROPERTIES + " && dfs-client sync -q -aHAX src :$TOP/ && rm -r src")


def properties(top):
    facts = {("links", "a"): os.stat(top + "/a").st_nlink}
    for name in "a", "hr/pay":
        if os.path.exists(f"{top}/{name}"):
            facts["attributes", name] = sorted(os.listxattr(f"{top}/{name}"))
    if facts.get(("attributes", "hr/pay")) == [] and os.stat(top + "/hr/pay").st_mode & 0o040:
        facts["exposed", "hr/pay", "to its group"] = True
    return facts


def stored_properties(place):
    place.shell("rm -rf ../copy && dfs-client sync -q -aHAX :$TOP/dst/ ../copy")
    return place.state() | properties(place.local + "/../copy")


def local_properties(place):
    return place.state() | properties(place.local + "/dst")


main([
    command("put", upload, "put -q -r src/. $TOP/dst"),
    command("put-file", upload, "put -q src/d/large $TOP/dst/a"),
    command("sync-up", upload, "sync -q --delete src/ :$TOP/dst"),
    command("sync-up-checksum", upload, "sync -q --delete --checksum src/ :$TOP/dst"),
    command("sync-up-archive", archive_upload, "sync -q -aHAX --delete src/ :$TOP/dst", observe=stored_properties),
    command("get", download, "get -q -r $TOP/src/. dst"),
    command("get-file", download, "get -q $TOP/src/d/large dst/a"),
    command("cat", download, "cat $TOP/src/d/large >dst/new"),
    command("sync-down", download, "sync -q --delete :$TOP/src/ dst"),
    command("sync-down-ignore-existing", download, "sync -q --ignore-existing :$TOP/src/ dst"),
    command("sync-down-archive", archive_download, "sync -q -aHAX --delete :$TOP/src/ dst", observe=local_properties),
])
