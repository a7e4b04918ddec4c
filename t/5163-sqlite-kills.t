#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A SQLite database stays intact while its programs on two mounts are killed"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/mount/searches.sh"
kills=20
test -z "${DFS_LONG-}" || kills=1000

test_expect_success 'a cluster with three brokers starts' '
    cluster_up c --brokers 3 --workers 2 --replicas 2 && mount_key && mkdir a b
'

for close in wait replicated; do
    test_expect_success "the database survives ${MODEL_STEPS:-$kills} kills with close=$close" '
        mount_at a close=$close && mount_at b close=$close && test_when_finished "umount -l a b" &&
        for seed in $(seeds 1); do
            search sqlite_kills $close-$seed $seed ${MODEL_STEPS:-$kills} || return 1
        done
    '
done

test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
