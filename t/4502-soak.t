#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A cluster endures an hour of disk faults without growth of memory, threads or descriptors"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/faults/lib.sh"

export FAULT_TIMED=1

soak () {
    "$srcdir/t/faults/run" soak soak "${SOAK_SECONDS:-3600}" "$DFS_SEED" ||
        { tail -n 30 soak/c/logs/*.log soak/output && false; }
}

test_expect_success 'a template cluster is created' make_template
test_expect_success 'the cluster recovers from each fault, and its processes do not grow' soak

test_done
