# SPDX-License-Identifier: MPL-2.0
"""Fills the generated regions of a file from the command tables of dfs-client and dfs-cluster.

Usage: commands.py FILE DUMP_PROGRAM...

The result is printed on standard output. A region lies between two comment lines that contain
"BEGIN GENERATED KIND" and "END GENERATED". REGIONS lists the kinds.
"""
import json
import re
import shlex
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path

Lines = Iterator[str]


@dataclass
class Option:
    letter: str
    name: str
    value: str
    help: str

    def spellings(self) -> list[str]:
        return [prefix + text for prefix, text in (("-", self.letter), ("--", self.name)) if text]


@dataclass
class Command:
    name: str
    args: str
    help: str
    description: str
    details: str
    examples: str
    options: list[Option]
    json: bool
    is_group: bool
    topic: str
    manual: str


@dataclass
class Alias:
    old: str
    new: str
    command: str | None
    unit: str | None
    operand: str | None
    synonym: bool


@dataclass
class Program:
    name: str
    options: list[Option]
    json_option: Option
    commands: list[Command]
    aliases: list[Alias]

    def children(self, parent: str) -> list[Command]:
        return [command for command in self.commands if command.name.rpartition(" ")[0] == parent]


def load(dump_program: str) -> Program:
    data = json.loads(subprocess.check_output([dump_program]))
    for command in data["commands"]:
        command["options"] = [Option(**option) for option in command["options"]]
        command["manual"] = command["manual"] or f"{data['name']}(1)"
    return Program(data["name"], [Option(**option) for option in data["options"]], Option(**data["json_option"]),
                   [Command(**command) for command in data["commands"]], [Alias(**alias) for alias in data["aliases"]])


def sentence(phrase: str) -> str:
    return f"{phrase[0].upper()}{phrase[1:]}."


# --- man pages ---

# Matches quoted text, a long option or a reference to a man page, and the punctuation after it.
MARKUP = re.compile(r"(?<![^ ])(\(?)(?:'(?P<quote>[^']+)'|--(?P<option>[a-z][a-z0-9-]*)|"
                    r"(?P<page>[a-z][\w.-]*)\((?P<section>\d)\))([.,;:)]*)(?: |$)")


def escape(text: str) -> str:
    for old, new in (("\\", "\\e"), ("…", "..."), ("'", "\\(aq"), ('"', "\\(dq"), ("~", "\\(ti")):
        text = text.replace(old, new)
    return text


def literal(text: str) -> str:
    """Returns TEXT as arguments of a macro, in which no word counts as a macro or a delimiter."""
    return " ".join(f"\\&{word}" if re.fullmatch(r"[A-Z][a-z]{1,2}|\W", word) else word for word in escape(text).split())


def text_lines(text: str) -> Lines:
    for line in re.split(r"(?<=[^.]\.) ", text.strip()):
        if line:
            yield ("\\&" if line[0] == "." else "") + escape(line)


def mdoc_text(text: str) -> Lines:
    start = 0
    for match in MARKUP.finditer(text):
        yield from text_lines(text[start:match.start()])
        start = match.end()
        if match["quote"]:
            macro = f"Ql {literal(match['quote'])}"
        else:
            macro = f"Fl Fl {match['option']}" if match["option"] else f"Xr {match['page']} {match['section']}"
        name, arguments = macro.split(" ", 1)
        yield " ".join(filter(None, (f".{name}", match[1], arguments, *match[6])))
    yield from text_lines(text[start:])


def mdoc_blocks(text: str) -> Lines:
    """Formats the paragraphs and lists of a description. tool.h defines their notation."""
    for block in filter(None, text.split("\n\n")):
        if block.startswith("- "):
            yield ".Bl -bullet"
            for item in block.splitlines():
                yield from (".It", *mdoc_text(item[2:]))
            yield ".El"
        elif "\t" in block:
            yield ".Bl -tag -width Ds"
            for term, definition in (item.split("\t") for item in block.splitlines()):
                yield f".It Fl Fl {term[2:]}" if term.startswith("--") else f".It Sy {literal(term)}"
                yield from mdoc_text(definition)
            yield ".El"
        else:
            yield from (".Pp", *mdoc_text(block))


def mdoc_options(options: list[Option]) -> Lines:
    yield ".Bl -tag -width Ds"
    for option in options:
        names = " , ".join(filter(None, (option.letter and f"Fl {option.letter}", option.name and f"Fl Fl {option.name}")))
        yield f".It {names}" + (f" Ar {literal(option.value)}" if option.value else "")
        yield from mdoc_text(sentence(option.help))
    yield ".El"


def man_commands(programs: list[Program], page: str) -> Lines:
    for program in programs:
        for command in program.commands:
            if command.manual != page:
                continue
            is_group = bool(program.children(command.name))
            yield from (f".Ss {command.name}", f".Ic {program.name} {command.name}")
            if command.options:
                yield ".Op Ar OPTION..."
            if command.json and not is_group:
                yield ".Op Fl Fl json"
            if command.args:
                yield f".Ar {literal(command.args)}"
            yield from mdoc_blocks(f"{command.description}\n\n{command.details}")
            if command.options:
                yield from mdoc_options(command.options)
            if not is_group:
                yield ".Bd -literal -offset 2n"
                yield from (escape(line if line.startswith("#") else f"$ {line}") for line in command.examples.splitlines())
                yield ".Ed"


def man_overview(programs: list[Program], page: str) -> Lines:
    program = next(program for program in programs if page == f"{program.name}(1)")
    for (topic, manual), commands in groupby(program.children(""), lambda command: (command.topic, command.manual)):
        yield from (f".Ss {topic}", *mdoc_text(f"{manual} describes these commands:"), ".Pp", ".Bl -tag -width snapshot -compact")
        for command in commands:
            yield from (f".It Ic {command.name}", *mdoc_text(sentence(command.help)))
        yield ".El"


def man_options(programs: list[Program], page: str) -> Lines:
    program = next(program for program in programs if page == f"{program.name}(1)")
    return mdoc_options([*program.options, program.json_option])


# --- reference pages ---

def index(programs: list[Program], _: str) -> Lines:
    for program in programs:
        yield from ("", f"## Commands of {program.name}")
        commands = [command for command in program.commands if not program.children(command.name)]
        for manual in dict.fromkeys(command.manual for command in commands):
            yield from ("", f"{manual} describes these commands:", "", "| Command | Purpose |", "|---|---|")
            yield from (f"| `{command.name}` | {sentence(command.help)} |" for command in commands if command.manual == manual)
    yield ""


def aliases(programs: list[Program], _: str) -> Lines:
    for program in programs:
        yield from ("", f"## {program.name}", "", "| Old spelling | Current spelling |", "|---|---|")
        for alias in (alias for alias in program.aliases if not alias.synonym):
            old, new = (" ".join(filter(None, (alias.command, name, alias.operand))) for name in (alias.old, alias.new))
            note = f". A plain number means {alias.unit} with the old spelling, and bytes with this one." if alias.unit else ""
            yield f"| `{old}` | `{new}`{note} |"
    yield ""


# --- completions ---

# The usage of these commands does not tell local operands from paths in the cluster.
TRANSFERS = {"put": "put", "update": "put", "append": "put", "get": "get", "sync": "sync"}

# The kind of name that each operand takes, or "-" for none. The last kind repeats.
NAMES = {
    **{f"admin user {verb}": "user" for verb in ("invite", "uninvite", "disable", "enable", "transfer", "remove")},
    **{f"admin limit {verb}": "who" for verb in ("set", "remove")},
    "admin user revoke": "user -", "admin user rename": "who -", "admin id set": "who -", "admin id remove": "who",
    "admin group add": "group user", "admin group remove": "group user",
    "share": "- who", "unshare": "- who", "chown": "user -",
    "snapshot show": "snapshot", "snapshot remove": "snapshot", "diff": "snapshot -",
}


def operand_kind(program: Program, command: Command) -> str:
    names = set(re.findall("[A-Z]+", command.args))
    if program.name == "dfs-cluster":
        return "nodes" if "NODE" in names or command.name.endswith(" remove") and "NAME" in names else "directory"
    if names & {"FILE", "INVITATION"}:
        return "local"
    return TRANSFERS.get(command.name, "remote" if names & {"PATH", "DIR", "SRC", "OLD"} else "")


def option_words(options: list[Option]) -> str:
    return " ".join(f"{name}={option.value}" if option.value else name for option in options for name in option.spellings())


def shell_cases(programs: list[Program], subcommand: Callable[[Command], str], kinds: dict[str, str]) -> Lines:
    """Yields the branches of a `case` on a command's name, which describe that command."""
    for program in programs:
        def subcommands(parent: str) -> str:
            return f"subcommands=({' '.join(shlex.quote(subcommand(child)) for child in program.children(parent))})"

        yield f"    {program.name}) common={shlex.quote(option_words(program.options))} {subcommands('')} ;;"
        for command in program.commands:
            names = [command.name] + [alias.old for alias in program.aliases if alias.new == command.name and not alias.operand]
            options = option_words(command.options + [program.json_option] * command.json)
            kind = "" if command.is_group else operand_kind(program, command)
            settings = (options and f"flags={shlex.quote(options)}", kind and f"operands={kind}",
                        command.name in kinds and f"names=({kinds[command.name]})",
                        program.children(command.name) and subcommands(command.name))
            patterns = " | ".join(shlex.quote(f"{program.name} {name}") for name in names)
            yield f"    {patterns}) {' '.join(str(setting) for setting in settings if setting)} ;;"


def bash(programs: list[Program], _: str) -> Lines:
    return shell_cases(programs, lambda command: command.name.split()[-1], NAMES)


def zsh(programs: list[Program], _: str) -> Lines:
    return shell_cases(programs, lambda command: f"{command.name.split()[-1]}:{command.help}", {})


REGIONS = {"commands": man_commands, "overview": man_overview, "options": man_options, "index": index,
           "aliases": aliases, "bash": bash, "zsh": zsh}
REGION = re.compile(r"(^[^\n]*BEGIN GENERATED (\w+)[^\n]*\n).*?(^[^\n]*END GENERATED)", re.M | re.S)


def main() -> None:
    path = Path(sys.argv[1])
    programs = [load(dump_program) for dump_program in sys.argv[2:]]

    def fill(match: re.Match[str]) -> str:
        lines = REGIONS[match[2]](programs, f"{path.stem}(1)")
        return match[1] + "".join(f"{line}\n" for line in lines) + match[3]

    text, count = REGION.subn(fill, path.read_text(encoding="utf-8"))
    if count == 0:
        sys.exit(f"{path}: the file has no generated region")
    sys.stdout.buffer.write(text.encode())


if __name__ == "__main__":
    main()
