#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The generated parts of the manual agree with the tables in the code"
. "${srcdir:-.}/t/lib/cluster.sh"

test_expect_success 'every generated file is up to date (make update-docs rewrites them)' '
    env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL make -s -C "$builddir" check-docs
'

regenerate () { # FILE
    python3 "$srcdir/doc/generate/reference.py" "$builddir/generated/tables.json" "$1"
}

test_expect_success 'a generated part is renewed, and the text around it is kept' '
    sed "s/^# Metrics/# Edited/" "$srcdir/doc/reference/metrics.md" >expected &&
    sed "/^| .dfs_files. /d" expected >stale.md && test_must_fail test_cmp expected stale.md &&
    regenerate stale.md >actual && test_cmp expected actual
'

test_expect_success 'a page must have a place for every row of its table' '
    sed "/generated: metrics mount/,/end generated/d" "$srcdir/doc/reference/metrics.md" >partial.md &&
    test_must_fail regenerate partial.md 2>err && grep "no part for the metrics of the group mount" err
'

test_expect_success 'a man page follows the comments of its header, and a function needs one' '
    sed "s/Calls EACH for every mute/Visits every mute/" "$srcdir/client/lib/dfs_admin.h" >edited.h &&
    python3 "$srcdir/doc/generate/api.py" "$srcdir/doc/man/dfs_mute.3" edited.h >page && grep "^Visits every mute" page &&
    sed "/Visits every mute/d" edited.h >bare.h &&
    test_must_fail python3 "$srcdir/doc/generate/api.py" "$srcdir/doc/man/dfs_mute.3" bare.h 2>err &&
    grep "dfs_mutes needs a comment" err
'

test_done
