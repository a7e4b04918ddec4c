#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="The manual's commands for real hosts print what the pages show"
. "${srcdir:-.}/t/hosts/lib.sh"
. "$srcdir/t/hosts/lib/pages.sh"

for page in ${MANUAL_PAGE:-$(cd "$srcdir" && grep -l '^ *<!-- on: ' README.md doc/*/*.md)}; do
    needs=$(sed -n 's/^<!-- hosts need: \(.*\) -->$/\1/p' "$srcdir/$page")
    test_expect_success "$needs" "$page" 'run_page "$srcdir/$page"'
done

test_done
