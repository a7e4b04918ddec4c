#!/usr/bin/env python3
# SPDX-License-Identifier: MPL-2.0
"""Prints a file of the manual with its generated parts renewed: reference.py TABLES FILE

TABLES is the output of tables.c. A generated part lies between the comments "begin generated: NAME ARGUMENT"
and "end generated", and the function NAME in PARTS writes it. All other text is kept. The last part needs no
end. In the texts of the tables, literals are in single quotes, and a newline separates paragraphs.
"""
from __future__ import annotations

import json
import os
from pathlib import Path
import re
import subprocess
import sys
import textwrap
from typing import Any, Callable, Dict, Iterator

Row = Dict[str, Any]
LITERAL = r"(?<!\w)'([^']+)'(?!\w)"
tables: dict[str, list[Row]] = {}


def wrap(text: str, width: int, first: str = "", rest: str = "") -> str:
    """Wraps TEXT, but keeps each literal on one line."""
    text = re.sub(f"`[^`]*`|{LITERAL}", lambda literal: literal[0].replace(" ", "\0"), text)
    return textwrap.fill(text, width, initial_indent=first, subsequent_indent=rest,
                         break_long_words=False, break_on_hyphens=False).replace("\0", " ")


def markdown(text: str) -> str:
    text = re.sub(LITERAL, r"`\1`", text).removesuffix(".") + "."
    return text if text.startswith(("dfs", "cluster.cfg")) else text[0].upper() + text[1:]


def mdoc(text: str) -> Iterator[str]:
    """Yields one line for each sentence, literal and reference to a man page."""
    text = text.replace("\\", r"\e").replace("\n", "\n\1Pp\n")
    text = re.sub(rf"(\(?)(?:{LITERAL}|([\w.-]+)\((\d)\)|(?<![\w-])-(-[a-z][a-z-]*))([.,;:)]*)", lambda match: "\n\1" + " ".join(filter(None, [
        "Ql" if match[2] else "Xr" if match[3] else "Fl", match[1],
        f'"\\&{match[2]}"' if match[2] else f"{match[3]} {match[4]}" if match[3] else match[5], *match[6]])) + "\n", text)
    for line in filter(None, map(str.strip, text.splitlines())):
        if line.startswith("\1"):
            yield "." + line[1:]
        else:
            yield from (wrap(re.sub(r"^[.']", r"\\&\g<0>", sentence), 100) for sentence in re.split(r"(?<=\.) ", line))


def markdown_table(head: list[str], rows: list[list[str]]) -> Iterator[str]:
    """Yields a table without its empty columns."""
    columns = [i for i in range(len(head)) if any(row[i] for row in rows)]
    lines = ["|" + "|".join(f" {row[i]} " if row[i] else " " for i in columns) + "|" for row in [head, *rows]]
    yield from ["", lines[0], "|---" * len(columns) + "|", *lines[1:], ""]


def take_group(table: str, group: str) -> list[Row]:
    rows = [row for row in tables[table] if row["group"] == group]
    if not rows:
        sys.exit(f"reference.py: the table of {table} has no unlisted row in the group {group}")
    tables[table] = [row for row in tables[table] if row not in rows]
    return rows


def errors(status: str) -> Iterator[str]:
    rows = sorted([f"`{row['name']}`", row["text"]] for row in take_group("errors", status))
    return markdown_table(["Error", "Generic message"], rows)


def metrics(group: str) -> Iterator[str]:
    rows = [[f"`{row['name']}`", row["type"], ", ".join(f"`{label}`" for label in row["labels"]), markdown(row["help"])]
            for row in take_group("metrics", group)]
    return markdown_table(["Metric", "Type", "Labels", "Meaning"], rows)


def counters(group: str) -> Iterator[str]:
    """A counter without a help text joins the previous row."""
    rows: list[list[str]] = []
    for row in take_group("counters", group):
        key, name = row["key"] and f"`{row['key'].removeprefix('storage.')}`", f"`{row['name']}`"
        if row["help"]:
            rows.append([key, name, row["type"], markdown(row["help"])])
        else:
            rows[-1][:2] = key and f"{rows[-1][0]}, {key}", f"{rows[-1][1]}, {name}"
    return markdown_table(["Key", "Counter", "Type", "Meaning"], sorted(rows))


def conditions() -> Iterator[str]:
    effects = {"NONE": "`health` stays `ok`", "DEGRADES": "`health` is `degraded`",
               "BLOCKS": "`health` is `degraded`, and rolling restarts wait"}
    for row in sorted(tables["conditions"], key=lambda row: str(row["code"])):
        effect = "`health` is `critical`" if row["severity"] == "CRITICAL" else effects[row["effect"]]
        yield f"\n## {row['code']}\n\n{wrap(markdown(row['meaning']), 100)}\n"
        yield f"- **Severity:** {row['severity'].lower()} ({effect})"
        if row["delay"]:
            yield f"- **Delay:** {row['delay']} s"
        yield wrap(f"**Remedy:** {markdown(row['remedy'])}", 100, "- ", "  ")


def describe_key(key: Row, with_default: bool) -> list[str]:
    """Returns the paragraphs of the help text, with the range and the default added to the first."""
    if not key["help"] or not (key["syntax"] or key["choices"]) or not (key["default"] or key["example"]):
        sys.exit(f"reference.py: the key {key['name']} needs a help text, a syntax, and a default or an example")
    first, *rest = key["help"].split("\n")
    if key["max"]:
        first += f" The range is {key['min'] or 0} to {key['max']}."
    elif key["min"]:
        first += f" The minimum is {key['min']}."
    if key["default"] and with_default:
        first += f" The default is {key['default']}." if key["default"][0].isdigit() else f" The default is '{key['default']}'."
    return [first + " This key is required." * key["required"], *rest]


def settings(kind: str) -> Iterator[str]:
    for section in tables["sections"]:
        if section["nodes"] == (kind == "nodes"):
            yield from [f".Ss {section['name']}", *mdoc(section["help"]), ".Bl -tag -width Ds"]
            for key in section["keys"]:
                value = f"Cm {key['choices'].replace('|', ' | ')}" if key["choices"] else f"Ar {key['syntax']}"
                yield f".It Cm {key['name']} No = {value.replace(',', ' ,')}"
                yield from mdoc("\n".join(describe_key(key, with_default=True)))
            yield ".El"


def effects() -> Iterator[str]:
    """Lists the settings by what a change requires. A section stands for all of its keys."""
    def nodes(letters: str) -> str:
        names = [{"b": "brokers", "w": "workers", "g": "gateways", "l": "mirroring daemons"}[letter] for letter in letters]
        return "all nodes" if len(names) == 4 else " and ".join(names)

    def effect(key: Row) -> str:
        steps = [f"{step} the {nodes(key[step])}".replace("the all", "all") for step in ("reload", "restart") if key[step]]
        return "; ".join(steps).capitalize() or ("Read only at the first start of the cluster" if key["initial"] else "No reload or restart")

    groups: dict[str, list[str]] = {}
    for section in tables["sections"]:
        for key in [] if section["nodes"] else section["keys"]:
            uniform = len({effect(other) for other in section["keys"]}) == 1
            groups.setdefault(effect(key), []).append(section["name"] if uniform else f"{section['name']}/{key['name']}")
    yield ".Bl -tag -width Ds"
    for title, names in sorted(groups.items()):
        yield from [f".It {title}:", " ,\n".join(f".Cm {name}" for name in dict.fromkeys(names))]
    yield ".El"


def sample() -> Iterator[str]:
    """Yields a valid cluster.cfg that shows every key, with one node in each section of nodes."""
    for section in tables["sections"]:
        yield from ["", wrap(section["help"], 88, "#   ", "#   "), section["name"]]
        indent = "        " if section["nodes"] else "    "
        if section["nodes"]:
            yield "    primary" if section["name"] == "webhooks" else f"    {section['name'][0]}1"
        for key in section["keys"]:
            text = describe_key(key, with_default=bool(key["example"]))[0]
            text += f" The values are {key['choices'].replace('|', ', ')}." if key["choices"] and key["choices"].count("|") > 1 else ""
            yield wrap(text, 88, f"{indent}#   ", f"{indent}#   ")
            yield f"{indent}{'' if key['default'] or key['required'] else '#'}{key['name']} = {key['example'] or key['default']}"


def options(program: str) -> Iterator[str]:
    """Converts the list of options that argp prints for the daemon at the path PROGRAM."""
    environment = {**os.environ, "ARGP_HELP_FMT": "rmargin=2000,opt-doc-col=60", "LC_ALL": "C"}
    text = subprocess.run([program, "--help"], env=environment, check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout
    yield ".Bl -tag -width Ds"
    for short, long, argument, meaning in re.findall(r"^ +(?:-(.), )?--([a-z-]+)(?:=(\S+))? +(.*)", text, flags=re.M):
        yield ".It " + (f"Fl \\&{short} , " if short else "") + f"Fl -{long}" + (f" Ar {argument}" if argument else "")
        yield from mdoc(meaning + ".")
    yield ".El"


PARTS: dict[str, Callable[..., Iterator[str]]] = {
    "errors": errors, "metrics": metrics, "conditions": conditions, "settings": settings, "effects": effects,
    "sample": sample, "options": options, "counters": counters}


def main(tables_file: str, page: str) -> None:
    def renew(part: re.Match[str]) -> str:
        return part[1] + "".join(f"{line}\n" for line in PARTS[part[2]](*part[3].split()))

    tables.update(json.loads(Path(tables_file).read_text(encoding="utf-8")))
    take_group("errors", "0")
    text, parts = re.subn(r"^([^\n]*begin generated: (\w+)((?: \w[\w/-]*)?)[^\n]*\n).*?(?=^[^\n]*end generated|\Z)", renew,
                          Path(page).read_text(encoding="utf-8"), flags=re.M | re.S)
    if not parts:
        sys.exit(f"reference.py: {page} has no generated part")
    for table in ("errors", "metrics", "counters"):
        if f"begin generated: {table}" in text and tables[table]:
            sys.exit(f"reference.py: {page} has no part for the {table} of the group {tables[table][0]['group']}")
    sys.stdout.buffer.write(text.encode())


if __name__ == "__main__":
    main(*sys.argv[1:])
