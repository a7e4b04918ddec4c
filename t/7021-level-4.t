#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="At format level 4, a new broker reaches the same state as the brokers of release 4"
old_release=4
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/upgrade/features.sh"
. "$srcdir/t/upgrade/same_state.sh"
skip_all_without OLD
fuse_prereq
export DFS_CONFIG="$PWD/c/cluster.cfg"

test_expect_success 'one broker of a cluster of release 4 gets the new program' '
    old cluster_up c --brokers 3 --workers 1 --replicas 1 --chunk-size 64KiB --master-key >recovery &&
    dfs-cluster stop "$PWD/c" b1 && dfs-cluster start "$PWD/c" b1 && wait_until 60 leads_when_asked b1
'

test_expect_success FUSE 'the old dfs-mount mounts it' '
    mkdir -p mnt/m && old dfs-mount "$PWD/mnt/m"
'

test_expect_success 'the features of level 4 work while the new broker leads' '
    use_all old old-client && use_all new new-leader && undisturbed
'

test_expect_success 'they also work while an old broker leads' '
    wait_until 60 leads_when_asked b2 && use_all new new-follower && undisturbed
'

test_expect_success FUSE 'the mount ends' 'umount mnt/m'

cases_same_state

test_done
