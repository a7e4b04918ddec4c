#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="No request fails and no data is wrong while one host of five has a network fault"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/hosts.sh"

for fault in slow-port very-slow-port slow-leader-port lossy-cable wrong-mtu client-misses-host client-misses-leader \
    two-hosts-apart leader-misses-host; do
    test_expect_success LONG,LINE,NFTABLES "$fault" '
        { KEEP_LOGS=$PWD/$fault/logs "$srcdir/t/bench/rack/bad-network" $fault >out 2>&1 || ! cat out; } &&
        cat out && grep "^$fault: put" out && ! grep "^failed: " out
    '
done

test_done
