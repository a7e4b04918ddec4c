# SPDX-License-Identifier: MPL-2.0
"""Prints doc/reference/aliases.md from the output of the dump_commands programs."""
import json
import subprocess
import sys

print("""# Old spellings of commands

<!-- Generated from client/tool/command/aliases.c by `make update-docs`. Do not edit. -->

The commands have one grammar. A command that acts on files or on the whole cluster is one word, such
as `put` or `start`. Any other command is a noun followed by a verb, such as `mirror create` or
`worker add`.

The old spellings in these tables keep working, with the same JSON output and exit codes. The help
and the rest of the manual use only the current spellings.""")
for dump in sys.argv[1:]:
    program = json.loads(subprocess.check_output([dump]))
    print(f"\n## {program['name']}\n\n| Old spelling | Current spelling |\n|---|---|")
    for alias in program["aliases"]:
        old, new = (" ".join(filter(None, (alias["command"], alias[key], alias["operand"]))) for key in ("old", "new"))
        note = f". A plain number means {alias['unit']} with the old spelling, and bytes with this one." if alias["unit"] else ""
        print(f"| `{old}` | `{new}`{note} |")
