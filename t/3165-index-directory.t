#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A worker keeps the indexes of its disks in an index directory, and survives its loss"
. "${srcdir:-.}/t/lib/cluster.sh"

# indexes_in DIR: both indexes are below DIR, and no others exist.
indexes_in () {
    test "$(find c/data/w1* ssd -name data.mdb | wc -l)" -eq 2 && test "$(find "$@" -name data.mdb | wc -l)" -eq 2
}
intact () {
    wait_until 60 health_is ok && dfs-client get /big back && cmp big back
}
rebuilds () {
    test "$(grep -c index_rebuild c/logs/w1.log)" -eq "$1"
}

test_expect_success 'the only worker has two disks' '
    mkdir ssd && cluster_make c --workers 1 --replicas 1 --chunk-size 64KiB --inline-max 0 && patient &&
    sed -i "s|^ *data = data/w1\$|&, data/w1b|" c/cluster.cfg && dfs-cluster mark c &&
    dfs-cluster start "$PWD/c" && random_file big 2000000 1 && dfs-client put big /big && indexes_in c/data/w1*
'

test_expect_success 'apply moves the indexes to the index directory' '
    sed -i "s|^\( *\)data = data/w1,.*|&\n\1index = $PWD/ssd/w1|" c/cluster.cfg && dfs-cluster apply --now "$PWD/c" &&
    intact && indexes_in ssd && rebuilds 0
'

test_expect_success 'they are used after kill -9' '
    dfs-cluster kill "$PWD/c" w1 KILL && wait_until 60 dfs-cluster start "$PWD/c" w1 && intact && rebuilds 0
'

test_expect_success 'the offline tools use them in place' '
    dfs-cluster stop "$PWD/c" w1 && dfs-worker --node w1 --quarantine 2>log && ! grep index_ log &&
    dfs-worker --node w1 --rebuild-index 2>log && ! grep " error " log && indexes_in ssd &&
    dfs-cluster start "$PWD/c" w1 && intact && rebuilds 0
'

test_expect_success 'a new SSD leads to a rebuild' '
    dfs-cluster stop "$PWD/c" w1 && rm -r ssd/w1 && dfs-cluster start "$PWD/c" w1 && intact && indexes_in ssd && rebuilds 2
'

test_expect_success 'without the key, the indexes move back' '
    sed -i "/^ *index = /d" c/cluster.cfg && dfs-cluster restart "$PWD/c" w1 && intact && indexes_in c/data/w1* && rebuilds 2
'

test_expect_success 'an index directory inside a data directory is refused' '
    sed "s|^\( *\)data = data/w1,.*|&\n\1index = data/w1/index|" c/cluster.cfg >c/bad.cfg &&
    test_must_fail dfs-worker --config c/bad.cfg --node w1 --check 2>err && grep "outside the data directory" err
'

test_expect_success 'it stops cleanly' 'cluster_down c'

test_done
