#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="No command of dfs-client mistakes a failed request for absence or success"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/sweep/lib.sh"

sweep_policy="carry-budget = 60KiB" # for the task put-over-budget
test_expect_success 'a cluster starts' 'sweep_cluster c --workers 2 --replicas 1 && dfs-client admin policy create two --replicas 2'
test_expect_success python3 'the sweep finds a planted fault although its clean run made more requests than the others' '
    (unset SWEEP_CASE && DFS_SEED=1 && ! sweep planted fewer-requests) >found && grep "the result is absent instead of present" found
'
sweep_cases python3 commands
test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
