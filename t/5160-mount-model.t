#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Random programs on two mounts, dfs-client and S3 follow a model of the consistency rules"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/gateway.sh"
fuse_prereq
steps=500
test -z "$DFS_LONG" || steps=1500
programs () {
    python3 -B "$srcdir/t/mount/programs.py" "$@"
}

test_expect_success FUSE,python3,curl 'a cluster with an S3 gateway has two mounts' '
    cluster_make c --brokers 3 --workers 3 --replicas 2 --gateways 1 && silence 10s && dfs-cluster start c &&
    s3_key all && export S3=$s3 && mount_key && mkdir a b && mount_at a cache=300ms && mount_at b "cache=300ms,close=${DFS_TEST_CLOSE:-replicated}"
'

test_expect_success FUSE,python3,curl 'every result is one that the model allows' '
    programs short "$DFS_SEED" ${MODEL_STEPS:-$steps} ${MODEL_CASE-}
'

test_expect_success FUSE,python3,curl,LONG 'the same holds while nodes and mounts are killed and paused' '
    programs faults "$DFS_SEED" 20000 --fault "$srcdir/t/mount/fault" && wait_until 120 health_is ok
'

# A full buffer commits at times that the model cannot know, so only these steps can use a tiny one.
test_expect_success FUSE,python3,curl 'large and overlapping writes stay intact with a tiny write buffer' '
    umount a b && (export DFS_TEST_WRITE_BUFFER=65536 && mount_at a cache=300ms && mount_at b cache=300ms,close=replicated) &&
    programs tiny "$DFS_SEED" $((steps / 25)) step=large,overlap
'

test_expect_success FUSE,python3,curl 'the model finds a planted stale read: a mount that caches for too long' '
    umount a b && mount_at a cache=300ms && mount_at b cache=1h &&
    test_must_fail programs planted 1 20000 call=pwrite read=pread >out 2>&1 && grep "Violation: stale or wrong read" out
'

test_expect_success FUSE,python3,curl 'the cluster stops cleanly, and its metadata is consistent' '
    umount a b && cluster_down c && dfs-broker --config "$DFS_CONFIG" --node b1 --fsck
'

test_done
