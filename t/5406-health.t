#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Every health condition is tested; make check-health runs all rows of the table"
. "${srcdir:-.}/t/lib/cluster.sh"

test_expect_success 'each declared condition has a row, and each row has a unique name' '
    sed -n "s/^## //p" "$srcdir/doc/reference/conditions.md" | sort >declared &&
    sed -n "s/^row \([^ ]*\) .*/\1/p" "$srcdir/t/health/table.sh" | sort >rows && sort -cu rows &&
    cut -d . -f 1 rows | sort -u >tested && test_cmp declared tested
'

for row in WORKER_DEAD NO_QUORUM DISK_MISSING MASTER_KEY_IN_MEMORY GATEWAY_DOWN BROKER_DISK_LOW; do
    test_expect_success "$row appears in each interface, and its remedy clears it" '
        { DFS_TEST_REFUSALS= HEALTH_ROW=$row HEALTH_BUSY=1 builddir=$builddir bash "$srcdir/t/health/row.t" >out 2>&1 || ! sed "s/^/# /" out >&5; }
    '
done

test_done
