#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Events arrive in order and at least once while leaders, gateways and the receiver are killed"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
rounds=${DFS_LONG:+10}

test_expect_success 'a random sequence of failures loses and reorders no event, and drops only the refused ones' '
    cluster_up c --brokers 3 --workers 1 --replicas 1 --gateways 2 && s3_restricted_key first &&
    dfs-client share / s3-user --manage && s3_key manager --manage && s3_curl -X PUT "$s3/load" &&
    python3 "$srcdir/t/s3/event_search.py" "$PWD/c" "$DFS_SEED" "${rounds:-1}" && cluster_down c
'

test_done
