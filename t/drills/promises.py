# SPDX-License-Identifier: MPL-2.0
"""The form of a search, and the way in which it reports a broken promise."""
import os

LONG = bool(os.environ.get("DFS_LONG"))
PLAIN = bool(os.environ.get("DRILL_PLAIN"))  # no modes, ACLs, moves or shares on the mirror


class Violation(Exception):
    pass


def require(condition: object, promise: str, *details: object) -> None:
    if not condition:
        raise Violation(f"{promise}: {str(details)[:1500]}")
