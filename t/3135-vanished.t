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

test_expect_success 'the loss of single files is reported, also while nothing is written' '
    mv c/data/b1/namespace/data.mdb c/data/w1/volumes/*.vol away &&
    rm -r c/data/w2/index &&
    wait_until 60 notes "b1: a restart would fail" "DISK_FAILING.*w1: .*deleted" "DISK_INDEX_DAMAGED.*w2: " &&
    mv away/data.mdb c/data/b1/namespace &&
    mv away/*.vol c/data/w1/volumes && dfs-cluster restart c && wait_until 60 health_is ok && all_verified_soon
'

test_expect_success 'a worker acknowledges nothing in a directory that is gone, and uses it when it is back' '
    random_file other 300000 2 && mv c/data/w1 away && test_must_fail dfs-client put --timeout 3 other /lost &&
    wait_until 60 notes " failing " "DISK_MISSING.*w1: " && test_must_fail dfs-client verify /before &&
    mv away/w1 c/data && wait_until 60 health_is ok && dfs-client put other /after && all_verified_soon
'

test_expect_success 'a broker stops when its directory is deleted, and notices a journal that is replaced by a copy' '
    dfs-client admin brokers transfer b1 && delete_in_use c/data/b3 && wait_until 60 has_ended b3 &&
    mv c/data/b2/journal away && cp -a away/journal c/data/b2 &&
    { dfs-client mkdir --timeout 3 /unknown || :; } &&
    wait_until 60 grep "deleted, replaced or unmounted" c/logs/b2.log
'

test_done
