#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Rate limits hold after a failover, and on a broker without a quorum"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/rate_limits.sh"

anna () {
    dfs-client --user anna "$@"
}

test_expect_success 'a cluster has three brokers, a user and small chunks' '
    cluster_up c --brokers 3 --workers 1 --replicas 1 && dfs-client admin policy set default --chunk-size 64KiB &&
    dfs-client admin user add anna --here --write / &&
    random_file f 1048576 1 && dfs-client put f /f
'

has_begun () {
    test -s partial
}
# 1 MiB at 192 KiB/s takes 4 s. Each new leader starts with a full bucket, which saves up to 1.4 s,
# and the bounds allow for one more election.
read_during_failover () {
    anna cat /f >partial &
    reader=$!
    wait_until 10 has_begun && kill -KILL "$(cluster_pid c "$first")" && wait $reader
}
test_expect_success 'a limited read continues after a failover, and the new leader enforces the limit' '
    limit anna --read 192KiB && first=$(who_leads) && takes_at_least 120 read_during_failover && cmp f partial &&
    dfs-client admin limit list | grep "^anna .*192 KiB/s" && takes_at_least 260 anna get /f out && cmp f out
'

# With two brokers left, both have the limit once a later change has been committed after it.
test_expect_success 'a broker without a quorum limits stale reads' '
    limit anna --read 512KiB && dfs-client mkdir /marker && dfs-client mkdir /later && second=$(who_leads) &&
    kill -KILL "$(cluster_pid c "$second")" && wait_until 30 dfs-client stat --stale /marker &&
    takes_at_least 85 anna get --stale /f out && cmp f out
'

test_expect_success 'the cluster stops cleanly' '
    cluster_down c
'

test_done
