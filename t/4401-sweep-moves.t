#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A failed request makes neither mv nor cp lose or expose a file"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/sweep/lib.sh"

test_expect_success 'a cluster starts' '
    sweep_cluster c --workers 1 --replicas 1 && dfs-client admin policy create long --replicas 1 --history 99d
'
sweep_cases python3 moves
test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
