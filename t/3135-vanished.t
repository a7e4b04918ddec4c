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
    wait_until 60 notes degraded "w1: a restart would fail" "is only in memory" \
        "b1: a restart would fail" "b2: a restart would fail" "b3: a restart would fail" &&
    mv away/* c/keys && wait_until 60 health_is ok
'

test_expect_success 'a worker acknowledges nothing in a directory that is gone, and uses it when it is back' '
    random_file other 300000 2 && mv c/data/w1 away && test_must_fail dfs-client put --timeout 3 other /lost &&
    wait_until 60 notes " failing " "w1: " && wait_until 60 grep "recheck_failed.*data/w1" c/logs/w1.log &&
    mv away/w1 c/data && wait_until 60 health_is ok && dfs-client put other /after && all_verified_soon
'

test_expect_success 'a broker stops when its directory is deleted, or its journal is replaced by a copy' '
    dfs-client admin brokers transfer b1 && rm -r c/data/b3 && wait_until 60 has_ended b3 &&
    mv c/data/b2/journal away && cp -a away/journal c/data/b2 &&
    test_must_fail dfs-client mkdir --timeout 3 /lost && wait_until 60 has_ended b2 &&
    grep "deleted, replaced or unmounted" c/logs/b2.log
'

test_done
