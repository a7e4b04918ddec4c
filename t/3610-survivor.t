#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A broker that was rolled back, and recovery from a minority of the brokers"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/keys.sh"

has_directories () {
    test "$(dfs-client ls "$1" | wc -l)" = 20
}
make_directories () {
    seq -f "$1/%g" 20 | xargs dfs-client mkdir -p
}
lacks_quorum () {
    dfs-client status >out 2>&1
    grep ": critical" out && grep "no quorum" out
}
backup_has () {
    dfs-client stat --json "$1" >stat.json &&
        dfs-cluster recover --look c | awk -v version="$(json version stat.json)" '$3 >= version' | grep .
}
is_fenced () {
    grep "recovered without broker $1" "c/logs/$1.log" && ! test -e "c/run/$1.ready"
}

test_expect_success 'a follower that was rolled back past several restarts catches up' '
    cluster_up c --brokers 3 --workers 2 --encrypt && wait_until 60 health_is ok && dfs-client admin brokers transfer b2 &&
    random_file file 300000 1 && dfs-client put file / &&
    dfs-cluster stop c b1 && cp -a c/data/b1 early && dfs-cluster start c b1 && dfs-cluster restart c b1 &&
    dfs-cluster stop c b3 && make_directories /first && dfs-cluster start c b3 &&
    dfs-cluster stop c b1 && dfs-client mkdir /second && rm -r c/data/b1 && cp -a early c/data/b1 && dfs-cluster start c b1 &&
    dfs-cluster stop c b3 && make_directories /second
'

test_expect_success 'the health is critical without a quorum, but a stopped quorum needs no recovery' '
    dfs-cluster kill c b2 KILL && wait_until 60 lacks_quorum &&
    fails_with 4 "a quorum of the brokers" dfs-cluster recover --apply c
'

# Only the log of b1 has the directories, as if the leader had died before it announced their commit.
test_expect_success 'the plan names the survivor, and changes nothing' '
    dfs-cluster stop c && mv c/data/b2 c/data/b3 . && rm -rf c/data/b1/namespace c/data/w?/names &&
    cp -a early/namespace c/data/b1/ && cat c/data/b1/journal/* c/data/b1/namespace/data.mdb | cksum >before &&
    dfs-cluster recover --apply --dry-run c >out && grep "metadata of broker b1" out && grep "will be lost" out &&
    cat c/data/b1/journal/* c/data/b1/namespace/data.mdb | cksum | cmp - before &&
    fails_with 3 "not a reachable node" dfs-cluster recover --apply --from b2 c
'

# LeakSanitizer cannot run under strace.
test_expect_success STRACE 'a kill before any rename leaves a survivor with all of its metadata' '
    n=0 && while n=$((n + 1)) && rm -rf k && mkdir -p k/data && cp -a c/cluster.cfg c/keys k && cp -a c/data/b1 k/data &&
        ! ASAN_OPTIONS=detect_leaks=0 strace -o trace -e inject=/^rename:signal=KILL:when=$n dfs-broker --config k/cluster.cfg --node b1 --sole-voter
    do
        grep -q SIGKILL trace && dfs-cluster recover --look k | grep "b1 log" &&
        dfs-broker --config k/cluster.cfg --node b1 --sole-voter &&
        dfs-broker --config k/cluster.cfg --node b1 --dump >dump && grep -q second dump || return 1
    done && test $n -gt 8
'

test_expect_success 'one command continues with everything that the survivor has' '
    dfs-cluster recover --apply c && has_directories /first && has_directories /second &&
    dfs-client cat /file | cmp - file && dfs-client put file /after && wait_until 60 health_is ok &&
    test -s c/data/b1/previous.*/namespace/data.mdb && fails_with 4 "a quorum" dfs-cluster recover --apply c
'

test_expect_success 'a survivor with older metadata is refused' '
    dfs-cluster stop c && rm -r c/data/b2 c/data/b3 && cp -a b2 b3 c/data/ &&
    fails_with 4 "b1 has newer metadata" dfs-cluster recover --apply --from b2 c
'

test_expect_success 'lost brokers that form a quorum stop when they reach the survivor, and stay stopped' '
    dfs-broker --node b1 --sole-voter && dfs-cluster start c b2 b3 &&
    dfs-cluster start c b1 && wait_until 60 is_fenced b2 && wait_until 60 is_fenced b3 &&
    rm c/data/b2/journal/superseded && fails_with 5 "superseded" dfs-cluster start c b2 &&
    dfs-cluster stop c && fails_with 5 "superseded" dfs-cluster start c b3
'

test_expect_success 'a second run readmits them, although a gateway cannot start' '
    cp c/cluster.cfg saved.cfg &&
    printf "gateways\n    g1\n        host = 127.0.0.1\n        port = 0\n        certificate = none\n        certificate-key = none\n" >>c/cluster.cfg &&
    dfs-cluster resurrect --go c >out 2>err && grep "keep the recovered" out &&
    grep "g1: warning" err && mv saved.cfg c/cluster.cfg && wait_until 60 health_is ok &&
    test -s c/data/b2/previous.*/namespace/data.mdb && dfs-cluster stop c b1 && dfs-client cat /after | cmp - file
'

test_expect_success 'lost brokers that return after the recovered ones are lost are not healthy, and can be recovered' '
    dfs-cluster start c b1 && dfs-client mkdir /recovered && dfs-cluster restart c w1 && wait_until 60 backup_has /recovered &&
    dfs-cluster stop c && rm -r c/data/b? && cp -a b2 b3 c/data/ && dfs-cluster start c b2 b3 w1 w2 &&
    wait_until 60 status_says "worker w1 refuses these brokers" &&
    fails_with 4 "has seen a later recovery" dfs-cluster recover --apply c && dfs-cluster stop c &&
    dfs-cluster recover --apply c && dfs-cluster stop c b1 && dfs-client stat /recovered
'

test_expect_success 'a backup is preferred to a survivor that was behind, also with a pending administrator key' '
    dfs-client put file /late && dfs-cluster restart c w1 && wait_until 60 backup_has /late &&
    dfs-cluster stop c && rm -r c/data/b2 c/data/b3 && fails_with 6 "not active yet" dfs-cluster rescue c &&
    dfs-cluster recover --apply c >out && grep "metadata of worker" out &&
    dfs-client cat /late | cmp - file && cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
