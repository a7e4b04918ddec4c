#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="At every format level, a restore gives no user the content of a private directory"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/sweep/lib.sh"

ben () {
    dfs-client --user ben "$@"
}
private () { # DIRECTORY USER
    dfs-client mkdir -p "$1" && dfs-client share --private --write "$1" "$2"
}
# office TOP: ben may write TOP, and only anna may use TOP/team/salaries. Sets $at to this point in time.
office () {
    private "$1/team/salaries" anna && private "$1/ben" ben && dfs-client share --write "$1" ben &&
        dfs-client put -q secret "$1/team/salaries/pay" && dfs-client put -q plan "$1/team/plan" && mark
}
mark () {
    dfs-client put --json plan /mark >mark.json && at=$(json 0.version mark.json)
}
refused () {
    fails_with 5 "permission denied" ben restore "$@"
}
# start_at LEVEL: an old release founds the cluster, and the programs under test run it.
start_at () {
    DFS_CONFIG=$PWD/c$1/cluster.cfg && export DFS_CONFIG && founder="release $1" &&
        { test "$1" != "$new_level" || founder=new; } &&
        $founder cluster_up "c$1" --workers 1 --replicas 1 && $founder dfs-client admin user add anna --here &&
        cluster_down "c$1" && dfs-cluster start "$PWD/c$1" && dfs-client admin user add ben --here &&
        dfs-client status --json >status.json && test "$(json level status.json)" = "$1"
}

echo secret >secret && echo plan >plan && mkdir many links && (cd many && seq 4500 | xargs touch) &&
    ln -s /link/team links/team && ln -s /link/team/salaries links/salaries

for level in $(seq 2 $new_level); do
    needs=$(test "$level" = "$new_level" || echo OLD)

    test_expect_success "$needs" "level $level: a private directory cannot be restored to another path" '
        start_at $level && office /p && refused --at $at --to /p/ben /p/team/salaries &&
        refused --at $at --to /p/new /p/team/salaries && refused --at $at --to /p/new /p/team/salaries/pay &&
        dfs-client rm -r /p/team/salaries && refused --at $at --to /p/ben /p/team/salaries &&
        refused --to /p/new /p/team/salaries && ben ls /p/ben >out && test_must_be_empty out
    '

    test_expect_success "$needs" "level $level: a deleted private directory returns to its place, and stays private" '
        ben restore /p/team/salaries && test_expect_code 5 ben cat /p/team/salaries/pay &&
        dfs-client rm -r /p/team && ben restore /p/team && test_expect_code 5 ben cat /p/team/salaries/pay &&
        reads_as /p/team/salaries/pay secret --user anna && reads_as /p/team/plan plan --user ben
    '

    test_expect_success "$needs" "level $level: a former symbolic link does not help a reader" '
        office /link && dfs-client share /link ben && ben put -q -r links/. /link/ben && mark &&
        ben rm /link/ben/team /link/ben/salaries && ben mkdir /link/ben/team /link/ben/salaries && private /link/ben/own ben &&
        refused --at $at --to /link/ben/own /link/ben/team/salaries && refused --at $at /link/ben/salaries/pay &&
        dfs-client rm -r /link/team/salaries && refused --at $at /link/ben/team/salaries
    '

    # Level 2 replaces the target by a copy that has the permissions of the source.
    test "$level" = 2 || {
        test_expect_success "$needs" "level $level: a directory that has taken the name does not get the content" '
            office /swap && dfs-client mv /swap/team/salaries /swap/old && dfs-client mv /swap/ben /swap/team/salaries &&
            refused --at $at /swap/team/salaries && refused --at $at /swap/team && grep salaries: err &&
            test_must_fail ben restore --partial --at $at /swap/team &&
            ben ls /swap/team/salaries >out && test_must_be_empty out
        '

        test_expect_success "python3${needs:+,$needs}" "level $level: neither does one whose rename is still in flight" '
            office /race && dfs-client rm -r /race/team/salaries &&
            injected env PYTHONPATH="$srcdir/client/python:$srcdir/t/sweep" /usr/bin/python3 -B "$srcdir/t/lib/restore_race.py" \
                "$(cluster_pid c$level b1)" /race/ben /race/team/salaries $at &&
            ben ls /race/team/salaries >out && test_must_be_empty out
        '

        test_expect_success "$needs" "level $level: a reader cannot take over a deleted directory through a former link" '
            dfs-client mkdir /link/team/plans && ben put -q -r links /link/ben && mark && dfs-client rmdir /link/team/plans &&
            ben rm /link/ben/links/team && ben mkdir -p /link/ben/links/team/plans && refused --at $at /link/ben/links/team/plans
        '

        test_expect_success "$needs" "level $level: a move inside a deleted private directory is undone with it" '
            office /inner && dfs-client mkdir /inner/team/salaries/a /inner/team/salaries/b && mark &&
            dfs-client mv /inner/team/salaries/a /inner/team/salaries/b && dfs-client rm -r /inner/team &&
            ben restore --at $at /inner/team && dfs-client ls /inner/team/salaries/a && test_expect_code 5 ben ls /inner/team/salaries/a
        '

        test "$level" -ge 5 || test_expect_success "$needs" "level $level: --partial skips no directory that could still be filled" '
            office /skip && dfs-client mkdir /skip/team/sub /skip/ben/sub && mark &&
            dfs-client share --write /skip/team/salaries ben && dfs-client mv /skip/team/sub /unreadable &&
            refused --partial --at $at --to /skip/ben /skip/team && test_expect_code 3 ben stat /skip/ben/plan
        '

        test_expect_success "$needs" "level $level: the rule holds in the later log entries of a large restore" '
            office /big && dfs-client put -q -r many /big/team && private /big/ben/salaries ben && mark &&
            ben restore --at $at --to /big/copy /big/team/many && ben stat /big/copy/4500 &&
            refused --at $at --to /big/ben /big/team && ben ls /big/ben/salaries >out && test_must_be_empty out
        '
    }

    test "$level" -lt 5 || test_expect_success "$needs" "level $level: --partial restores the readable rest" '
        office /rest && test_must_fail ben restore --partial --at $at --to /rest/ben /rest/team &&
        test "$(ben ls /rest/ben)" = plan
    '

    test_expect_success "$needs" "level $level: the metadata is consistent" '
        cluster_down c$level && dfs-broker --config "$DFS_CONFIG" --node b1 --fsck
    '
done

test_done
