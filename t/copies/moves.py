# SPDX-License-Identifier: MPL-2.0
"""States who can move each setting if the move is not one rename. doc/reference/semantics.md has the same rules.

table.py lets a command either keep or report a property. This table states which of the two happens."""
import dataclasses
import itertools
from typing import Iterator

from reports import LOSSES, move_loses
from table import Case, Directory

# A cell says who can move the tree, which then keeps the setting. Every other move is refused because it would lose
# the setting in the last column, and changes nothing.
#
# all: every interface      libdfs: all but the mount, where mv(1) would copy      -: does not apply
# admin and admin-libdfs: the same, but not for a user who may only write
TABLE = """
              in-bucket     into-bucket  out-of-bucket  across-keys   out-of-modes
shares        admin         admin        admin          admin-libdfs  admin-libdfs  shares
closed        admin-libdfs  admin        admin          admin-libdfs  admin-libdfs  private flag
enforced      admin-libdfs  admin        admin          admin-libdfs  admin-libdfs  enforced modes
public        none          none         none           none          none          public grants
quota         admin         admin        admin          admin-libdfs  admin-libdfs  quota
history-lock  all           all          all            none          none          history lock
access-key    none          none         none           none          none          program and access keys
file-policy   all           all          all            libdfs        libdfs        policy
user          all           all          all            admin-libdfs  admin-libdfs  owner
file-mode     all           all          all            all           admin-libdfs  enforced modes
managed-key   none          none         none           libdfs        admin-libdfs  encryption key
versioning    -             none         -              none          none          bucket settings
object-lock   -             none         -              none          none          bucket settings
lifecycle     -             none         -              none          none          bucket settings
"""
HEADER, *ROWS = (line.split(maxsplit=6) for line in TABLE.strip().splitlines())
CELLS = {row[0]: dict(zip(HEADER + ["loss"], row[1:], strict=True)) for row in ROWS}
ROUTES = {"in-bucket": ("versioning", "same"), "into-bucket": ("none", "versioning"), "out-of-bucket": ("lifecycle", "none"),
          "across-keys": ("none", "managed-key"), "out-of-modes": ("enforced", "none")}
# The check of permissions, and that of object locks, can refuse a move before the brokers look for losses.
OTHER_REASONS = {"closed": LOSSES["PRIVATE"], "enforced": LOSSES["ENFORCED_MODES"],
                 "object-lock": move_loses("bucket settings") + "|a bucket with object lock, so it cannot move"}
WAYS = [(name, role) for role in ("user", "admin") for name in ("mv", "mount-mv", "fsspec-mv", "web-rename")]


@dataclasses.dataclass
class Move(Case):
    """One setting can refuse the move, so each cell has its own tree."""
    reason: str = ""  # for the refusal, if the table requires one

    def refusals(self) -> Iterator[str]:
        yield from filter(None, [self.reason])

    def duty(self, name: str) -> str:
        return "refused" if self.reason else "kept"


def may_move(who: str, name: str, role: str) -> bool:
    return who != "none" and (role == "admin" or "admin" not in who) and (name != "mount-mv" or "libdfs" not in who)


def sample(what: str, column: str, turn: int) -> list[tuple[str, str]]:
    """Takes turns with the ways to move. An exception to a refusal is checked for both methods too."""
    who, ways = CELLS[what][column], {WAYS[(turn + list(CELLS).index(what) + 3 * HEADER.index(column)) % len(WAYS)]}
    if column in ("in-bucket", "across-keys") and who != "none":
        ways.add(("mv", "admin" if "admin" in who else "user"))
    return sorted(ways)


def cases(turn: int, is_complete: bool) -> Iterator[Case]:
    for column, (what, row) in itertools.product(HEADER, CELLS.items()):
        for name, role in [] if row[column] == "-" else WAYS if is_complete else sample(what, column, turn):
            yield Move(name, role, *ROUTES[column], Directory(set(), [Directory({what})]), is_plain=True,
                       reason="" if may_move(row[column], name, role) else OTHER_REASONS.get(what, move_loses(row["loss"])))
