#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Whoever dies in the middle of a round, at either side: the copy is whole afterwards"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

# Of cluster NAME: who leads it.
leads () {
    DFS_CONFIG=$PWD/$1/cluster.cfg who_leads
}
# More of /docs comes, slowly; in the middle of it NODE of CLUSTER dies, and comes back
# when one more file is there. On a busy machine all may have come before: then it dies once more.
dies_in_mid_round () { # CLUSTER NODE
    for try in 1 2 3 4 5; do
        round=$1-$2-$try && mkdir "$round" && for i in $(seq 10 21); do random_file "$round/$i" 1500000 "$round$i" || return 1; done &&
            away dfs-client put -r "$round" /docs/ && wait_until 60 dfs-client stat "/docs/$round/10" &&
            dfs-cluster kill "$PWD/$1" "$2" && had=$(dfs-client ls "/docs/$round" | wc -l) && echo "$2 of $1 died when $had of 12 files were there" &&
            away dfs-client put card "/docs/$round/later" && files=$((files + 13)) &&
            dfs-cluster start "$PWD/$1" "$2" && wait_until 120 same_names /docs || return 1
        test "$had" -eq 12 || return 0
    done
    return 1
}
files=0

test_expect_success 'two clusters of three brokers and two workers, one follows' '
    cluster_up away --brokers 3 --workers 2 --replicas 2 --base-port $away_port && cluster_up home --brokers 3 --workers 2 --replicas 2 &&
    away dfs-client mkdir /docs && away dfs-client admin cluster card >card && dfs-client admin cluster add card &&
    dfs-client admin tree follow away:/docs --bandwidth 3MiB && printf "links\n    l1\n" >>home/cluster.cfg && dfs-cluster start "$PWD/home" l1 &&
    wait_until 60 dfs-client stat /docs
'

test_expect_success LONG 'the leader of the home' 'dies_in_mid_round away "$(leads away)"'
test_expect_success 'a worker of the home' 'dies_in_mid_round away w1'
test_expect_success 'the leader of the follower' 'dies_in_mid_round home "$(leads home)"'
test_expect_success LONG 'a worker of the follower' 'dies_in_mid_round home w1'
test_expect_success 'dfs-link' 'dies_in_mid_round home l1'

test_expect_success 'every byte is as at the home, and every copy of it' '
    dfs-client get -r /docs got && away dfs-client get -r /docs wanted && diff -r wanted got && test "$(find got -type f | wc -l)" = $files &&
    all_verified && dfs-client trees >out && cat out && grep -q "^/docs  *mirror " out
'

# While the line carries next to nothing, the home forgets the version that is on its way.
test_expect_success 'a file that is replaced and forgotten at the home is taken as it is now' '
    bound () { dfs-client admin tree follow away:/docs --bandwidth "$1"; } && has_rest () { dfs-client trees --json >trees.json && test "$(json 0.files_left trees.json)" -gt 0; } &&
    bound 64KiB && random_file first 12000000 first && random_file second 3000000 second && away dfs-client put first /docs/often && wait_until 60 has_rest &&
    away dfs-client put second /docs/often && away dfs-client admin history prune /docs/often && bound 0 && wait_until 120 same_names /docs && dfs-client cat /docs/often | cmp - second
'

test_expect_success 'they stop' 'cluster_down home && cluster_down away'

test_done
