# SPDX-License-Identifier: MPL-2.0
# Helpers for the tests of "dfs-client backup". Source this file after cluster.sh.
skip_all_without FUSE,restic,fusermount
export DFS_BACKUP_DIR="$PWD/schedules" AWS_EC2_METADATA_DISABLED=true
echo "correct horse" >password

small_cluster () { # NAME [init options]
    cluster_up "$@" --workers 1 --replicas 1
}
schedule () {
    dfs-client backup schedule --time none --password-file password "$@"
}
restore () {
    dfs-client backup restore --password-file password "$@"
}
# fails_with PATTERN COMMAND…
fails_with () {
    fails_pattern=$1 && shift && test_must_fail "$@" 2>err && cat err && grep -e "$fails_pattern" err
}
# states_are STATES: the backups of the default schedule, which ./list.json then describes, have these states.
states_are () {
    dfs-client backup list --json >list.json && test "$(sed -n 's/.*"state": "\(.*\)".*/\1/p' list.json | xargs)" = "$1"
}
# cheap_repository DIR: creates an empty repository whose key is derived at once, instead of in half a second.
cheap_repository () {
    mkdir -p "$1/data" "$1/index" "$1/locks" "$1/snapshots" && tar -C "$1" -xf "$srcdir/t/data/restic-empty.tar.gz"
}
