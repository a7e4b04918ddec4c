#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="No command of dfs-client mistakes a failed call on a local file for absence or success"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/sweep/lib.sh"

test_expect_success 'a cluster starts' 'sweep_cluster c --workers 1 --replicas 1'
sweep_cases python3,ACL,USER_XATTRS local
test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
