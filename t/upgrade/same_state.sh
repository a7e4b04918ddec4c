# SPDX-License-Identifier: MPL-2.0
# Checks that the brokers b1 to b3 of the cluster ./c agree, whatever their releases are.

# No broker has diverged from the others, and no node has had a fatal error.
undisturbed () {
    ! grep -hE " (namespace_differs|namespace_altered|hash_differs|fatal) " c/logs/*.log
}
# Succeeds once the log has not grown for three seconds. The leader logs a hash of its state up to two
# seconds after a change, and followers that stop at that moment have not applied this entry.
log_is_idle () {
    dfs-client status --json >idle.json && idle_now=$(json brokers.b1.log_index idle.json) || return 1
    test "$idle_now" = "${idle_index-}" || { idle_index=$idle_now && idle_since=$(date +%s); }
    test $(($(date +%s) - idle_since)) -gt 3
}
# Each leader that stops may start a new term, which does not change the namespace.
dumped () {
    dfs-broker --config "$DFS_CONFIG" --node $1 --dump >$1.raw &&
        sed "/^meta \"state\":/ s/ applied=[0-9]* term=[0-9]*//" $1.raw >$1.dump && grep -q "^meta \"state\":.* hash=" $1.dump
}

# Stops the cluster. The followers stop first, because the leader would hand over to one of them, and
# miss the entries of the new term.
cases_same_state () {
    test_expect_success 'the namespaces of all brokers are consistent and identical' '
        wait_until 60 log_is_idle && others=$(followers) &&
        dfs-cluster stop "$PWD/c" $others && cluster_down c && for b in b1 b2 b3; do
            dfs-broker --config "$DFS_CONFIG" --node $b --fsck && dumped $b || return 1
        done && diff b1.dump b2.dump && diff b2.dump b3.dump
    '
}
