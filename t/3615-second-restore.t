#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Two restores of one backup never share the cluster, nor a later backup"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"

erase () { # BROKER…
    dfs-cluster stop c "$@" && (cd c/data && rm -r "$@") && dfs-cluster label --new c "$@"
}
is_fenced () {
    test -e "c/data/$1/journal/superseded" && ! test -e "c/run/$1.ready"
}
restore_and_make () { # DIRECTORY COUNT
    dfs-cluster stop c && erase b1 b2 b3 && dfs-broker --node b1 --restore backup && dfs-cluster start c b1 &&
        seq -f "$1/%g" "$2" | xargs dfs-client mkdir -p
}
backup_has () { # WORKER PATH
    dfs-client stat --json "$2" >stat.json &&
        dfs-cluster recover --look c | awk -v worker="$1" -v version="$(json version stat.json)" \
            '$1 == worker && $3 >= version && $3 < version + 10000' | grep .
}

test_expect_success 'a restore does not supersede brokers that are serving' '
    cluster_up c --brokers 3 --workers 2 && dfs-client mkdir /old && dfs-client admin backup create backup &&
    dfs-client admin broker transfer b1 && dfs-client mkdir /new && erase b3 &&
    test_expect_code 4 dfs-broker --node b3 --restore backup 2>err && grep "still has a leader" err &&
    wait_until 60 status_says "b3 is down" && dfs-cluster replace --apply c b3 && dfs-cluster stop c b3 &&
    test_expect_code 4 dfs-broker --node b3 --sole-voter && dfs-cluster start c b3 && dfs-client stat /new
'

test_expect_success 'of three restored brokers, only the last one stays' '
    dfs-cluster stop c && erase b1 b2 b3 &&
    for b in b1 b2 b3; do dfs-broker --node $b --restore backup || return 1; done &&
    for b in b1 b2 b3; do dfs-cluster start c $b || return 1; done &&
    wait_until 60 is_fenced b1 && wait_until 60 is_fenced b2 &&
    dfs-cluster recover --apply c && wait_until 60 health_is ok && dfs-client stat /old
'

test_expect_success 'simultaneous restores get different incarnations' '
    dfs-cluster stop c && erase b1 b2 b3 && printf "%s\n" b1 b2 b3 | xargs -P 3 -n 1 dfs-broker --restore backup --node &&
    for b in b1 b2 b3; do dfs-broker --node $b --inspect >>states || return 1; done &&
    cat states && test "$(grep -o "incarnation=[0-9]*" states | sort -u | wc -l)" = 3
'

test_expect_success 'a backup file of the first restore cannot be continued after the second' '
    restore_and_make /first 5 && dfs-cluster start c w1 && wait_until 60 backup_has w1 /first/5 &&
    dfs-client admin backup create nightly && restore_and_make /second 20 &&
    test_expect_code 3 dfs-client admin backup create --append nightly
'

test_expect_success 'a worker that returns late starts a new backup' '
    dfs-cluster start c w1 && wait_until 60 backup_has w1 /second/20 && dfs-cluster stop c && erase b1 &&
    rm -f c/data/w2/names* && dfs-cluster recover --apply c && dfs-client ls / >out && cat out &&
    ! grep first out && test "$(dfs-client ls /second | wc -l)" = 20
'

test_expect_success 'a longer history from the first restore does not count as newer' '
    restore_and_make /first 100 && dfs-cluster start c w1 && wait_until 60 backup_has w1 /first/100 &&
    restore_and_make /second 1 && dfs-cluster start c w2 && wait_until 60 backup_has w2 /second/1 &&
    dfs-cluster stop c && erase b1 && dfs-cluster recover --apply c && dfs-client stat /second/1
'

# Each restore in a chain raises the log index, so the chain stays above a later restore of the first backup.
test_expect_success 'a longer chain of restores does not count as newer than a broker or a backup' '
    dfs-client admin backup create chain && dfs-cluster stop c && cp chain c/data/w1/names &&
    restore_and_make /third 1 && dfs-cluster start c w2 && wait_until 60 backup_has w2 /third/1 &&
    fails_with 3 "changes that the cluster lacks" dfs-client admin backup create --append chain &&
    dfs-cluster stop c && fails_with 4 "b1 has newer metadata" dfs-cluster recover --before 9000000000000000 --from w1 c &&
    erase b1 && dfs-cluster recover --apply c && dfs-client stat /third/1 && dfs-cluster stop c
'

test_expect_success 'a worker that keeps no current backup gives up one from that chain' '
    dfs-cluster worker add c w3 && dfs-cluster worker add c w4 && cp chain c/data/w4/names &&
    restore_and_make /fourth 1 && dfs-cluster start c w1 w2 w3 &&
    wait_until 60 eval "test \$(status_says \"^w[123]  *up\" | wc -l) = 3" &&
    dfs-cluster start c w4 && wait_until 60 test ! -e c/data/w4/names &&
    cmp chain c/data/w4/names.[0-9]* && cluster_down c
'

test_done
