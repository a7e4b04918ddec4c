#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="RENAME_EXCHANGE on a mount, together with the other features"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"
. "$srcdir/t/lib/releases.sh"
fuse_prereq

swap () {
    python3 -BS "$srcdir/t/mount/exchange.py" "$@"
}
# refused ERROR A B: the exchange fails in both directions.
refused () {
    ! swap "$2" "$3" 2>err && grep -i "$1" err && ! swap "$3" "$2" 2>err && grep -i "$1" err
}
# contain WORDS FILE…
contain () {
    test "$(shift && cat "$@" | xargs)" = "$1"
}
size_is () {
    test "$(stat -c %s "$1")" = "$2"
}

test_expect_success FUSE,python3 'a cluster has two mounts with a restricted key' '
    cluster_up away --workers 1 --replicas 1 --master-key --base-port $away_port && mount_key &&
    mkdir m other && mount_at m cache=1h && mount_at other && mkdir -p m/t/a/sub m/t/b &&
    echo one >m/t/a/f && echo three >m/t/b/g && echo deep >m/t/a/sub/f && ln m/t/a/f m/t/link && dfs-client snapshot create before
'

test_expect_success FUSE,python3 'two files swap, descriptors follow them, and another mount notices' '
    size_is other/t/a/f 4 && { swap m/t/a/f m/t/b/g && echo more >&8; } 8>>m/t/a/f && contain "three one more" m/t/a/f m/t/b/g &&
    wait_until 20 size_is other/t/a/f 6 && test other/t/b/g -ef other/t/link && refused "no such" m/t/a/f m/t/none
'

test_expect_success FUSE,python3 'a tree swaps with a file, but not with its own content' '
    swap m/t/a/sub m/t/b/g && contain "deep one more" m/t/b/g/f m/t/a/sub && test "$(stat -c %h m/t/a m/t/b | xargs)" = "2 3" &&
    refused invalid m/t/b m/t/b/g/f
'

test_expect_success FUSE,python3 'the history follows each file, and a restore undoes the exchanges' '
    dfs-client history /t/a/sub >out && cat out && grep "from /t/b/g" out && grep "from /t/a/f" out &&
    contain "one three" m/.at/before/t/a/f m/.at/before/t/b/g && dfs-client restore --at before /t &&
    dfs-client get -qr /t back && contain "one three deep" back/a/f back/b/g back/a/sub/f && echo x >m/x && echo y >m/y &&
    swap m/x m/y && swap m/x m/y && swap m/x m/y && dfs-client history /x >out && cat out && test -z "$(sort out | uniq -d)"
'

test_expect_success FUSE,python3 'a quota limits the difference in size' '
    mkdir -p m/q/d m/fits m/large && truncate -s 900 m/q/d/f && truncate -s 1000 m/fits/f && truncate -s 1001 m/large/f &&
    dfs-client quota /q 1000 --files 2 && refused quota m/q/d m/large && refused quota m/q/d/f m/large/f &&
    swap m/q/d m/fits && dfs-client quota /q 10 && swap m/fits/f m/q/d/f && size_is m/q/d/f 900
'

test_expect_success FUSE,python3 'both names need the permission to remove them' '
    dfs-client mkdir /drop && echo theirs | dfs-client put - /drop/f && dfs-client share /drop --private &&
    dfs-client share /drop mounter --add && refused denied m/x m/drop/f && contain theirs m/drop/f
'

test_expect_success FUSE,python3 'no file crosses a key boundary, and vault keys follow their directories' '
    dfs-client mkdir --encrypt managed /managed && echo a >m/managed/a && echo b >m/managed/b && swap m/managed/a m/managed/b &&
    contain "b a" other/managed/a other/managed/b && refused cross-device m/managed/a m/x &&
    for vault in v1 v2; do
        dfs-client mkdir --encrypt end-to-end /$vault >token && dfs-client --user machine vault import "$(cat token)" &&
            echo $vault >m/$vault/f || return 1
    done && refused cross-device m/v1/f m/v2/f && swap m/v1 m/v2 && contain "v2 v1" m/v1/f m/v2/f &&
    swap m/y m/v1 && contain "x v2" m/v1 m/y/f && dfs-client --user machine vault list >out && grep /y out && ! grep /v1 out
'

test_expect_success FUSE,python3 'in a versioned bucket, each key keeps its old version' '
    mkdir -p m/bucket/d && echo a >m/bucket/a && echo b >m/bucket/b && dfs-client bucket set --versioning enabled /bucket &&
    dfs-client quota /bucket 7 && refused quota m/bucket/a m/bucket/b && dfs-client quota /bucket 10 &&
    swap m/bucket/a m/bucket/b && swap m/x m/bucket/a && contain "y a b" m/bucket/a m/bucket/b m/x &&
    test "$(dfs-client version cat /bucket/a null)$(dfs-client version cat /bucket/b null)" = ab &&
    refused cross-device m/bucket/d m/bucket/a && refused cross-device m/t/link m/bucket/a
'

test_expect_success FUSE,python3 'a mirror follows, even if sizes and times are equal, and refuses an exchange itself' '
    mkdir m/t/1 m/t/2 && echo 1 | tee m/t/1/f m/t/f1 && echo 2 | tee m/t/2/f m/t/f2 && touch -d @1 m/t/[12]/f m/t/[12] m/t/f? &&
    dfs-client remote invite >card && cluster_up home --workers 1 --replicas 1 && dfs-client remote add card &&
    dfs-client mirror create away:/t && link_up && wait_until 60 same_names /t && mkdir copy && mount_at copy &&
    swap m/t/f1 m/t/f2 && wait_until 60 contain "2 1" copy/t/f? && swap m/t/1 m/t/2 && wait_until 60 contain "2 1" copy/t/[12]/f &&
    swap m/t/1 m/t/f2 && wait_until 60 contain "1 2" copy/t/1 copy/t/f2/f &&
    : >copy/own && refused read-only copy/own copy/t/f1 && end_job $link && umount copy && cluster_down home
'

test_expect_success FUSE,python3 'the metadata is consistent, including the totals' '
    umount m other && cluster_down away && dfs-broker --config away/cluster.cfg --node b1 --fsck
'

test_expect_success FUSE,python3,OLD 'an old broker and format level 3 refuse an exchange, and replace nothing' '
    release 3 cluster_up c3 --workers 1 --replicas 1 && DFS_CONFIG=$PWD/c3/cluster.cfg && mount_at m &&
    echo x >m/x && echo y >m/y && refused invalid m/x m/y && umount m && cluster_down c3 &&
    dfs-cluster start c3 && mount_at m && refused invalid m/x m/y && contain "x y" m/x m/y && umount m && cluster_down c3
'

test_done
