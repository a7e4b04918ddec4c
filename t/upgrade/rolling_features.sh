# SPDX-License-Identifier: MPL-2.0
# Runs a rolling upgrade from release 3 or later, while the features of that release stay in use.
# A test sets old_release, and sources this file after rolling.sh.
. "$srcdir/t/upgrade/features.sh"
fuse_prereq

# use_features old|new NAME: old and new brokers must reach the same state, which the last case checks.
use_features () {
    use_all "$@" && load_goes_on && undisturbed
}

# The long heartbeat timeout keeps a worker alive that restarts slowly on a busy machine.
test_expect_success "a cluster of release $old_release serves clients of both versions" '
    old dfs-cluster init "$PWD/c" --base-port 0 --brokers 3 --workers 3 --replicas 2 --chunk-size 64KiB --master-key >recovery &&
    silence 30s && old dfs-cluster start "$PWD/c" && old dfs-client admin user add ben --here --write / &&
    begin_load $(test -n "$DFS_LONG" && echo 2 || echo 1) && wait_until 60 test -s load/0
'

# The mount is two levels down, where the search for logs after a failure does not wait for it.
test_expect_success FUSE 'the old dfs-mount mounts it for the whole upgrade' '
    mkdir -p mnt/m && old dfs-mount "$PWD/mnt/m"
'

cases_mixed_cluster

test_expect_success 'the features of the old level work while a new broker leads old ones' '
    use_features old old-client && use_features new new-leader
'

test_expect_success 'they also work while an old broker leads a new one' '
    for b in b1 b2 b3; do test $b = $l || other=$b; done && wait_until 60 leads_when_asked $other &&
    use_features new new-follower
'

# stopped_features.sh has a shorter test of a downgrade.
test -z "$DFS_LONG" || cases_downgrade
cases_failed_restart
cases_replace_programs
cases_raise_level

test_expect_success 'at the next level the old client uses the same features, and reads the data of every stage' '
    use_features old next-level && for stage in old-client new-leader new-follower; do restored old $stage || return 1; done
'

test_expect_success FUSE 'the old mount still reads encrypted files' '
    cmp first mnt/m/new-follower/f && umount mnt/m
'

cases_end_load
