#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Neither a mirror nor a copy between clusters mistakes a failed request for absence or success"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/sweep/lib.sh"

PATH=$builddir/t/sweep:$PATH

test_expect_success 'two clusters start' '
    cluster_up away --workers 1 --replicas 1 --master-key && dfs-client remote invite --admin home >invitation &&
    sweep_cluster home --workers 1 --replicas 1 && dfs-client remote add invitation && dfs-client share / anna --manage
'
sweep_cases python3 mirror
test_expect_success python3 'a mirror keeps an encrypted directory if the lookup of its parent is denied' '
    (SWEEP_CASE=$(seq -f denial:%g 8 15) && export SWEEP_CASE && sweep mirror encrypted-round)
'
test_expect_success 'the clusters stop cleanly' 'cluster_down home && cluster_down away'

test_done
