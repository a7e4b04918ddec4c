#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="File handles and directory offsets have the same meaning on every mount of a directory"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"
fuse_prereq

handles () {
    python3 -BS "$srcdir/t/mount/handles.py" "$@"
}
# opens MOUNT RESULTS: the handles in the file "saved" give these results.
opens () {
    handles show "$1" <saved >shown && cat shown && test "$(xargs <shown)" = "$2"
}
# fresh [PATH [OPTIONS]]: replaces the mount b by a new one, which knows no inode.
fresh () {
    { ! mountpoint -q b || umount b; } && dfs-mount -u office -o "${2-rw}" "${1-/work}" "$PWD/b"
}

test_expect_success FUSE,python3 'a directory is mounted with a restricted key' '
    cluster_up c --workers 1 --replicas 1 --base-port $away_port && dfs-client mkdir /work /other &&
    dfs-client admin user add it --here --write /work && dfs-client key add office --mount --owner it --dir /work &&
    mkdir a b && dfs-mount -u office /work "$PWD/a" && mkdir -p a/d/e/f a/hr && echo one >a/d/e/one && echo two >a/hr/two
'

test_expect_success FUSE,python3 'handles survive an eviction, a rename and a new mount' '
    handles save a/d/e/one a/hr/two a/d/e/f a >saved && dfs-mount -o remount,rw a && opens a "one two a/d/e/f a" &&
    mv a/d/e a/moved && fresh && opens b "one two b/moved/f b" && handles save b/moved/one b/hr/two b/moved/f b | cmp - saved &&
    fresh && handles append b more <saved && test "$(xargs <a/moved/one)" = "one more"
'

test_expect_success FUSE,python3 'the handle of a deleted file is stale until the file is restored' '
    echo gone >a/gone && mkdir a/empty && handles save a/gone a/empty >saved && rm -r a/gone a/empty && echo new >a/new &&
    wait_until 30 opens a "ESTALE ESTALE" && opens b "ESTALE ESTALE" && dfs-client restore /work/gone && opens b "gone ESTALE"
'

test_expect_success FUSE,python3 'both handles of a file that was replaced while open stay valid' '
    echo old >a/busy && handles save a/busy >saved &&
    { echo new | dfs-client put - /work/busy && grep new a/busy && handles save a/busy >>saved && opens a "old new"; } 8<a/busy &&
    fresh && opens b "new new" && grep new b/busy
'

test_expect_success FUSE,python3 'a handle reaches nothing outside the mount, or without the permission' '
    echo linked >a/hr/linked && ln a/hr/linked a/d/linked && handles save a/hr/two a/hr a/hr/linked a/d >saved &&
    fresh /work/d && opens b "ESTALE ESTALE linked ESTALE" && handles save a/hr/two a/new >saved && fresh && opens b "two new" &&
    dfs-client share /work/hr --private && dfs-client mv /work/new /other/new && fresh && opens b "ESTALE ESTALE"
'

test_expect_success FUSE,python3 'handles of the history are stale on another mount' '
    dfs-client snapshot create s && handles save a/.at/s/gone a/.at a/.dfs-stats >saved && fresh && cat b/.at/s/busy b/.dfs-stats &&
    opens b "ESTALE ESTALE ESTALE"
'

test_expect_success FUSE,python3 'a listing continues on other descriptors and mounts while its names are removed' '
    mkdir a/list && (cd a/list && touch $(seq 10 40) $(seq -f %gx 10 40)) && ls -f a/list >all &&
    handles drain a/list >seen && test_cmp all seen && ls -f a/list >all && handles drain a/list b/list >seen && test_cmp all seen &&
    (cd a/list && touch $(seq -f %gx 10 40)) && fresh && handles drain a/list b/list && ls -f a/list >seen && test_cmp all seen &&
    fresh /work dir32 && test "$(handles first_offset b/list)" -lt 100 && ls -f b/list >seen && test_cmp all seen
'

test_expect_success FUSE,python3 'on a mount with a vault, only a file with its key opens without a path' '
    dfs-client mkdir --encrypt end-to-end /work/vault >token && dfs-client --user office vault import "$(cat token)" &&
    echo secret >a/vault/f && handles save a/vault/f a/d/linked >saved && fresh && opens b "secret ESTALE" &&
    fresh /work/d && opens b "ESTALE linked" && dfs-client --user office vault forget --force /work/vault
'

test_expect_success FUSE,python3 'after a metadata restore, neither a new nor a running mount opens another file' '
    dfs-client admin backup create backup && echo lost >a/lost && handles save a/lost >saved && inode=$(stat -c %i a/lost) &&
    dfs-cluster kill c b1 KILL && rm -r c/data/b1 && dfs-cluster mark --new c b1 &&
    dfs-broker --config "$DFS_CONFIG" --node b1 --restore backup && dfs-cluster start c b1 && wait_until 60 worker_is w1 up &&
    fresh && echo later >b/later && test "$(stat -c %i b/later)" -gt $inode && opens b ESTALE && opens a ESTALE &&
    handles save a/later >saved && opens b later
'

test_expect_success FUSE,python3 'another cluster refuses a handle although it has the inode number' '
    handles save a/d >saved && inode=$(stat -c %i a/d) && umount a b && cluster_down c &&
    dfs-broker --config "$DFS_CONFIG" --node b1 --fsck && cluster_up d --workers 1 --replicas 1 && mount_at a &&
    (cd a && mkdir $(seq $inode)) && stat -c %i a/* | grep -x $inode && opens a ESTALE && umount a && cluster_down d
'

test_done
