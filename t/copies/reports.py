# SPDX-License-Identifier: MPL-2.0
"""The messages that count as the report of a loss, or as the reason for a refusal. Each one is a regular expression."""
import re

ERRNO = r"^mv: cannot move .*: Permission denied$"  # A mount can give only an error number.
NO_VAULT_KEY = "does not have the key of the vault|it is end-to-end encrypted|is end-to-end encrypted, so a gateway cannot read or write"
VAULT_NEEDS_ADMIN = "only an administrator of the destination cluster can copy a vault"
OTHER_VAULT = "the destination is in a vault whose key the source does not have"
CANNOT_ENCRYPT = ("the source is (encrypted|in a vault), but the destination (cannot|is not encrypted and not empty)"
                  "|inside a bucket with versioning or rules cannot have its own encryption key")
WEAKER_KEY = "the source is (end-to-end )?encrypted, but the destination is not|(item|move) would lose (its|the) encryption"
HIDDEN_BY_MODE = "its mode hides it from other users|its permissions hide it from other users"
UNREADABLE = ("no permission to read this directory|directories that you may not read|may not be listed by you"
              '|(/d00: |"text":")permission denied("|$)')  # The last form is for the top of the tree.
STAYS = "(empty directories stay here|an empty folder stays behind).* protect (the )?old versions"


def move_loses(text: str) -> str:
    return f"this move needs a copy, which would lose the {text}"


def loss(key: str, text: str, *others: str) -> str:
    """The command and Python use TEXT, and the web interface lists KEY."""
    return "|".join((rf"(cannot keep|the copy lacks) {text}\b", rf'"lost": {{[^}}]*"{key}":', *others))


OWNERSHIP = "some items have lost their owner, their group or the special rights of programs|^mv: failed to preserve ownership"
# The keys are the rows of client/lib/tree/property_table.h.
LOSSES = {
    "MODE": loss("modes", "the mode"),
    "OWNER": loss("owners", "the owner", move_loses("owner of"), OWNERSHIP),
    "GROUP": loss("groups", "the group", move_loses("group of"), OWNERSHIP),
    "SET_ID": loss("set_id", "the set-ID bits", move_loses("owner of"), OWNERSHIP),
    "ACL": loss("acls", "the ACL"),
    "DEFAULT_ACL": loss("default_acls", "the default ACL"),
    "XATTRS": loss("xattrs", "some extended attributes", "^mv: setting attribute .*: Operation not permitted$"),
    "LINKS": loss("hard_links", "the hard link"),
    "SPECIALS": loss("specials", "the special file", "skipping a socket, FIFO or device",
                     "not a regular file, directory or symlink", "cannot upload a (FIFO|character device)"),
    "KEY": loss("keys", "the encryption", move_loses("(directory's )?encryption key"), CANNOT_ENCRYPT),
    "VAULT": loss("vaults", "the end-to-end encryption", move_loses("(directory's )?encryption key"), CANNOT_ENCRYPT,
                  NO_VAULT_KEY, VAULT_NEEDS_ADMIN),
    "PRIVATE": loss("private", "the private setting", move_loses("private flag"), "you cannot make its copy private", UNREADABLE,
                    "contains a private directory that you may not change"),
    "ENFORCED_MODES": loss("enforced_modes", "the enforcement of modes", move_loses("enforced modes of"), HIDDEN_BY_MODE,
                           "contains the top of a tree with enforced modes"),
    "POLICY": loss("policies", "the policy", move_loses("policy of")),
    "BUCKET": loss("bucket_settings", "the bucket settings", move_loses("bucket settings of"),
                   "cannot copy the bucket's settings: a directory with versioning or rules cannot lie inside another"),
    "PERMISSIONS": loss("permissions", "the permissions", move_loses("shares of")),
    "PUBLIC": loss("public_grants", "the public grants", move_loses("public grants of")),
    "QUOTA": loss("quotas", "the quota", move_loses("quota of")),
    "USER": loss("users", "the owning user", move_loses("owner of")),
    "REMOTE": loss("remote_links", "the remote link", move_loses("link to another cluster"), "skipping a remote link"),
}


def messages(text: str) -> list[str]:
    """Splits the output of a command. An injected failure explains no loss, even if its message names a property."""
    return [message for message in re.split(r"\n|\(further omissions include |; (?=')", text) if "injected failure" not in message]
