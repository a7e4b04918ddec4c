#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Full links cause no election, no dead worker and few repeated transfers"
. "${srcdir:-.}/t/lib/mounts.sh"
. "$srcdir/t/lib/cluster.sh"

mounts_prereq

test_expect_success LONG,MOUNTS 'six clients fill the links of six workers' '
    KEEP_LOGS=$PWD/logs "$srcdir/t/bench/rack/scale-out" 6 >out 2>err &&
    cat out err &&
    test_must_be_empty err
'

test_expect_success LONG,MOUNTS 'the first leader stays, and no worker dies' '
    test "$(cat logs/b*.log | grep -c " role .*role=leader")" = 1 &&
    ! grep " worker_state .* state=dead" logs/b*.log
'

# Lost packets can stall one connection, and its chunk is then rightly sent elsewhere.
test_expect_success LONG,MOUNTS 'at most 3% of the 240 replicas are sent in vain' '
    test "$(cat logs/w*.log | grep -cE " (chunk_aborted|forward_failed|replicate_failed) ")" -le 7
'

test_expect_success LONG,MOUNTS 'reads send hardly more than plain TCP' '
    sed "s/.*for each byte read: \([0-9.]*\).*/\1/" out |
    awk "NR == 1 { tcp = \$1 } END { exit !(NR == 2 && \$1 < tcp + 0.08) }"
'

test_done
