#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A save on a mount leaves the old or the new content, whichever request fails"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/sweep/lib.sh"
fuse_prereq

mount_with () { # CLOSE
    mkdir -p "$1" && injected dfs-mount --user anna -o "close=$1" "$PWD/$1"
}

test_expect_success FUSE 'a cluster is mounted with each value of close=' '
    sweep_cluster c --brokers 3 --workers 1 --replicas 1 && mount_with wait && mount_with replicated
'
sweep_cases FUSE,python3,rsync mount

test_expect_success FUSE,python3,OLD 'the sweep finds that release 4 empties a document at a full quota' '
    umount wait && release 4 mount_with wait &&
    ! (SWEEP_CASE=$(seq -f "full-quota:%g" 5) && export SWEEP_CASE && sweep mount redirect-mv-wait) >found &&
    cat found && grep "after a success: .*doc.* is b.. instead of" found
'

test_expect_success FUSE 'the cluster stops cleanly' 'umount wait && umount replicated && cluster_down c'

test_done
