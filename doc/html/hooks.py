# SPDX-License-Identifier: MPL-2.0
"""MkDocs hooks that render doc/, including the man pages, as HTML that works without a server.

The navigation follows the indexes: each section of doc/README.md lists its pages, and so does the
README.md of a subdirectory. MkDocs reads a temporary copy of the pages, with a stub for each man page.
"""
from __future__ import annotations

import html
import json
import os
from pathlib import Path
import posixpath
import re
import shutil
import subprocess
import tempfile
from typing import Any

DOC = Path(__file__).resolve().parent.parent
MAN_PAGES = sorted(DOC.glob("man/*.[1-8]"), key=lambda path: path.stem)
MAN_SECTIONS = {"1": "Commands", "5": "Configuration", "8": "Daemons", "3": "C library"}
HEADING = r'<h(?P<level>[1-4])[^>]* id="(?P<id>[^"]*)"[^>]*>(?P<title>.*?)</h[1-4]>'

staging = tempfile.TemporaryDirectory(prefix="dfs-manual-")
# The page for each reference such as dfs_close(3), which can be one of several names of a page.
man_targets: dict[str, str] = {}
search_entries: list[list[str]] = []


def plain_text(markup: str) -> str:
    markup = re.sub(r'<a class="headerlink".*?</a>', "", markup)
    return " ".join(html.unescape(re.sub(r"<[^>]*>", "", markup)).split())


def indexed_pages(index: str, text: str) -> list[tuple[str, str]]:
    """Returns the title and path of each page that starts a table row or a list item in TEXT."""
    links = re.findall(r"^(?:\||[-*]|\d+\.) +\**\[([^]]+)\]\(([^)#:]+\.md)\)", text, flags=re.M)
    return [(title.replace("`", ""), posixpath.normpath(posixpath.join(posixpath.dirname(index), link)))
            for title, link in links]


def navigation(pages: set[str]) -> list[Any]:
    unlisted = pages - {"README.md"}

    def entry(title: str, page: str) -> dict[str, Any]:
        unlisted.discard(page)
        if not page.endswith("/README.md"):
            return {title: page}
        children = sorted(other for other in unlisted if other.startswith(page.removesuffix("README.md")))
        order = {child: i for i, (_, child) in enumerate(indexed_pages(page, (DOC / page).read_text()))}
        unlisted.difference_update(children)
        return {title: [{"Overview": page}, *sorted(children, key=lambda child: order.get(child, len(order)))]}

    nav: list[Any] = [{"Contents": "README.md"}]
    for section in re.split(r"^## ", (DOC / "README.md").read_text(), flags=re.M)[1:]:
        entries = [entry(title, page) for title, page in indexed_pages("README.md", section) if page in unlisted]
        if entries:
            nav.append({section.partition("\n")[0]: entries})
    if unlisted:
        nav.append({"Other pages": sorted(unlisted)})
    return [*nav, {"Man pages": [{title: [f"man/{page.name}.md" for page in MAN_PAGES if page.suffix[1] == number]}
                                 for number, title in MAN_SECTIONS.items()]}]


def on_config(config: Any) -> None:
    config["docs_dir"] = staging.name
    config["extra"]["version"] = os.environ.get("DFS_VERSION", "")
    # The anchors are those that code forges give to headings.
    config["mdx_configs"]["toc"]["slugify"] = lambda title, _: re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
    files = {str(path.relative_to(DOC)) for kind in ("md", "png", "svg") for path in DOC.rglob(f"*.{kind}")}
    config["nav"] = navigation({file for file in files if file.endswith(".md")})
    for directory in {posixpath.dirname(file) for file in files} | {"man", "examples"}:
        Path(staging.name, directory).mkdir(parents=True, exist_ok=True)
    for file in files:
        shutil.copyfile(DOC / file, Path(staging.name, file))
    # A browser would download a C file instead of showing it, so each one becomes a page.
    for example in DOC.glob("examples/*.c"):
        Path(staging.name, "examples", example.name + ".md").write_text(f"# {example.name}\n\n```c\n{example.read_text()}```\n")
    for page in MAN_PAGES:
        Path(staging.name, "man", page.name + ".md").write_text(f"# {page.stem}({page.suffix[1]})\n")
        for name in [page.stem, *re.findall(r"^\.(?:Nm|Fo) ([\w.-]+)", page.read_text(), flags=re.M)]:
            man_targets.setdefault(f"{name}({page.suffix[1]})", f"man/{page.name}.html")
    man_targets.update({f"{page.stem}({page.suffix[1]})": f"man/{page.name}.html" for page in MAN_PAGES})


def on_page_markdown(markdown: str, **_: Any) -> str:
    """Converts CommonMark to the dialect of MkDocs, which indents the content of a list item by four spaces."""
    markdown = re.sub(r"^ *<!--.*?-->\n", "", markdown, flags=re.M | re.S)
    markdown = re.sub(r"(\]\([^)]*examples/\w+\.c)\)", r"\1.md)", markdown)
    markdown = re.sub(r"(\]\([^):]*/)\)", r"\1README.md)", markdown)
    lines = [""]
    columns = [0]  # the column at which the content of each open list item starts
    fenced = False
    for line in markdown.splitlines():
        text = line.lstrip(" ")
        indent = len(line) - len(text)
        depth = len(columns)
        while text and not fenced and indent < columns[-1]:
            columns.pop()
        marker = None if fenced else re.match(r"([-*]|\d+\.) +", text)
        if marker and lines[-1].strip() and len(columns) == depth and marker[1] not in ("-", "*", "1."):
            marker = None  # a wrapped line that starts with a number
        fence = text.startswith("```")
        lines += [""] * bool(marker or (fence and not fenced))
        lines.append("    " * (len(columns) - 1) + line[columns[-1]:] if text else "")
        lines += [""] * (fence and fenced)
        fenced ^= fence
        if marker:
            columns.append(indent + marker.end())
    return "\n".join(lines)


def render_man_page(name: str) -> str:
    body = subprocess.run([os.environ.get("MANDOC", "mandoc"), "-T", "html", "-O", "fragment", DOC / "man" / name],
                          check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout
    body = re.sub(r'<table class="(head|foot)">.*?</table>|<p class="Pp"></p>', "", body, flags=re.S)
    body = re.sub(r"<(/?)h([12])\b", lambda tag: f"<{tag[1]}h{int(tag[2]) + 1}", body)
    body = re.sub(r'<a class="Xr">(.*?)</a>', r"\1", body, flags=re.S)
    return re.sub(r'<span class="Pa">([\w/-]+)\.md</span>', r'<a href="../\1.html">\1</a>', body).replace("README.html", "index.html")


def link_man_pages(body: str, root: str) -> str:
    def link(match: re.Match[str]) -> str:
        return f'<a href="{root}{man_targets[match[0]]}">{match[0]}</a>' if match[0] in man_targets else match[0]

    return re.sub(r"<(a|pre|h\d)\b.*?</\1>|<[^>]*>|\w[\w.-]*\(\d\)", link, body, flags=re.S)


def add_search_entries(body: str, page: Any) -> None:
    """Adds an entry for each section of the page, and for each tagged item of a man page."""
    starts = list(re.finditer(HEADING + r'|<dt id="(?P<item_id>[^"]*)">(?P<item>.*?)</dt>', body, flags=re.S))
    section = page.title
    for start, end in zip(starts, [*(start.start() for start in starts[1:]), len(body)]):
        title = plain_text(start["title"] or start["item"] or "")
        place = section if start["item"] else page.title
        search_entries.append([f"{page.url}#{start['id'] or start['item_id']}", title, place, plain_text(body[start.end():end])])
        if start["level"] in ("2", "3"):
            section = f"{page.title} › {title}"


def on_page_content(body: str, page: Any, **_: Any) -> str:
    if page.url.startswith("man/"):
        body += render_man_page(posixpath.basename(page.url).removesuffix(".html"))
    body = link_man_pages(body, "../" * page.url.count("/"))
    body = re.sub(r"<code>(?=[^ <]{1,28}</code>)", '<code class="word">', body)
    body = re.sub(r"<table>.*?</table>", r'<div class="table">\g<0></div>', body, flags=re.S)
    body = re.sub(r'<code class="language-console">.*?</code>', flags=re.S, string=body,
                  repl=lambda block: re.sub(r"(?:^|(?<=\">))(\$|&gt;) ([^\n<]*)", r'<b data-prompt="\1 ">\2</b>', block[0], flags=re.M))
    page.meta["headings"] = [(heading["level"], heading["id"], html.escape(plain_text(heading["title"])))
                             for heading in re.finditer(HEADING, body, flags=re.S) if heading["level"] in "23"]
    add_search_entries(body, page)
    return body


def on_post_build(config: Any) -> None:
    site = Path(config["site_dir"])
    (site / "search-index.js").write_text(f"const searchIndex = {json.dumps(search_entries, indent=0)};\n")
    for sitemap in site.glob("sitemap.xml*"):
        sitemap.unlink()
    staging.cleanup()
