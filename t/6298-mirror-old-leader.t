#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="status reports a stuck mirror although the brokers of release 3 do not check it"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/two_clusters.sh"

test_expect_success OLD 'a mirror without a daemon is a warning' '
    cluster_up away --workers 1 --base-port $away_port && dfs-client mkdir /docs &&
    dfs-client admin cluster card --admin home >card && release 3 cluster_up home --workers 1 --base-port $((away_port + 15)) &&
    DFS_CONFIG=$PWD/home/cluster.cfg && wait_until 30 dfs-client status --check &&
    release 3 dfs-client admin cluster add card && release 3 dfs-client admin tree follow away:/docs /docs &&
    wait_until 90 status_says "a mirror is stuck" && health_is degraded &&
    test "$(json trees_stuck.0.path brokers.json)" = /docs && test_expect_code 1 dfs-client status --check
'

test_done
