# SPDX-License-Identifier: MPL-2.0
# Holds the cluster ./c to the promise of the health "ok": its data survives a failover and a restart of
# every node. Source this file after cluster.sh. CHECK is a command that compares the files with those
# that the test has written. $oracle_host is a command prefix, for a cluster in a network namespace.

# The cluster may take this long to report a fault.
oracle_seconds=30

oracle_client () {
    $oracle_host dfs-client "$@"
}
oracle_cluster () { # COMMAND [NODE…]
    oracle_command=$1
    shift
    $oracle_host dfs-cluster "$oracle_command" "$PWD/c" "$@"
}
oracle_is_ok () {
    oracle_client status --timeout 5 --json >oracle.json && test "$(json health oracle.json)" = ok
}
oracle_stays_ok () { # SECONDS
    ! wait_at_most "$1" eval "! oracle_is_ok" 2>/dev/null
}

oracle_read_and_write () { # CHECK…
    oracle_writes=$((${oracle_writes:-0} + 1)) && "$@" && random_file oracle.new 300000 "oracle$oracle_writes" &&
        oracle_client put -q oracle.new "/oracle$oracle_writes" &&
        oracle_client cat "/oracle$oracle_writes" | cmp - oracle.new
}
oracle_fail_over () { # CHECK…
    json brokers oracle.json role name >oracle.brokers || return
    test "$(wc -l <oracle.brokers)" -ge 3 || return 0
    oracle_cluster kill "$(sed -n "s/^leader //p" oracle.brokers)" && oracle_read_and_write "$@"
}
oracle_restart () { # CHECK…
    oracle_cluster stop && oracle_cluster start && wait_until 60 oracle_is_ok &&
        oracle_read_and_write "$@" && all_verified_soon
}

# oracle CHECK…: waits until the health has stayed ok, and then tests the promise. A shorter period only
# makes the test stricter, so it is short without DFS_LONG.
oracle () {
    wait_until 120 oracle_stays_ok $((${DFS_LONG:+oracle_seconds} + 0)) && oracle_fail_over "$@" && oracle_restart "$@"
}

# oracle_latent FAULT UNDO CHECK…: causes a fault that running nodes can survive. Like an administrator,
# the test undoes the fault only if the health reports a problem. FAULT and UNDO are shell code.
oracle_latent () {
    wait_until 120 oracle_stays_ok 3 && eval "$1" || return
    if oracle_stays_ok $oracle_seconds; then
        echo "# the health has stayed ok" >&5
        shift 2 && oracle_fail_over "$@" && oracle_restart "$@"
    else
        echo "# reported:" $(json conditions oracle.json code) >&5
        eval "$2" && shift 2 && oracle "$@"
    fi
}
