#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="No failed request to a bucket loses a chunk or leaves an object behind"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/bucket.sh"
. "$srcdir/t/sweep/lib.sh"

# Each run waits for several timers of the cluster.
export builddir SWEEP_SAMPLE="${SWEEP_SAMPLE-2}"

test_expect_success 'a cluster with a bucket worker starts' '
    s3_start && cold_cluster --workers 2 && add_bucket cold && dfs-client admin user add anna --here --write / &&
    dfs-client admin policy create cold --replicas 2 --bucket-after 0
'
sweep_cases python3 tier
test_expect_success 'the cluster stops cleanly' 'cluster_down c && s3_stop'

test_done
