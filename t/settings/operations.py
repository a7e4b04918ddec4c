# SPDX-License-Identifier: MPL-2.0
"""The columns of table.py: each operation that replaces, moves, copies or removes, through each interface that has it."""
import os
import sys

from cell import HOME, Cell, client, module, python, run, write


def s3(method, path, data=b"", *options):
    key = os.environ["AWS_ACCESS_KEY_ID"] + ":" + os.environ["AWS_SECRET_ACCESS_KEY"]
    run("curl", "-sS", "--fail-with-body", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", key, "-X", method,
        "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", *options, "--data-binary", "@-", os.environ["S3"] + path, data=data)


def web(method, request, data=b""):
    run("curl", "-sS", "--fail-with-body", "-b", "cookies", "-H", "X-Dfs: 1", "-X", method, "--data-binary", "@-",
        os.environ["WEB"] + "/api/1/" + request, data=data)


def one_by_one(remove_file, remove_directory):
    def remove(cell):
        remove_file(cell.file)
        remove_directory(cell.dir)
        remove_directory(cell.tree)
    return remove


REMOVE = {
    "client": lambda cell: client("rm", "-r", cell.tree),
    "mount": lambda cell: run("rm", "-rf", "mnt" + cell.tree),
    # S3 removes no directory with settings, as the column "empty" shows.
    "s3": one_by_one(lambda path: s3("DELETE", path), lambda path: client("rmdir", path)),
    "python": one_by_one(lambda path: python(module().remove, path), lambda path: python(module().rmtree, path)),
    "web": one_by_one(*[lambda path: web("POST", "remove?path=" + path)] * 2),
}
RENAME = {
    "client": lambda old, new: client("mv", old, new),
    "mount": lambda old, new: run("mv", "mnt" + old, "mnt" + new),
    "python": lambda old, new: python(module().rename, old, new),
    "web": lambda old, new: web("POST", f"rename?path={old}&to={new}"),
}
WRITE = {
    "client": lambda path, data: client("put", "-", path, data=data),
    "mount": lambda path, data: run("tee", "mnt" + path, data=data),
    "s3": lambda path, data: s3("PUT", path, data),
    "s3-copy": lambda path, data: (s3("PUT", path + "2", data), s3("PUT", path, b"", "-H", f"x-amz-copy-source: {path}2")),
    "python": lambda path, data: python(write, path, data),
    "web": lambda path, data: web("PUT", "file?replace=1&path=" + path, data),
}


def elsewhere(cell):
    cell.result = cell.top + "/u"
    return cell.result


def restore(cell):
    client("restore", "--at", cell.at, cell.tree)


def undelete(interface, cell):
    REMOVE[interface](cell)
    if interface == "web":
        web("POST", "restore?path=" + cell.tree)
    else:
        assert b" with 1 file;" in client("restore", cell.tree).stdout


def recreate(interface, cell):
    """Restores into a new directory of the same name."""
    REMOVE[interface](cell)
    module().makedirs(cell.dir, exist_ok=True)
    restore(cell)


def rename(interface, cell):
    RENAME[interface](cell.tree, elsewhere(cell))


def exchange(cell: Cell) -> None:
    client("mkdir", elsewhere(cell))
    run(sys.executable, "-BS", os.path.dirname(__file__) + "/../mount/exchange.py", "mnt" + cell.result, "mnt" + cell.tree)
    client("rmdir", cell.tree)


def fetch(cell):
    """Copies to another cluster."""
    cell.cluster = HOME
    client(*HOME, "mkdir", cell.top)
    client(*HOME, "cp", "-r", "away:" + cell.tree, cell.tree)


def overwrite(interface, cell):
    WRITE[interface](cell.file, cell.content("new"))


def rename_over(interface, cell):
    WRITE[interface](cell.dir + "/new", cell.content("new"))
    RENAME[interface](cell.dir + "/new", cell.file)


def delete(interface, cell):
    """Deletes the tree, and creates the same names again."""
    REMOVE[interface](cell)
    module().makedirs(cell.dir, exist_ok=True)
    WRITE[interface](cell.file, cell.content("new"))


def empty(cell):
    """Deletes every key twice, as a repeated cleanup does, and stores the file again."""
    for path in (cell.file, cell.dir + "/", cell.tree + "/") * 2:
        s3("DELETE", path)
    s3("PUT", cell.file, cell.content("new"))


def through(interfaces, operation):
    return {name: lambda cell, name=name: operation(name, cell) for name in interfaces}


OPERATIONS = {
    "restore": {"client": restore},
    "undelete": through(REMOVE, undelete),
    "recreate": through(REMOVE, recreate),
    "restore-to": {"client": lambda cell: client("restore", "--at", cell.at, "--to", elsewhere(cell), cell.tree)},
    "rename": through(RENAME, rename),
    "copy": {"client": lambda cell: client("cp", "-r", cell.tree, elsewhere(cell))},
    "rewrite": {"mount": lambda cell: run("cp", "-r", "mnt" + cell.tree, "mnt" + elsewhere(cell))},
    "fetch": {"client": fetch},
    "overwrite": through(WRITE, overwrite),
    "rename-over": through(("client", "mount", "python"), rename_over),  # the web interface never replaces by a rename
    "delete": through(REMOVE, delete),
    "empty": {"s3": empty},
    "exchange": {"mount": exchange},
}
