#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="An empty cluster needs little disk space, and its reserves grow with use"
. "${srcdir:-.}/t/lib/cluster.sh"

# Allocated space, which includes the reserve behind the end of a file.
mib () { # PATH
    du -s --block-size=1M "$1" | cut -f 1
}
has_mib () { # LEAST PATH
    test "$(mib "$2")" -ge "$1"
}
is_preallocated () {
    for n in 1 2 3; do
        test -s c/data/w$n/spare && test -e c/data/b$n/journal/0000000000000002.wal || return 1
    done
}

test_expect_success 'an empty cluster of three brokers and three workers takes under 100 MB' '
    cluster_up c --brokers 3 --workers 3 --replicas 3 && wait_until 60 health_is ok && wait_until 30 is_preallocated &&
    du -s --block-size=1M c/data/*/* && test "$(du -s --block-size=1 c | cut -f 1)" -lt 100000000
'

# The limit of a reserve is 1/256 of the file system.
test "$(df --output=avail --block-size=1G . | tail -n 1)" -ge 16 && test_set_prereq LARGE_DISK

volumes_below () { # MIB
    test "$(mib c/data/w1/volumes)" -lt "$1"
}
test_expect_success LARGE_DISK 'an idle worker keeps little more than its large chunks' '
    random_file f $((36 << 20)) 1 && dfs-client put f /f && wait_until 30 volumes_below 39 && test "$(mib c/data/w1/spare)" -le 2
'

reserve_has_grown () {
    data=c/data/$1/namespace/data.mdb
    test $(($(mib $data) - $(stat -c %s $data) / 1048576)) -gt 9
}
test_expect_success LARGE_DISK 'the journal and the namespace reserve of a broker grow with the metadata' '
    test_must_fail reserve_has_grown b1 && random_file all 18000000 2 && mkdir small && split -a 3 -b 4000 all small/ &&
    dfs-client put -r small /small && for b in b1 b2 b3; do
        segment=c/data/$b/journal/0000000000000004.wal && wait_until 30 has_mib 16 $segment &&
        test "$(stat -c %s $segment)" = $((16 << 20)) && wait_until 30 reserve_has_grown $b || return 1
    done
'

test_expect_success LARGE_DISK 'a journal with segments of several sizes survives kill -9' '
    for b in b1 b2 b3; do dfs-cluster kill c $b KILL || return 1; done && dfs-cluster start c &&
    dfs-client get -r /small back && diff -r small back
'

test_expect_success LARGE_DISK 'the spare file of a worker grows with the number of its replicas' '
    random_file f 5500000 3 && mkdir many && split -a 3 -b 5000 f many/ && dfs-client put -r many /many &&
    wait_until 30 has_mib 8 c/data/w1/spare
'

test_expect_success 'it stops cleanly' 'cluster_down c'

test_done
