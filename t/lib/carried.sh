# SPDX-License-Identifier: MPL-2.0
# shellcheck shell=sh
# Helpers for tests of carried chunks. Source this file after cluster.sh.

# carried_chunks: prints the number of chunks that only the brokers store.
carried_chunks () {
    dfs-client status --json >carried.json && json carried.chunks carried.json
}
carried_chunks_are () {
    test "$(carried_chunks)" = "$1"
}
# offloaded: waits until the workers have all carried chunks.
offloaded () {
    wait_until 120 carried_chunks_are 0
}
# carry_delay DURATION: applies from the next start of the brokers.
carry_delay () {
    sed -i "/carry-delay/d; s/^policy\$/&\n    carry-delay = $1/" "$DFS_CONFIG"
}
# carries COUNT COMMAND…: the command succeeds, and adds COUNT carried chunks. This needs a long delay.
carries () {
    carries_count=$1 && shift && carries_before=$(carried_chunks) && "$@" &&
        wait_until 30 carried_chunks_are $((carries_before + carries_count))
}
# slow_heartbeats: the leader refuses carried chunks while workers are suspect, which they become after
# two heartbeat intervals. This keeps a busy machine from causing that.
slow_heartbeats () {
    patient && sed -i "/^heartbeat/,/^[a-z]/ s/interval = .*/interval = 5s/" "$DFS_CONFIG" && grep -q "interval = 5s" "$DFS_CONFIG"
}
