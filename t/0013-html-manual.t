#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The HTML manual is complete, and its links and its search work without a network"
. "${srcdir:-.}/t/lib/cluster.sh"

grep -q "^html-manual: manual/" "$builddir/Makefile" && test_set_prereq HTML
manual=$builddir/manual

test_expect_success HTML 'the navigation lists every page and every man page' '
    (cd "$srcdir/doc" && find . -name "*.md" -o -path "./man/*.[1-8]") |
        sed "s/README.md$/index/; s/[.]md$//; s/$/.html/" | sort >expected &&
    sed -n "s/^<li><a href=\"\([^\"]*\)\".*/\1/p" "$manual/index.html" | grep "^[.]/" | sort >actual &&
    test_cmp expected actual
'

test_expect_success HTML 'each link, image, script and search result has a target in the manual' '
    python3 "$srcdir/t/manual/html_links.py" "$manual"
'

test_expect_success HTML 'that check finds each kind of fault' '
    mkdir bad && printf "[\n\"index.html#gone\",\n" >bad/search-index.js && touch bad/orphan.html &&
    echo "<a href=index.html>dfs-client(1)</a>" >bad/search.html &&
    echo "<a href=search.html></a><a href=a.html></a><img src=https://example.invalid/a> dfs-x(1) |---" >bad/index.html &&
    test_expect_code 1 python3 "$srcdir/t/manual/html_links.py" bad >out &&
    for fault in "anchor of index.html#gone" "orphan.html: no page" ": a.html is not" "invalid/a is not" "page dfs-x(1)" Markdown; do
        grep -F "$fault" out || return 1
    done
'

test_expect_success HTML,BROWSER 'Chromium searches the manual from a file:// URL, and requests nothing else' '
    node "$srcdir/t/web/manual.mjs" "$manual"
'

test_done
