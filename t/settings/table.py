# SPDX-License-Identifier: MPL-2.0
"""What happens to each setting of a directory or file in each operation. doc/reference/semantics.md has the same rules.

usage: table.py OPERATION | --list
A new setting needs a row, and a new operation a column: a missing cell fails the test."""
import concurrent.futures
import os
import sys

from attachments import ATTACHMENTS
from cell import Cell, Failed
from operations import OPERATIONS

# kept:  the result has the current value    old:   the result has the value of the restore point
# none:  the result lacks the setting        stuck: the mirror reports that its source is gone
# new:   the result has another key of the same kind    refused: the operation fails, and the original keeps the setting
TABLE = """
                restore  undelete  recreate  restore-to  rename  copy  rewrite  fetch  overwrite  rename-over  delete  empty  exchange
permissions     kept     kept      kept      kept        kept    none  none     none   kept       kept         none    kept   kept
private         kept     kept      kept      kept        kept    kept  none     kept   kept       kept         none    kept   kept
enforced-modes  kept     kept      kept      kept        kept    kept  none     kept   kept       kept         none    kept   kept
revocation      kept     kept      kept      none        kept    none  none     none   kept       kept         kept    kept   kept
bucket-policy   kept     kept      none      none        kept    none  none     none   kept       kept         none    kept   kept
quota           kept     kept      none      kept        kept    none  none     none   kept       kept         none    kept   kept
policy          kept     kept      none      kept        kept    none  none     none   kept       kept         none    kept   kept
access-key      kept     kept      kept      none        kept    none  none     none   kept       kept         none    kept   kept
rate-limit      kept     kept      kept      kept        kept    kept  kept     none   kept       kept         kept    kept   kept
mount           kept     kept      none      none        kept    none  none     none   kept       kept         none    kept   kept
mirror          kept     kept      kept      kept        stuck   kept  kept     kept   kept       kept         kept    kept   stuck
file-replicas   kept     kept      kept      old         kept    kept  none     none   kept       none         none    none   kept
file-owner      kept     kept      kept      kept        kept    none  none     none   kept       none         none    none   kept
file-lock       kept     kept      kept      none        kept    none  none     none   kept       none         none    none   kept
file-mode       old      kept      old       old         kept    kept  kept     kept   kept       none         none    none   kept
file-attribute  old      kept      old       old         kept    kept  none     kept   kept       none         none    none   kept
content         old      kept      old       old         kept    kept  kept     kept   none       none         none    none   kept
code            kept     kept      kept      kept        kept    kept  none     none   kept       kept         none    kept   kept
compression     kept     kept      kept      kept        kept    kept  kept     none   kept       kept         none    kept   kept
coded-content   old      kept      old       old         kept    kept  kept     kept   none       none         none    none   kept
key             kept     kept      kept      kept        kept    new   none     new    kept       kept         none    kept   kept
versioning      kept     refused   refused   none        kept    none  none     none   kept       kept         refused kept   kept
object-lock     kept     refused   refused   none        refused none  none     none   kept       kept         refused kept   refused
lifecycle       kept     none      none      none        kept    none  none     none   kept       kept         none    kept   kept
"""
HEADER, *ROWS = (line.split() for line in TABLE.strip().splitlines())
EXPECTED = {row[0]: dict(zip(HEADER, row[1:], strict=True)) for row in ROWS}
VARIANTS = ("small", "keyed", "large")
BUCKETS = ("versioned", "locked", "expiring")  # further variants, in which the directory is a bucket with one setting
# Without DFS_LONG, an operation with several interfaces uses one for each variant. That still checks every cell of the table.
# DFS_SEED rotates the interfaces.
SAMPLE = {
    "undelete": ("web", "mount", "client"),
    "recreate": ("client", "s3", "mount"),
    "rename": ("mount", "web", "client"),
    "overwrite": ("s3", "s3-copy", "mount"),
    "rename-over": ("python", "mount", "client"),
    "delete": ("mount", "client", "s3"),
}


def check(operation, interface, variant):
    """Returns the cells of this column that are wrong."""
    cell = Cell(operation, interface, variant)
    rows = {name: kind(cell) for name, kind in ATTACHMENTS.items() if variant in kind.variants}
    try:
        for row in rows.values():
            row.set_old()
        cell.mark_restore_point()
        for row in rows.values():
            row.set_current()
        try:
            OPERATIONS[operation][interface](cell)
            names = {}
        except Failed as failure:
            if any(EXPECTED[name][operation] != "refused" for name in rows):
                raise
            assert any(word in str(failure) for word in ("versions", "object lock", "not empty", "Permission denied")), failure
            cell.result, names = cell.tree, {"kept": "refused"}
        results = {name: row.observe() for name, row in rows.items()}
        seen = {name: names.get(result, result) for name, result in results.items()}
    finally:
        for row in rows.values():
            row.release()
    return [f"{name} after {operation} through {interface} ({variant}): {outcome}, not {EXPECTED[name][operation]}"
            for name, outcome in seen.items() if outcome != EXPECTED[name][operation]]


def main(operation):
    assert list(EXPECTED) == list(ATTACHMENTS) and HEADER == list(OPERATIONS), "the table lacks a cell"
    if operation == "--list":
        print(*HEADER)
        return
    runs = [(interface, variant) for interface in OPERATIONS[operation] for variant in VARIANTS + BUCKETS]
    if operation in SAMPLE and not os.environ.get("DFS_LONG"):
        names, turn = list(OPERATIONS[operation]), int(os.environ.get("DFS_SEED", 1)) - 1
        chosen = [names[(names.index(name) + turn) % len(names)] for name in SAMPLE[operation]]
        runs = list(zip(chosen * 2, VARIANTS + BUCKETS, strict=True))
    runs += [(interface, "enforcing") for interface in OPERATIONS[operation]]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        results = [pool.submit(check, operation, interface, variant) for interface, variant in runs]
        wrong = [line for result in results for line in result.result()]
    sys.exit("\n".join(wrong) or 0)


main(sys.argv[1])
