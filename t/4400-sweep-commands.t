#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="No command of dfs-client mistakes a failed request for absence or success"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/sweep/lib.sh"

test_expect_success 'a cluster starts' 'sweep_cluster c --workers 2 --replicas 1 && dfs-client admin policy create two --replicas 2'
sweep_cases python3 commands
test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
