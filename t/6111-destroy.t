#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-cluster destroy deletes only the files of its cluster, and only when confirmed"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
fuse_prereq

test_expect_success 'the plan and a wrong name change nothing' '
    cluster_make c --workers 2 --disks "$PWD/disk" && mkdir ssd && sed -i "/^    w2/a\\        index = ../ssd" c/cluster.cfg &&
    patient && dfs-cluster start c && random_file file 300000 1 && dfs-client put file /file &&
    dfs-cluster destroy c >out && grep "would delete the data in .*/disk/w2" out && grep -e "--confirm c$" out &&
    test_expect_code 2 dfs-cluster destroy --confirm yes c && test_must_fail dfs-cluster destroy --here --confirm c typo &&
    dfs-client cat /file | cmp - file
'

test_expect_success 'a copy of the directory cannot delete disks that are in use' '
    mkdir copy && cp -R c/cluster.cfg c/keys copy && test_must_fail dfs-cluster destroy --confirm c copy 2>err &&
    grep "still in use" err && dfs-client verify
'

test_expect_success FUSE 'a mount prevents the removal' '
    mount_key && mkdir a && mount_at a && test_expect_code 1 dfs-cluster destroy --confirm c c 2>err &&
    grep "/a still uses the cluster" err && cmp a/file file && umount a
'

test_expect_success 'a disk that is not mounted prevents the removal' '
    dfs-cluster stop c && mv disk/w1 away && test_expect_code 1 dfs-cluster destroy --confirm c c 2>err &&
    grep "w1 had data, but is not mounted" err && mv away disk/w1 && test -e disk/w2/dfs-mark &&
    mv c/data/b1/journal moved && ln -s "$PWD/moved" c/data/b1/journal && touch c/data/b1/locations.csv &&
    dfs-cluster destroy c >out && grep "would keep .*/moved, the target" out && grep "would keep .*/locations.csv" out &&
    rm c/data/b1/locations.csv && touch disk/w1/{journal,names.79,names.unreadable.12} ssd/other &&
    ln -s "$PWD/copy" disk/w1/volumes/link
'

# Each run deletes a few more entries than the one before.
test_expect_success STRACE 'the command continues after kill -9 between its deletions' '
    for n in 2 3 4 5 6; do
        test_expect_code 137 strace -o /dev/null -e inject=?unlink,unlinkat:signal=KILL:when=$((n + 3)) \
            dfs-cluster destroy --confirm c c || return 1
    done
'

test_expect_success 'only the files of other programs and the administration directory remain' '
    dfs-cluster destroy --confirm c c && test "$(find disk ssd ! -type d | xargs)" = "disk/w1/journal ssd/other" &&
    test ! -e c/data && test -e copy/cluster.cfg && test -e c/keys/user-admin_secret && grep "removed from all hosts" c/destroy.log
'

test_expect_success '--here also deletes the configuration and keys' '
    dfs-cluster destroy --here --confirm c c && test "$(ls -A c)" = destroy.log
'

test_expect_success 'a disk that --force has skipped stays missing, until --here gives it up' '
    cluster_make d --workers 1 --replicas 1 --disks "$PWD/one,$PWD/two" && mv one away &&
    test_expect_code 1 dfs-cluster destroy --force --confirm d d && test ! -e two/w1 &&
    test_expect_code 1 dfs-cluster destroy --confirm d d 2>err && grep "one/w1 had data" err && ! grep two/w1 err &&
    test_expect_code 1 dfs-cluster destroy --here --force --confirm d d && test "$(ls -A d)" = destroy.log
'

test_done
