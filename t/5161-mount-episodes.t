#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Locks and open files follow a model while programs die, and while mounts, workers or the cluster are absent"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/mount/searches.sh"

# The first 18 episodes of a seed contain each kind of absence with each length.
for seed in $(seeds 20); do
    test_expect_success "every result of seed $seed is one that the model allows" '
        episodes $seed ${MODEL_STEPS:-18} && cluster_down c && dfs-broker --config "$DFS_CONFIG" --node b1 --fsck
    '
done

# This absence takes longer than the real five seconds between two scans for old changes.
test_expect_success 'a loss that a former holder has seen does not fail the fsync of the next one' '
    episodes 1 1 episode=client seconds=90000 clocks=running locks=2 dirty=1 action=stay && cluster_down c
'

test_done
