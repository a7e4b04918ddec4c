#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Files and directories that vanish or appear while the nodes run"
. "${srcdir:-.}/t/lib/cluster.sh"

notes () {
    dfs-client status >status
    for note; do grep "$note" status || return 1; done
}
has_ended () {
    test ! -e "c/run/$1.ready"
}

test_expect_success 'a missing key degrades the health until it is back' '
    cluster_up c --brokers 3 --workers 2 --master-key && random_file file 300000 1 && dfs-client put file /before &&
    mkdir away && mv c/keys/master-key c/keys/worker-w1_secret away &&
    wait_until 60 notes degraded "w1: a restart would fail" "b1: .*only in memory" "b2: .*only in memory" "b3: .*only in memory" &&
    dfs-client admin encryption status >out && test "$(grep -c "has the master key only in memory" out)" = 3 &&
    mv away/* c/keys && wait_until 60 health_is ok
'

test_expect_success 'the loss of single files is noticed and repaired, also while nothing is written' '
    rm c/data/b3/journal/0000000000000001.wal c/data/w1/volumes/*.vol &&
    wait_until 60 grep "deleted, replaced.*01.wal" c/logs/b3.log && wait_until 60 grep -i "deleted" c/logs/w1.log &&
    wait_until 60 test -e c/data/b3/last-damage && wait_until 60 health_is ok && copies_verified 2
'

test_expect_success 'a worker acknowledges nothing in a directory that is gone, and uses it when it is back' '
    random_file other 300000 2 && mv c/data/w1 away && test_must_fail dfs-client put --timeout 3 other /lost &&
    wait_until 60 notes " failing " "DISK_MISSING.*w1: " && test_must_fail dfs-client verify /before &&
    mv away/w1 c/data && wait_until 60 health_is ok && dfs-client put other /after && all_verified_soon
'

test_expect_success 'a broker stops when its directory is deleted, and restarts when its journal is replaced by a copy' '
    dfs-client admin brokers transfer b1 && delete_in_use c/data/b3 && wait_until 60 has_ended b3 &&
    mv c/data/b2/journal away && cp -a away/journal c/data/b2 &&
    dfs-client mkdir /kept && grep "restarting .*deleted, replaced or unmounted" c/logs/b2.log
'

test_done
