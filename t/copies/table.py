# SPDX-License-Identifier: MPL-2.0
"""States what each command must keep. doc/reference/semantics.md has the same rules."""
import dataclasses
from typing import Iterator

from commands import AWAY, COMMANDS, DISK, Command
from properties import KEYS, PROTECTIONS
from reports import CANNOT_ENCRYPT, LOSSES, NO_VAULT_KEY, OTHER_VAULT, VAULT_NEEDS_ADMIN, WEAKER_KEY

# all, manager, admin: the property is kept for these users. For the others, the cell means "told".
# told: it is kept, or the command reports the loss. A move is then refused, unless it loses only a group that the
#       brokers do not enforce. A copy omits a protected directory.
# -:    the command does not copy the property, and need not say so. The result must still not be more open.
#
# The columns mv and mount are for moves that copy, and by-name is for the other moves within, into or out of a bucket.
TABLE = """
             put      get      up-a     down-a   cp       remote   mirror   mv       mount    by-name
managed-key  -        -        -        -        all      all      all      all      told     told
vault        -        -        -        -        all      admin    all      all      told     told
symlink      all      all      all      all      all      all      all      all      all      all
remote-link  -        told     -        told     told     told     all      told     told     told
fifo         told     told     all      all      all      all      all      all      all      all
device       told     told     admin    admin    admin    admin    all      admin    told     all
hard-link    -        -        all      all      -        -        all      -        -        -
holes        -        -        all      all      -        -        -        -        -        all
file-mode    all      all      all      all      all      all      all      all      all      all
file-time    all      all      all      all      all      all      all      all      all      all
owner        -        -        admin    admin    -        admin    all      admin    told     all
group        -        -        admin    admin    -        admin    all      admin    told     all
user         -        -        -        -        -        -        -        admin    told     all
set-id       -        -        admin    admin    -        admin    all      admin    told     all
file-acl     -        -        all      all      all      all      all      all      all      all
file-xattr   -        -        all      all      all      all      all      all      all      all
trusted      -        -        admin    admin    -        admin    all      admin    told     all
dir-mode     all      all      all      all      all      all      all      all      all      all
dir-acl      -        -        all      all      all      all      all      all      all      all
default-acl  -        -        all      all      all      all      all      all      all      all
dir-xattr    -        -        all      all      all      all      all      all      all      all
private      -        told     -        told     manager  manager  all      manager  told     manager
closed       -        told     -        told     admin    manager  all      admin    told     admin
enforced     -        -        -        -        admin    admin    all      admin    told     admin
shares       -        -        -        -        -        -        -        manager  told     manager
public       -        -        -        -        -        -        -        told     told     told
quota        -        -        -        -        -        -        -        manager  told     manager
policy       -        -        -        -        -        -        -        all      told     all
versioning   -        -        -        -        -        -        all      told     told     told
dir-time     all      all      all      all      all      all      all      all      all      all
"""
HEADER, *ROWS = (line.split() for line in TABLE.strip().splitlines())
CELLS = {row[0]: dict(zip(HEADER, row[1:], strict=True)) for row in ROWS}
ROLES = ("user", "manager", "admin")  # A user has the write permission, and a manager also manages both sides.
# A boundary is a property of a directory above the source or the destination.
BOUNDARIES = ("managed-key", "vault", "versioning", "enforced", "default-acl")
NOT_IN_BUCKETS = KEYS | {"hard-link", "versioning"}
ACLS = {"file-acl", "dir-acl", "default-acl"}


@dataclasses.dataclass
class Directory:
    properties: set[str]
    children: list["Directory"] = dataclasses.field(default_factory=list)

    def walk(self) -> Iterator["Directory"]:
        yield self
        for child in self.children:
            yield from child.walk()

    def __str__(self) -> str:
        return "(" + " ".join([*sorted(self.properties), *map(str, self.children)]) + ")"


@dataclasses.dataclass
class Case:
    name: str  # of the command
    role: str
    leaves: str  # the boundary above the source, or "none"
    enters: str  # the boundary above the destination, "none", or "same" for the very directory of the source
    tree: Directory = dataclasses.field(default_factory=lambda: Directory(set()))
    existing: str = ""  # the destination has the "directories" of the tree, or also older "files", without any property
    fault: tuple[str, int, int] = ("", 0, 0)  # the arguments of BrokerFaults.start
    is_plain: bool = False  # the tree has no narrow mode of its own, and is older than the boundary above it
    is_repeated: bool = False  # the command merges into the directories that its failed run has created

    @property
    def command(self) -> Command:
        return COMMANDS[self.name]

    @property
    def user(self) -> str:
        return "admin" if self.role == "admin" else "anna"

    @property
    def above_dest(self) -> str:
        return self.leaves if self.enters == "same" else self.enters

    @property
    def keeps_old_modes(self) -> bool:
        """Enforced modes are the permissions of the destination, so an upload does not change those of existing entries."""
        return bool(self.existing) and self.command.column == "put" and self.enters == "enforced"

    def has(self, names: set[str]) -> bool:
        return any(directory.properties & names for directory in self.tree.walk())

    def crosses(self, *boundaries: str) -> bool:
        return self.leaves in boundaries or self.enters in boundaries

    @property
    def renames(self) -> bool:
        """The move need not copy any file."""
        return self.command.moves and (
            self.enters == "same" or not self.crosses(*KEYS) and (self.leaves != "enforced" or self.enters == "enforced"))

    @property
    def splits_links(self) -> bool:
        return self.enters == "versioning" and self.has({"hard-link"})

    def refusals(self) -> Iterator[str]:
        """Yields each reason for which the boundary alone lets the command fail."""
        if self.name.startswith("web") and self.crosses("vault"):
            yield NO_VAULT_KEY  # Servers have no vault keys.
        if self.name == "mirror" and self.enters == "vault":
            yield OTHER_VAULT
        if self.command.source is AWAY and self.enters == "versioning" and self.leaves in KEYS:
            yield CANNOT_ENCRYPT  # The copy would need its own key.
        if self.command.source is AWAY and self.existing and self.leaves in KEYS and self.enters not in (self.leaves, "vault"):
            yield CANNOT_ENCRYPT  # Only an empty directory can get a key.
        if self.name == "mirror" and self.enters == "versioning" and self.has(NOT_IN_BUCKETS - {"hard-link"}):
            yield f"{CANNOT_ENCRYPT}|{LOSSES['BUCKET']}"  # A stuck mirror shows only its first error.
        if self.name == "cp-remote" and self.leaves == "vault" and (self.role != "admin" or self.enters == "vault"):
            yield NO_VAULT_KEY if self.enters == "vault" else VAULT_NEEDS_ADMIN
        if self.name == "mount-mv" and self.splits_links:
            yield "has hard links"
        if self.name == "fsspec-copy" and self.leaves == "vault" != self.above_dest:
            yield LOSSES["VAULT"]
        if self.command.dest is not DISK and self.leaves == "enforced" != self.above_dest and (self.role != "admin" or self.name == "mount-mv"):
            yield LOSSES["ENFORCED_MODES"]
        if self.command.moves and self.leaves == "enforced" != self.above_dest != "vault" and self.tree.properties & KEYS:
            yield LOSSES["KEY"]  # The copy would lose the key of the source itself.
        if self.command.moves and self.leaves in KEYS and self.above_dest not in (self.leaves, "vault"):
            yield WEAKER_KEY

    def duty(self, name: str) -> str:
        """Returns "kept", "told" or "-" for a property."""
        column = "by-name" if self.renames and not self.splits_links else self.command.column
        cell = CELLS[name][column]
        if self.renames and not self.crosses("versioning"):
            if name == "public" and name in self.tree.properties:
                return "-"  # A bucket policy ends when its own directory is renamed.
            return "told" if name in ("closed", "enforced") and self.role != "admin" else "kept"
        if cell == "-" or (name, column, self.enters) == ("hard-link", "mirror", "versioning"):
            return "-"
        if name == "set-id" and column == "by-name" and self.role != "admin":
            return "-"  # A user who writes a new version of a file clears these bits.
        if name in ACLS and column == "cp" and self.above_dest == "default-acl":
            return "-"  # The default ACL limits those of the copy.
        if (name == "vault" and self.name.startswith("web")
                or (name, column, self.enters) == ("vault", "remote", "vault")  # This machine lacks the key of the source.
                or name in NOT_IN_BUCKETS and self.above_dest == "versioning"
                or name in ("dir-acl", "default-acl", "dir-xattr") and column == "cp" and (self.existing or self.is_repeated)
                or name == "dir-mode" and self.keeps_old_modes
                or (name, column) == ("hard-link", "up-a") and self.fault[0] in ("denial", "no-space")  # A refused link becomes a file.
                or name in KEYS and self.existing):
            return "told"
        if name in PROTECTIONS and self.command.moves and self.leaves == "versioning" and (column != "by-name" or self.name == "mount-mv"):
            return "told"  # The directory has to stay, because it protects old versions.
        return "kept" if cell == "all" or cell in ROLES[:ROLES.index(self.role) + 1] else "told"
