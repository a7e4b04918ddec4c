#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="An office keeps its files, its permissions, its health and its size while the months pass"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/faults/lib.sh"
. "$srcdir/t/backup/lib.sh"
skip_all_without OLD,openssl

days=35
test -z "${DFS_LONG-}" || days=400

# office DAYS [WORD…]: see t/year/year.py.
office () {
    rm -rf year && "$srcdir/t/faults/run" year ../year/year "$DFS_SEED" "$@"
}
passes () {
    office "${YEAR_DAYS:-$days}" || { tail -n 30 year/c/logs/*.log year/output; grep "the workers use" year/output; false; }
}

test_expect_success 'the office passes each monthly check' passes

test_expect_success 'the checks find a permission that the model lacks' '
    ! office 1 share /office/hr sales >out && grep "^violation: access: .* reads hr" out
'

test_expect_success LONG 'the checks find a history that outlasts the sizing formula' '
    ! office 80 admin policy set default --history 90d >out && grep "^violation: disk use" out
'

test_done
