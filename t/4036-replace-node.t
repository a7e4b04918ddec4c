#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-cluster replace shows its plan, refuses unsafe cases, and puts nodes back into service"
. "${srcdir:-.}/t/lib/cluster.sh"

# One of the two workers runs, and has all chunks.
only_writes_fail () {
    status_says CHUNKS_UNDER_REPLICATED && test "$(grep "^critical" status | cut -d " " -f 2)" = WRITES_REFUSED
}

test_expect_success 'a healthy node is not replaced' '
    cluster_up c --brokers 3 --workers 2 --replicas 2 && random_file file 300000 1 && dfs-client put file / &&
    test_must_fail dfs-cluster replace --go c w1 2>err && grep "no new disk" err && test_must_fail dfs-cluster replace --go c b1 &&
    test_must_fail dfs-cluster replace --go --host localhost c w1 && test_expect_code 2 dfs-cluster replace c w9
'

test_expect_success 'a directory with other files is not labeled, and the plan changes nothing' '
    dfs-cluster kill c w1 && mv c/data/w1 old-w1 && mkdir c/data/w1 && touch c/data/w1/precious &&
    test_must_fail dfs-cluster replace --go c w1 2>err && grep "not empty" err && rm c/data/w1/precious &&
    dfs-cluster replace c w1 >out && grep "data/w1: is empty" out && grep -e --apply out && rmdir c/data/w1
'

test_expect_success 'a disk that may hold the last replicas is not given up' '
    dfs-cluster kill c w2 && wait_until 60 status_says "^critical CHUNKS_UNAVAILABLE" && test_expect_code 7 dfs-cluster replace --go c w1 &&
    test ! -e c/data/w1 && dfs-cluster start c w2 && wait_until 60 only_writes_fail
'

test_expect_success 'a worker gets its replicas back' '
    dfs-cluster replace --go c w1 && dfs-client admin repair resume && copies_verified 2
'

test_expect_success 'a moved worker gets a new key, and its old disks bring their replicas back' '
    cp c/keys/worker-w1 old-key && dfs-cluster kill c w1 && dfs-cluster kill c w2 && wait_until 60 status_says "^critical CHUNKS_UNAVAILABLE" &&
    wait_until 60 worker_is w1 dead && dfs-cluster replace --go --force --host localhost c w1 &&
    ! cmp old-key c/keys/worker-w1 && wait_until 60 only_writes_fail && dfs-client cat /file | cmp - file &&
    dfs-cluster start c w2 && copies_verified 2
'

test_expect_success 'a broker gets its vote back, also after an interrupted attempt' '
    dfs-cluster kill c b1 && rm -r c/data/b1 && dfs-cluster replace --go c b1 && wait_until 60 health_is ok &&
    dfs-cluster kill c b2 && rm -r c/data/b2 && dfs-cluster mark --new c b2 && wait_until 60 broker_is b2 down &&
    dfs-cluster replace --go c b2 && dfs-cluster kill c b3 && dfs-client cat /file | cmp - file && cluster_down c
'

test_done
