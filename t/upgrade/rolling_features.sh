# SPDX-License-Identifier: MPL-2.0
# Runs a rolling upgrade from release 3 or later, while the features of that release stay in use.
# A test sets old_release, and sources this file after rolling.sh.
fuse_prereq

# use_features old|new NAME: that client uses features whose log entries the next level interprets
# differently. Old and new brokers must reach the same state, which the last case checks.
use_features () {
    use_keys "$@" && use_users "$@" && use_orphan && use_versions "$@" && use_grants "$@" && load_goes_on && undisturbed
}
use_keys () {
    random_file first 100000 "$2" && $1 dfs-client mkdir --encrypt managed "/$2" "/$2-shredded" &&
        $1 dfs-client put first "/$2/f" && $1 dfs-client put first "/$2-shredded/f" &&
        $1 dfs-client admin encryption shred --force "/$2-shredded" && test_must_fail $1 dfs-client cat "/$2-shredded/f" &&
        $1 dfs-client snapshot create "$2" && $1 dfs-client rekey --rewrite "/$2" && $1 dfs-client rm "/$2/f" &&
        $1 dfs-client restore --at "$2" "/$2" && restored "$@"
}
restored () {
    random_file first 100000 "$2" && $1 dfs-client cat "/$2/f" >out && cmp first out
}
use_users () {
    $1 dfs-client admin user add "$2" --here --write "/$2" && $1 dfs-client --user "$2" put first "/$2/own" &&
        $1 dfs-client --user "$2" rm "/$2/own" && $1 dfs-client --user "$2" restore "/$2/own" &&
        $1 dfs-client --user "$2" key add "$2-key" --dir "/$2" && $1 dfs-client admin user forget "$2" "" &&
        $1 dfs-client admin user disable "$2" && test_expect_code 5 $1 dfs-client --user "$2" ls "/$2"
}
# Moves a tree in a bucket, and truncates a synced file there that is still open.
use_versions () {
    test "$old_release" -ge 4 || return 0
    $1 dfs-client mkdir -p "/$2-bucket/a" && $1 dfs-client bucket set --object-lock --retention governance --for 1d "/$2-bucket" &&
        $1 dfs-client put first "/$2-bucket/a/f" && $1 dfs-client mv "/$2-bucket/a" "/$2-bucket/b" &&
        $1 dfs-client cat "/$2-bucket/b/f" >out && cmp first out &&
        test_expect_code 5 $1 dfs-client version remove --all "/$2-bucket/b/f" || return 1
    test_have_prereq FUSE || return 0
    (log=mnt/m/$2-bucket/log && exec >"$log" && echo line && sync "$log" && perl -e 'truncate STDOUT, 0 or die')
}
# Renames a user to a real name, and confines a key to its grants.
use_grants () {
    test "$old_release" -ge 5 || return 0
    $1 dfs-client admin user rename "$2" "$2@example.com" &&
        $1 dfs-client key add "$2-app" --grant "read:/$2" --grant "upload:/$2-bucket" &&
        $1 dfs-client --user "$2-app" put first "/$2-bucket/granted" &&
        test_expect_code 5 $1 dfs-client --user "$2-app" cat "/$2-bucket/granted"
}
# Reads a file through the old mount after its last name is gone.
use_orphan () {
    test_have_prereq FUSE || return 0
    cp first mnt/m/orphan && (exec <mnt/m/orphan && rm mnt/m/orphan && cmp first -)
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
