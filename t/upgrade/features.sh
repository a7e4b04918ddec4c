# SPDX-License-Identifier: MPL-2.0
# Uses the features of release $old_release, which is 3 or later. The cluster has a master key and,
# with the prerequisite FUSE, a mount at mnt/m.

# use_all old|new NAME: that client causes log entries whose meaning depends on the format level.
use_all () {
    use_keys "$@" && use_users "$@" && use_orphan && use_versions "$@" && use_grants "$@"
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
