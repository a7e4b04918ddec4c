#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Reads through a mount cause few requests and transfer few bytes"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
fuse_prereq

test_expect_success FUSE,python3,ss 'a cluster that logs its requests has three mounts' '
    cluster_make c --brokers 1 --workers 1 --replicas 1 && printf "log\n    level = debug\n" >>c/cluster.cfg &&
    patient c/cluster.cfg && dfs-cluster start "$PWD/c" && chmod 755 . && mount_key && mkdir a b merging &&
    mount_at a cache=300ms && mount_at b cache=300ms && mount_at merging merge=1s
'

# reading DESCRIPTION CASE [MOUNT]
reading () {
    test_expect_success FUSE,python3,ss "$1" "python3 -BS \"\$srcdir/t/mount/reads.py\" $2 \$(mount_pid ${3-a})"
}
reading 'F_GETLK sees the locks of other owners at once, and is no change' lock_tests
reading 'the open of a small file brings its content, unless the kernel has it' open_prefetches
reading 'the open with which rsync sets a mode does not' chmod_needs_no_content
reading 'own writes keep the cached pages, and stat shows their times' own_writes_keep_pages
reading 'own writes hide no change of another machine' foreign_writes_drop_pages
reading 'the pages of a failed commit are dropped' failed_commit_drops_pages
reading 'the pages of an append that names another offset are dropped' displaced_append_drops_pages
reading 'a random read receives few of the inline fragments' fragmented_reads
reading 'sparse fragments are merged only after a sequential read' merges_in_proportion merging

test_expect_success FUSE,python3,ss 'libdfs does not mix the extents of two files that were restored together' '
    mkdir a/pair && truncate -s 1M a/pair/x a/pair/y && printf x >>a/pair/x && printf y >>a/pair/y &&
    dfs-client snapshot create pair && dfs-client restore /pair --at pair --to /restored &&
    test "$("$builddir/t/lib/files" refresh /restored/x /restored/y)" = xy
'

test_done
