#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Brokers and workers run within 39 address bits"
. "${srcdir:-.}/t/lib/cluster.sh"

if grep -q "^MODE_CFLAGS.*fsanitize" "$builddir/Makefile"; then
    skip_all="the sanitizers need more than 39 address bits"
    test_done
fi

# LMDB records the size of the map in each database and each copy of it.
test_expect_success 'a cluster and a backup are created without a limit' '
    cluster_up c --brokers 3 --workers 1 --replicas 1 && random_file file 300000 1 &&
    dfs-client put file /file && dfs-client admin backup create large.bak && cluster_down c
'

test_expect_success 'it starts within 512 GiB, and its worker uses 16 disks' '
    ulimit -v $((512 * 1024 * 1024)) && (cd c && mkdir $(seq -f data/d%g 15)) &&
    sed -i "s|data = data/w1\$|&, $(seq -s ", " -f data/d%g 15)|" c/cluster.cfg &&
    for disk in c/data/d*; do dfs-worker --node w1 --format "$PWD/$disk" || return 1; done &&
    dfs-cluster start c && wait_until 60 health_is ok && dfs-client cat /file | cmp - file &&
    test "$(grep -c "index/data.mdb" "/proc/$(cluster_pid c w1)/maps")" = 16
'

test_expect_success 'backups are written and checked' '
    dfs-client admin backup create small.bak && dfs-client admin backup check small.bak &&
    dfs-client admin backup check large.bak
'

test_expect_success 'the cluster recovers from one broker, and the others receive its metadata' '
    cluster_down c && rm -r c/data/b2 c/data/b3 && dfs-cluster recover --apply --from b1 c &&
    wait_until 60 health_is ok && dfs-client cat /file | cmp - file && dfs-client put file /new &&
    cluster_down c && dfs-broker --node b3 --fsck
'

test_done
