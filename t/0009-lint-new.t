#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Linters are content with every file that is not in t/lint/old"
. "${srcdir:-.}/t/lib/cluster.sh"

cd "$srcdir" || exit 1
found=$SHARNESS_TRASH_DIRECTORY
test "$(git rev-parse --show-toplevel 2>/dev/null)" = "$(pwd -P)" || {
    skip_all="only in a checkout"
    test_done
}
git ls-files | LC_ALL=C sort | LC_ALL=C comm -23 - t/lint/old >"$found/new"
for tool in shellcheck clang-tidy-22 flake8 mypy; do
    command -v $tool >/dev/null && test_set_prereq "$(echo $tool | tr a-z- A-Z_)"
done

scripts () {
    while read -r f; do
        if expr "$f" : ".*[.]sh$" >/dev/null || head -n 1 "$f" | grep -aq "^#!.*sh$"; then echo "$f"; fi
    done <"$found/new"
}
# sharness reads what a test sets, and sets what it reads; numbers need no quotes, and what is sourced no shell.
test_expect_success SHELLCHECK 'shell scripts' '
    scripts >"$found/scripts" && test -s "$found/scripts" &&
    grep -v "^t/" "$found/scripts" | xargs -r shellcheck -S warning &&
    grep "^t/" "$found/scripts" | xargs -r shellcheck -S warning -e SC2034,SC2046,SC2148,SC2154
'

TIDY_CONFIG=$srcdir/t/lint/clang-tidy CCACHE_COMPILERTYPE=gcc CCACHE_COMMENTS=1
CCACHE_COMPILERCHECK="string:$({ clang-tidy-22 --version; cat t/lint/tidy t/lint/clang-tidy; } 2>/dev/null | cksum)"
export TIDY_CONFIG CCACHE_COMPILERTYPE CCACHE_COMMENTS CCACHE_COMPILERCHECK
test_expect_success CLANG_TIDY_22 'C' '
    printf "include Makefile\n\$(info \$(AM_CPPFLAGS) \$(AM_CFLAGS) \$(FUSE_CFLAGS) -DHAVE_CONFIG_H)\nflags:;@:\n" >"$found/flags.mk" &&
    env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL make -s -C "$builddir" -f "$found/flags.mk" flags >"$found/flags" &&
    flags=$(tail -n 1 "$found/flags") &&
    (cd "$builddir" && sed -n "s,.*[.]c$,$srcdir/&,p" "$found/new" |
        xargs -r -n 8 -P "$(nproc)" sh -c "for f; do
            $(command -v ccache) \"$srcdir/t/lint/tidy\" $flags -I\"$srcdir/client/lib\" -c -o \"$found/clean.\$\$\" \"\$f\" || bad=1
        done; test -z \"\$bad\"" tidy)
'

test_expect_success FLAKE8,MYPY 'Python' '
    sed -n "/[.]py$/p" "$found/new" | xargs -r flake8 --extend-ignore E501 &&
    /usr/bin/python3 -m mypy --strict --cache-dir "$found/mypy" t/bench/*.py t/bench/rack/workloads.py &&
    (cd t/mount && /usr/bin/python3 -m mypy --strict --cache-dir "$found/mypy" crash_search.py exchange.py handles.py listings.py nfs.py upgrade.py) &&
    (cd t/access && /usr/bin/python3 -m mypy --strict --cache-dir "$found/mypy" replay.py) &&
    (cd t/copies && MYPYPATH=../access:../sweep:../../client/python /usr/bin/python3 -m mypy --strict --follow-imports silent --cache-dir "$found/mypy" ./*.py) &&
    (cd t/drills && MYPYPATH=../access:../sweep:../../client/python /usr/bin/python3 -m mypy --strict --allow-untyped-calls --follow-imports silent --cache-dir "$found/mypy" ./*.py) &&
    (cd t/faults && MYPYPATH=../../client/python /usr/bin/python3 -m mypy --strict --allow-untyped-calls --follow-imports silent --cache-dir "$found/mypy" power*.py) &&
    (cd client/python && /usr/bin/python3 -m mypy --strict --cache-dir "$found/mypy" dfs tests)
'

eslint=build-tools/node_modules/eslint/bin/eslint.js
test -f $eslint && test_set_prereq ESLINT
test_expect_success NODE,ESLINT 'JavaScript' '
    grep "[.]m\{0,1\}js$" "$found/new" | grep -v "^t/lint/" | xargs node $eslint --max-warnings 0 -c t/lint/eslint.config.mjs
'

tsc=build-tools/node_modules/typescript/bin/tsc
test -f $tsc && test_set_prereq TSC
test_expect_success NODE,TSC 'the web interface passes the type checker' '
    node $tsc -p t/web/tsconfig.json
'

test_done
