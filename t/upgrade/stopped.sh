# SPDX-License-Identifier: MPL-2.0
# The cases that every release's stopped cluster, t/data/release-N.tar.xz, must pass. A test sets
# old_release, sources this file after releases.sh, and calls the cases_* functions in order, with its
# own cases in between. It also defines two checks of the stored data:
#   files_intact old|new    Those clients read back the files.
#   history_intact [aged]   The new client reads back the old versions.
# The cluster is one hour old in all cases except cases_aged.
. "$srcdir/t/upgrade/age.sh"

DFS_CONFIG=$PWD/c/cluster.cfg
export DFS_CONFIG

each_broker () {
    for b in b1 b2 b3; do
        dfs-broker --config "$DFS_CONFIG" --node $b "$1" >$b.out || return 1
    done
}
# level NOW NEXT: status reports these format levels.
level () {
    dfs-client status --json >s.json && test "$(json level s.json)" = "$1" && test "$(json level_next s.json)" = "$2"
}
old_health_ok () {
    old dfs-client status --json >j && test "$(json health j)" = ok
}
# The health may be degraded for a moment after a write, so callers repeat this check.
linked_program_works () {
    old ./linked more /linked >out && cat out && grep -q "^linked 200000" out && grep -q "ok 3 workers" out
}

# From release 5 on, the cluster has a queued event. Its webhook gets a receiver that writes ./event.
receive_event () {
    test "$old_release" -ge 5 || return 0
    { python3 "$srcdir/t/lib/alarm_sink.py" http port >event & } && wait_until 60 test -s port &&
        sed -i "s|//127.0.0.1:9/|//127.0.0.1:$(cat port)/|" "$DFS_CONFIG"
}

# cases_before_upgrade NAME: NAME is the name of a file or directory in the stored cluster.
cases_before_upgrade () {
    stored_name=$1
    test_expect_success 'the namespaces are consistent before a new program has opened them for writing' '
        unpack_at_age release-$old_release.tar.xz $hour && receive_event && each_broker --fsck && each_broker --dump &&
        grep -q "$stored_name" b1.out
    '

    test_expect_success "the cluster starts at level $old_release, and reports that level $new_level is available" '
        patient && dfs-cluster start "$PWD/c" && wait_until 60 level $old_release $new_level && dfs-client status >out && cat out &&
        grep -q "level $old_release.*level $new_level is available" out && grep "^ok FORMAT_LEVEL_OLD" out
    '

    test_expect_success 'the stored files and their history are intact' '
        files_intact new && history_intact
    '

    test_expect_success 'the workers use their stored indexes' '
        cat c/logs/w*.log >workers.log && test -s workers.log && ! grep -E "index_(rebuild|damaged)" workers.log
    '

    test_expect_success 'the cluster accepts changes' '
        random_file more 200000 more && dfs-client put more /more && dfs-client append more /more && cat more more >twice &&
        dfs-client mkdir -p /new/dir && dfs-client mv /more /new/dir/ && dfs-client cp /new/dir/more /copy && dfs-client rm /copy &&
        dfs-client cat /new/dir/more >out && cmp out twice
    '

    test_expect_success '--dry-run shows the version of each node, and does not raise the level' '
        dfs-client admin upgrade --dry-run >out && cat out && grep -q "^b3 .*broker .*0\.[0-9]" out && grep -q "^w1 .*worker" out &&
        grep -q "cannot be undone" out && level $old_release $new_level
    '
}

cases_upgrade () {
    test_expect_success 'admin upgrade raises the level of the running cluster, and a second call changes nothing' '
        dfs-client admin upgrade >upgrade.out && grep -q "level $new_level (dfs 0\.$new_level" upgrade.out && level $new_level $new_level && history_intact &&
        dfs-client admin upgrade --json >j && test "$(json level_before j)" -eq $new_level &&
        dfs-client admin upgrade --dry-run >out && grep "^the cluster is at format level $new_level, the highest " out
    '

    test_expect_success 'the stored files count toward a new quota' '
        dfs-client quota /t 1GiB && dfs-client quota --json /t >q && cat q && test "$(json 0.bytes q)" -gt 0 && dfs-client quota /t none
    '

    test_expect_success 'after a restart all data is intact, and every namespace is consistent' '
        cluster_down c && each_broker --fsck && dfs-cluster start "$PWD/c" && wait_until 60 level $new_level $new_level &&
        files_intact new && history_intact && dfs-client cat /new/dir/more >out && cmp out twice
    '

    test_expect_success OLD "dfs-client of release $old_release works with the upgraded cluster" '
        files_intact old && old dfs-client put more /f && old dfs-client cat /f >out && cmp out more && old dfs-client ls -l / >out &&
        grep -q " f$" out && old dfs-client append more /f && old dfs-client mv /f /g && old dfs-client rm /g &&
        wait_until 20 old_health_ok
    '

    test_expect_success OLD "a program with the libdfs of release $old_release works with the upgraded cluster" '
        prefix=$(release_prefix $old_release) &&
        ${CC:-gcc} -I"$prefix/include" "$srcdir/t/upgrade/linked.c" -o linked -L"$prefix/lib" -ldfs &&
        wait_until 20 linked_program_works
    '
}

cases_downgrade_refused () {
    test_expect_success OLD "daemons of release $old_release refuse the upgraded disks, give the reason, and change nothing" '
        cluster_down c && find c/data -type f ! -name "*lock*" -exec cksum {} + | sort -k 3 >before &&
        test_must_fail old dfs-broker --config "$DFS_CONFIG" --node b1 2>err && cat err && grep -qE "(format|level) $new_level" err &&
        test_must_fail old dfs-worker --config "$DFS_CONFIG" --node w1 2>err && cat err && grep -qE "(format|level) $new_level" err &&
        find c/data -type f ! -name "*lock*" -exec cksum {} + | sort -k 3 >after && diff before after
    '
}

# This case replaces the cluster, so it comes last.
cases_aged () {
    test_expect_success 'after 400 days without power, the stored files and their history are intact' '
        cluster_down c && unpack_at_age release-$old_release.tar.xz $((400 * 24 * hour)) && patient &&
        dfs-cluster start "$PWD/c" b1 b2 b3 w1 w2 w3 && wait_until 60 level $old_release $new_level &&
        files_intact new && history_intact aged && cluster_down c
    '
}
