# SPDX-License-Identifier: MPL-2.0
"""What happens to each setting in a move that is not one rename. doc/reference/semantics.md has the same rules.

usage: moves.py BOUNDARY | --list
These are further columns of table.py. One setting can refuse the move, so each cell has its own tree."""
import concurrent.futures
import itertools
import os
import sys

from attachments import ATTACHMENTS, Attachment, kept_if
from cell import Cell, Failed, client, run
from operations import python, web

# A cell says who can move the tree, which then keeps the setting. Every other move is refused with the word in the last
# column, and changes nothing.
#
# all: every interface      libdfs: all but the mount, where mv(1) would copy      -: does not apply
# admin and admin-libdfs: the same, but not for a user who may only write
TABLE = """
                in-bucket     into-bucket  out-of-bucket  across-keys   out-of-modes
permissions     admin         admin        admin          admin-libdfs  admin-libdfs  shares
private         admin-libdfs  admin        admin          admin-libdfs  admin-libdfs  private
enforced-modes  admin-libdfs  admin        admin          admin-libdfs  admin-libdfs  modes
bucket-policy   none          none         none           none          none          public
quota           admin         admin        admin          admin-libdfs  admin-libdfs  quota
history-lock    all           all          all            none          none          lock
access-key      none          none         none           none          none          access
file-replicas   all           all          all            libdfs        libdfs        policy
file-owner      all           all          all            admin-libdfs  admin-libdfs  owner
file-mode       all           all          all            all           admin-libdfs  modes
key             none          none         none           libdfs        admin-libdfs  lose
versioning      -             none         -              none          none          bucket
object-lock     -             none         -              none          none          bucket
lifecycle       -             none         -              none          none          bucket
"""
HEADER, *ROWS = (line.split() for line in TABLE.strip().splitlines())
EXPECTED = {row[0]: dict(zip(HEADER + ["word"], row[1:], strict=True)) for row in ROWS}
# These rows of table.py follow from the permissions or the policy, or are neither a protection nor a limit of the tree.
OTHER_ROWS = {"revocation", "code", "compression", "coded-content", "rate-limit", "mount", "mirror", "file-lock", "file-attribute"}
OTHER_ROWS |= {"content", "policy"}  # t/copies/table.py has these.
MOVE = {
    "client": lambda user, old, new: client("--user", user, "mv", old, new),
    "mount": lambda user, old, new: run("mv", f"mnt-{user}{old}", f"mnt-{user}{new}"),
    "fsspec": lambda user, old, new: python(f"import dfs.spec; dfs.spec.DfsFileSystem(user={user!r}).mv({old!r}, {new!r}, recursive=True)"),
    "web": lambda user, old, new: web("POST", f"rename?path={old}&to={new}", cookies="cookies-" + user),
}
WAYS = list(itertools.product(("mover", "admin"), MOVE))


class HistoryLock(Attachment):
    def set_current(self):
        client("admin", "policy", "assign", "-r", "held", self.cell.dir)

    def observe(self):
        return kept_if(self.cell.query("stat", self.file)["policy"] == "held")


KINDS = ATTACHMENTS | {"history-lock": HistoryLock}


def make_boundary(boundary, top):
    """Returns the directory into which the tree in `top` moves."""
    dest = top if boundary == "in-bucket" else top + "-to"
    client("mkdir", "-p", *["--encrypt", "managed"] * (boundary == "across-keys"), dest)
    if boundary in ("in-bucket", "into-bucket"):
        client("bucket", "set", "--versioning", "enabled", dest)
    elif boundary == "out-of-bucket":
        client("bucket", "rule", "add", "--expire-after", "100", top, "rule")
    elif boundary == "out-of-modes":
        client("share", top, "--enforce-modes")
    return dest


def may_move(who, user, interface):
    return who != "none" and (user == "admin" or "admin" not in who) and (interface != "mount" or "libdfs" not in who)


def remains(cell, boundary, name):
    """Describes the rest of the source. A directory that protects old versions stays, without its files."""
    guards = boundary == "in-bucket" and name in ("private", "enforced-modes")
    if guards and not cell.ask("stat", cell.dir).stdout:
        return "the old versions have lost their protection"
    return cell.ask("stat", cell.file if guards else cell.tree).stdout


def check(boundary, name, user, interface):
    """Returns a description of the fault, if there is one."""
    who, variant = EXPECTED[name][boundary], "keyed" if name == "key" else "small"
    cell = Cell(f"m{HEADER.index(boundary)}-{name}-{user}", interface, variant, user, "owner" if name == "file-owner" else user)
    row = KINDS[name](cell)
    row.set_old()
    row.set_current()
    dest = make_boundary(boundary, cell.top)
    before = client("ls", "-lR", cell.top, dest).stdout
    try:
        MOVE[interface](user, cell.tree, dest + "/u")
        cell.result = dest + "/u"
        fault = "the move was not refused" if not may_move(who, user, interface) else remains(cell, boundary, name)
    except Failed as failure:
        word = "Permission denied" if interface == "mount" else EXPECTED[name]["word"]
        explained = word in str(failure.args[2:]).replace(cell.name, "")
        unchanged = client("ls", "-lR", cell.top, dest).stdout == before
        fault = (may_move(who, user, interface) or not explained or not unchanged) and f"{unchanged=} after {failure}"
    fault = fault or (row.observe() != "kept" and "the setting is lost")
    return fault and f"{name} {boundary} through {interface} as {user}: {fault}"


def sample(boundary, name):
    """Takes turns with the ways to move. An exception to a refusal is checked for both methods too."""
    ways = {WAYS[(list(EXPECTED).index(name) + 3 * HEADER.index(boundary)) % len(WAYS)]}
    if boundary in ("in-bucket", "across-keys") and EXPECTED[name][boundary] != "none":
        ways.add(("admin" if "admin" in EXPECTED[name][boundary] else "mover", "client"))
    return ways


def main(boundary):
    assert EXPECTED.keys() | OTHER_ROWS == KINDS.keys(), "the table lacks a row"
    if boundary == "--list":
        print(*HEADER)
        return
    os.umask(0o022)
    runs = [(name, *way) for name in EXPECTED if EXPECTED[name][boundary] != "-"
            for way in (WAYS if os.environ.get("DFS_LONG") else sample(boundary, name))]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        sys.exit("\n".join(filter(None, pool.map(lambda arguments: check(boundary, *arguments), runs))) or 0)


main(sys.argv[1])
