#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A cluster of release 2 is upgraded node by node under load, while its features stay in use"
old_release=2
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/releases.sh"
. "${srcdir:-.}/t/upgrade/rolling.sh"
fuse_prereq

# use_features old|new NAME: that client uses features whose log entries level 3 interprets
# differently. Old and new brokers must reach the same state, which the last case checks.
use_features () {
    dir=/team/$2 && random_file first 100000 "$2" && chmod 600 first && echo second >second &&
        $1 dfs-client mkdir -p "$dir/sub" && $1 dfs-client quota "$dir/sub" 1MiB &&
        $1 dfs-client share "$dir/sub" ben && $1 dfs-client --user anna put first "$dir/sub/f" &&
        $1 dfs-client snapshot create "$2" && $1 dfs-client --user anna put second "$dir/sub/f" &&
        $1 dfs-client put --replicas 3 first "$dir/three" && $1 dfs-client rm -r "$dir/sub" &&
        $1 dfs-client restore --at "$2" "$dir" && restored "$1" "$2" &&
        test_expect_code 5 $1 dfs-client --user anna put second /outside && load_goes_on && undisturbed
}
# restored old|new NAME: the file and the snapshot of use_features have their first content.
restored () {
    random_file first 100000 "$2" && $1 dfs-client cat "/team/$2/sub/f" >out && cmp first out &&
        $1 dfs-client cat --at "$2" "/team/$2/sub/f" >out && cmp first out
}
# write_in_place OFFSET: changes a file through the old mount, and leaves a hole before OFFSET.
write_in_place () {
    test_have_prereq FUSE || return 0
    for file in mnt/m/sparse sparse; do
        echo "$1" | dd of=$file bs=16 seek="$1" oflag=seek_bytes conv=notrunc,fsync status=none || return 1
    done &&
        dfs-client cat /sparse >out && cmp sparse out
}

# The long heartbeat timeout keeps a worker alive that restarts slowly on a busy machine.
test_expect_success 'a cluster of release 2 serves clients of both versions' '
    old dfs-cluster init "$PWD/c" --base-port 0 --brokers 3 --workers 3 --replicas 2 --chunk-size 64KiB &&
    silence 30s && old dfs-cluster start "$PWD/c" && old dfs-client mkdir /team &&
    old dfs-client admin user add ben --here --write / && old dfs-client admin user add anna --here --write /team &&
    begin_load $(test -n "$DFS_LONG" && echo 2 || echo 1) && wait_until 60 test -s load/0 && use_features new old-leader
'

# The mount is two levels down, where the search for logs after a failure does not wait for it.
test_expect_success FUSE 'dfs-mount of release 2 mounts it for the whole upgrade' '
    mkdir -p mnt/m && old mount_at mnt/m && write_in_place 100000
'

cases_mixed_cluster

test_expect_success 'the features of level 2 work while a new broker leads old ones' '
    use_features old new-leader && write_in_place 300000
'

test_expect_success 'they also work while an old broker leads a new one' '
    for b in b1 b2 b3; do test $b = $l || other=$b; done && wait_until 60 leads_when_asked $other &&
    use_features new new-follower && write_in_place 500000
'

# t/7001-release-2.t has a shorter test of a downgrade.
test -z "$DFS_LONG" || cases_downgrade
cases_replace_programs
cases_raise_level

test_expect_success 'at level 3 the old client uses the same features, and reads the data of every stage' '
    use_features old level-3 && for stage in old-leader new-leader new-follower; do restored old $stage || return 1; done
'

test_expect_success FUSE 'the old mount still reads and writes' '
    write_in_place 700000 && cmp sparse mnt/m/sparse && cmp first mnt/m/team/new-follower/sub/f && umount mnt/m
'

cases_end_load

test_done
