# SPDX-License-Identifier: MPL-2.0
"""Chooses the cases of t/6590-copy-properties.t and t/6591-copy-search.t.

usage: search.py rows HEADER | table COMMAND [PATTERN] | moves [PATTERN] | keys [PATTERN] | seeds COUNT | overlong
The action "rows" checks the tables, and lists the commands. A PATTERN replaces the sample by all cases that match it."""
import dataclasses
import itertools
import os
import random
import re
import sys
from typing import Iterator, Optional

import keys
import moves
import overlong
from commands import COMMANDS, DISK, FAULTS
from interfaces import Refused
from oracle import Trial, cleanup
from properties import DIRECTORY, KEYS, PROPERTIES
from table import BOUNDARIES, CELLS, NOT_IN_BUCKETS, ROLES, Case, Directory

LONG = bool(os.environ.get("DFS_LONG"))
SEED = int(os.environ.get("DFS_SEED", 1))
STRIDE = 5  # of the sample; an odd number makes the roles alternate
# These keep nobody out, so they can share a directory without hiding each other's loss.
HARMLESS = {"dir-xattr", "dir-time", "shares", "public", "quota", "policy"}


def fits(name: str, case: Case, above: set[str]) -> bool:
    """Returns true if the source can have the property NAME in a directory to which the properties ABOVE apply."""
    return not (PROPERTIES[name].is_setting and case.command.source is DISK
                or name == "trusted" and case.command.source is DISK and case.role != "admin"  # only root sees it
                or name in KEYS and "vault" in above
                or name in NOT_IN_BUCKETS and "versioning" in above)


def routes(name: str) -> list[tuple[str, str]]:
    """Returns all pairs of boundaries for a command."""
    command = COMMANDS[name]
    sources = ["none"] + [boundary for boundary in BOUNDARIES if PROPERTIES[boundary].is_setting and command.source is not DISK]
    dests = ["none"] + [boundary for boundary in BOUNDARIES if not PROPERTIES[boundary].is_setting or command.dest is not DISK]
    return [*itertools.product(sources, dests), *((boundary, "same") for boundary in sources[1:] if command.source is command.dest)]


def roles(name: str) -> tuple[str, ...]:
    return ("admin",) if name == "mirror" else ROLES


def flat_tree(names: set[str]) -> Directory:
    own = {name for name in names - HARMLESS if PROPERTIES[name].kind == DIRECTORY}
    return Directory(names - own - HARMLESS, [Directory(names & HARMLESS), *(Directory({name}) for name in sorted(own))])


def first_turn(name: str) -> int:
    return list(COMMANDS).index(name) + SEED - 1


def sample(name: str) -> list[Case]:
    """The commands take turns with the cases that have one boundary. Some also merge trees, or move in a bucket and across keys."""
    simple = [Case(name, role, *route) for route in routes(name) if "none" in route for role in roles(name) if role != "manager"]
    merges = [Case(name, "user", "none", "default-acl", existing="directories")] * (name in ("get", "cp"))
    moves = [Case(name, "user", "versioning", "same"), Case(name, "user", "none", "managed-key")] * COMMANDS[name].moves
    return merges + simple[first_turn(name) % STRIDE::STRIDE] + moves


def table_cases(name: str, pattern: str) -> Iterator[Case]:
    """One tree has all properties. Each property that may stop a move or a mirror, or makes a move copy, gets its own tree."""
    cases = [Case(name, role, *route) for route in routes(name) for role in roles(name) if re.search(pattern, ":".join((role, *route)))]
    for turn, case in enumerate(cases if LONG or pattern else sample(name), first_turn(name)):
        names = {what for what in CELLS if fits(what, case, {case.leaves})}
        apart = sorted(what for what in names if (case.command.moves or name == "mirror")
                       and (case.duty(what) == "told" or (what, case.enters) == ("hard-link", "versioning")))
        yield dataclasses.replace(case, tree=flat_tree(names - set(apart)))
        for what in apart if LONG or not apart else sorted({apart[turn % len(apart)], "group"}.intersection(apart)):
            yield dataclasses.replace(case, tree=Directory(set(), [Directory({what})]))


def random_tree(draw: random.Random, case: Case, names: list[str], above: set[str], depth: int) -> Directory:
    chosen: set[str] = set()
    for name in sorted(draw.sample(names, draw.randint(0, 5)), key=lambda name: name != "versioning"):
        if fits(name, case, above | chosen) and not any(name in rivals and chosen & rivals for rivals in (KEYS, {"private", "closed"})):
            chosen.add(name)
    return Directory(chosen, [random_tree(draw, case, names, above | chosen, depth - 1) for _ in range(draw.randint(depth // 2, depth))])


def random_case(draw: random.Random, name: str) -> Case:
    case = Case(name, draw.choice(roles(name)), *draw.choice(routes(name)))
    case.existing = draw.choice(["", "", "directories", "files"]) if case.command.merges else ""
    # Most moves would be refused if every property were equally likely.
    names = [what for what in CELLS if not case.command.moves or case.duty(what) != "told" or draw.random() < 0.1]
    case.tree = random_tree(draw, case, names, {case.leaves}, 2)
    return case


def check(case: Case, label: str) -> Optional[Trial]:
    """Runs a case. If it has violations, prints them and returns None."""
    title = f"{label} {case.name} {case.role}:{case.leaves}:{case.enters} {case.existing} {case.fault if case.fault[0] else ''}"
    try:
        with cleanup():
            trial = Trial(case)
            found = trial.violations()
    except (OSError, Refused) as error:
        print(f"VIOLATION: {title}", f"cannot build or read the trees: {error}", f"tree: {case.tree}", sep="\n    ", flush=True)
        return None
    if found:
        print(f"VIOLATION: {title}", *found, f"tree: {case.tree}", f"failed: {trial.result.failed}", *trial.messages, sep="\n    ", flush=True)
    return None if found else trial


def search(seeds: range) -> bool:
    """Each seed runs its case once without a fault, and once with failed requests."""
    failures = interruptions = 0
    for seed in seeds:
        draw = random.Random(seed)
        case = random_case(draw, list(COMMANDS)[seed % len(COMMANDS)])
        trial = check(case, f"DFS_SEED={seed}")
        if trial:
            first = 1 + int(draw.random() * trial.requests)
            case.fault = draw.choice(sorted(FAULTS.failures)), first, first + draw.choice([0, 10])
            trial = check(case, f"DFS_SEED={seed}")
        failures += not trial
        interruptions += bool(trial and trial.was_interrupted)
    print(f"{len(seeds)} seeds, {interruptions} interrupted, {failures} with violations")
    return not failures and interruptions >= len(seeds) // 2


def has_all_rows(header: str) -> bool:
    with open(header) as file:
        rows = set(re.findall(r"^ *X \((\w+),", file.read(), re.MULTILINE))
    probed = {row.row for row in PROPERTIES.values() if row.row}
    print("rows without a probe:", *sorted(rows - probed), "\nprobes without a row:", *sorted(probed - rows), file=sys.stderr)
    # moves.py covers the omitted settings through "managed-key", "closed" and "file-policy". No move keeps a remote link.
    settings = {what for what, row in PROPERTIES.items() if row.is_setting} - {"vault", "remote-link", "private", "policy"}
    return rows == probed and CELLS.keys() | moves.CELLS.keys() == PROPERTIES.keys() and settings <= moves.CELLS.keys()


def main(action: str, first: str = "", second: str = "") -> bool:
    os.umask(0o022)
    if action == "rows":
        print(*COMMANDS)
        return has_all_rows(first)
    if action == "seeds":
        return search(range(SEED, SEED + int(first)))
    if action == "overlong":
        results = overlong.check_all(LONG)
    elif action == "keys":
        results = [keys.check(*cell) for cell in keys.cells(SEED - 1, LONG or bool(first)) if re.search(first, ":".join(cell))]
    elif action == "moves":
        results = [bool(check(case, action)) for case in moves.cases(SEED - 1, LONG or bool(first))
                   if re.search(first, f"{case.name} {case.role}:{case.leaves}:{case.enters} {case.tree}")]
    else:
        results = [bool(check(case, action)) for case in table_cases(first, second)]
    print(f"{action} {first}: {len(results)} cases, {results.count(False)} with violations")
    return bool(results) and all(results)


sys.exit(not main(*sys.argv[1:]))
