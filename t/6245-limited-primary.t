#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A mirror is not stuck while a rate limit of its primary holds its requests"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"
# On a busy machine, the primary can really be silent for five seconds.
skip_all_without IDLE

state_is () {
    dfs-client mirror list >list && grep "$1" list
}

test_expect_success 'the primary limits the reads of other clusters' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_up home --workers 1 --replicas 1 &&
    random_file large 16000000 1 && away dfs-client mkdir /docs && away dfs-client put large /docs/large &&
    away dfs-client admin cluster card --admin >card && dfs-client admin cluster add card &&
    away dfs-client admin limit set clusters --read 100KiB
'

test_expect_success 'the first round continues without an error' '
    dfs-client mirror create away:/docs /docs && link_up && wait_until 30 state_is "initial sync" &&
    ! wait_at_most 30 state_is stuck && state_is "initial sync" && end_job $link KILL
'

test_done
