# SPDX-License-Identifier: MPL-2.0
"""Prints a section 3 man page with its generated parts renewed: api.py PAGE HEADER...

A generated part lies between the comments "begin generated: NAME" and "end generated". The part "synopsis" has
the prototypes of the functions in the section NAME. The parts "names" and "description" come from the sections
of the headers that belong to the page. Such a section begins with the comment "--- TITLE: PAGE(3) ---", and each
function in it needs a comment. In the comments, a parameter or a member is written in capitals.
"""
from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
import re
import sys
import textwrap

COMMENT = r"/\*(?:(?!\*/).)*\*/"
TOKEN = re.compile(rf"(?P<comment>{COMMENT})|(?P<code>^#define \w+ [^\n]*|^(?:typedef )?(?:struct|enum)[\w ]*\{{[^{{}}]*\}}[^;]*;|"
                   rf"^(?!extern)\w[^;]*;)|^#define \w+\([^\n]*(?:\\\n[^\n]*)*", re.M | re.S)
FUNCTION = re.compile(r"([\w *]+?) ?\(?(dfs_\w+)\)? \((.*)\);")
WIDTH = 72


@dataclass
class Declaration:
    title: str
    page: str
    comment: str
    code: str
    name: str
    result: str  # empty unless it declares a function or the type of one
    parameters: list[str]


def comment_text(comment: str) -> str:
    """Joins the lines of COMMENT, except those that begin an item of a list."""
    return re.sub(r"\s+(?!- )", " ", re.sub(r"\n *\*(?!/) ?", "\n", comment)[2:-2]).strip()


def parse(header: str) -> Iterator[Declaration]:
    title = page = comment = ""
    for token in TOKEN.finditer(header):
        if token["comment"]:
            comment = comment_text(token["comment"])
            if section := re.fullmatch(r"--- (.*?)(?:: (\w+)\(3\))? ---", comment):
                title, page, comment = section[1], section[2] or "", ""
        elif code := token["code"]:
            if function := FUNCTION.fullmatch(" ".join(code.split())):
                result, name, parameters = function[1], function[2], re.split(r", (?![^(]*\))", function[3])
            else:
                named = re.search(r"^#define (\w+)|^(enum \w+)|(\w+);\Z", code)
                result, name, parameters = "", next(filter(None, named.groups())) if named else "", []
            yield Declaration(title, page, comment, code, name, result, parameters)
            comment = ""


def mdoc(text: str, variables: set[str]) -> Iterator[str]:
    """Yields one line for each sentence and for each name that has markup."""
    def markup(match: re.Match[str]) -> str:
        word = match["word"]
        if match["manual"]:
            macro, argument = "Xr", f"{word} {match['manual']}"
        elif word == "NULL" or re.match(r"(DFS|UINT\d+|SEEK)_", word):
            macro, argument = "Dv", word
        elif word.startswith("dfs_"):
            macro, argument = "Vt" if word.endswith(("_t", "_f")) else "Fn", word
        elif word.isupper() and word.lstrip("*").lower() in variables:
            macro, argument = "Fa", word.lower()
        else:
            return match[0]
        return "\n\1" + " ".join(filter(None, [macro, match["before"], argument, *match["after"]])) + "\n"

    text = re.sub(r"(?<![^ (\n])(?P<before>\(?)(?P<word>\*?\w+(?:[-.]\w+)*)(?:\((?P<manual>\d)\))?(?P<after>[.,;:)]*)(?= |$)",
                  markup, text.replace("\n- ", "\n\1It\n"), flags=re.M)
    if "\1It" in text:
        text = text.replace("\1It", "\1Bl -bullet -compact\n\1It", 1) + "\n\1El"
    for line in filter(None, map(str.strip, text.splitlines())):
        yield from ["." + line[1:]] if line[0] == "\1" else re.split(r"(?<=\.) ", line)


def listing(code: str) -> Iterator[str]:
    """Yields CODE with each comment that is too wide for a terminal above its member."""
    for line in re.findall(rf"(?:{COMMENT}|[^\n])+", code, flags=re.S):
        member, opening, rest = line.partition("/*")
        member, text = member.rstrip(), comment_text(opening + rest)
        if member and opening and len(short := f"{member} /* {text} */") <= WIDTH:
            yield short
            continue
        indent = line[:len(line) - len(line.lstrip())]
        if opening:
            yield from textwrap.wrap(f"{text}\0*/", WIDTH, initial_indent=indent + "/* ", subsequent_indent=indent + " * ",
                                     break_on_hyphens=False)
        yield from textwrap.wrap(member, WIDTH, subsequent_indent=indent + "    ")


def description(declarations: list[Declaration]) -> Iterator[str]:
    for title in dict.fromkeys(d.title for d in declarations):
        section = [d for d in declarations if d.title == title]
        members = set(re.findall(r"(\w+)(?:\[\w+\])*[,;]", re.sub(COMMENT, "", "".join(d.code for d in section), flags=re.S))) - {"id"}
        yield from [f".Ss {title[0].upper()}{title[1:]}", ".Bl -tag -width 4n"]
        for d in section:
            if d.result and not d.comment:
                sys.exit(f"api.py: {d.name} needs a comment")
            yield f".It {'Fn' if d.result else 'Dv' if d.name.isupper() else 'Vt'} {d.name or 'enum'}"
            yield from mdoc(d.comment, members | set(re.findall(r"\w+", " ".join(d.parameters))))
            if not d.result:
                yield from [".Bd -literal" + " -compact" * (not d.comment), *(line.replace("\0", " ") for line in listing(d.code)), ".Ed"]
        yield ".El"


def synopsis(page: str, declarations: list[Declaration]) -> Iterator[str]:
    """Yields the prototypes of the functions in the section NAME, after the callback types that they introduce."""
    names = re.findall(r"^\.Nm (\w+)", page, flags=re.M)
    known = {d.name: d for d in declarations if d.result}
    if unknown := set(names) - set(known):
        sys.exit(f"api.py: no header declares {unknown.pop()}")
    text = "".join(known[name].code for name in names)
    text += "".join(d.code for d in declarations if not d.result and d.name and d.name in text)
    for d in [d for d in known.values() if d.name.endswith("_f") and d.name in text] + [known[name] for name in names]:
        yield from [f'.Ft "{d.result}"', f".Fo {d.name}", *(f'.Fa "{parameter}"' for parameter in d.parameters), ".Fc"]


def renew(page: str, part: str, lines: Iterator[str]) -> str:
    return re.sub(rf"(begin generated: {part}\n).*?(?=^[^\n]*end generated)",
                  lambda match: match[1] + "".join(f"{line}\n" for line in lines), page, flags=re.M | re.S)


def main(path: str, *headers: str) -> None:
    declarations = [d for header in headers for d in parse(Path(header).read_text(encoding="utf-8"))]
    own = [d for d in declarations if d.page == Path(path).stem]
    names = " ,\n".join(f".Nm {d.name}" for d in own if d.result and not d.name.endswith("_f"))
    page = renew(Path(path).read_text(encoding="utf-8"), "names", iter([names]))
    page = renew(renew(page, "synopsis", synopsis(page, declarations)), "description", description(own))
    sys.stdout.buffer.write(page.encode())


if __name__ == "__main__":
    main(*sys.argv[1:])
