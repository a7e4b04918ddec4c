# SPDX-License-Identifier: MPL-2.0
# An office with a shared mount and three users. Source this file after mounts.sh and cluster.sh.
# anna (UID 1001) and ben (1002) are in the group team (GID 2000), and carl (1003) is not.

# office_up: creates /office, the users and the restricted mount key "server".
office_up () {
    chmod 755 . && dfs-client mkdir /office &&
        for office_user in anna ben carl it; do
            dfs-client admin user add $office_user --here --write /office || return 1
        done &&
        dfs-client admin group add team anna ben && dfs-client admin id set team 2000 &&
        dfs-client admin id set anna 1001:1001 && dfs-client admin id set ben 1002:1002 &&
        dfs-client admin id set carl 1003:1003 &&
        dfs-client key add server --mount --owner it --dir /office
}
# office_mount DIR [OPTIONS]
office_mount () {
    mkdir -p "$1" && dfs-mount -u server -o "${DFS_TEST_CLOSE:+close=$DFS_TEST_CLOSE,}${2:-rw}" /office "$PWD/$1"
}

# These run dfs-client as a user.
anna () { dfs-client --user anna "$@"; }
ben () { dfs-client --user ben "$@"; }
carl () { dfs-client --user carl "$@"; }
# These run a local program as that user. env drops the capabilities that setpriv still has.
as_anna () { setpriv --reuid 1001 --regid 1001 --groups 2000 env "$@"; }
as_ben () { setpriv --reuid 1002 --regid 1002 --groups 2000 env "$@"; }
as_carl () { setpriv --reuid 1003 --regid 1003 --clear-groups env "$@"; }

denied () {
    ! "$@" 2>err && grep -i "permission denied" err
}
# owner_is PATH USER
owner_is () {
    dfs-client stat --json "$1" >stat.json && grep "\"owner\": *\"$2\"" stat.json
}
# acl_of PATH: prints the ACLs on one line.
acl_of () {
    getfacl -cnE "$1" | xargs
}
