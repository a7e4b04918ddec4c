#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The location table follows the workers and the policies, and its faults fail no request"
old_release=4
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/releases.sh"

# Starts nodes whose table, if they are b1, has the fault in the file "says".
start () {
    BADDISK=/data/b1/locations/ BADDISK_SAYS=$PWD/says LD_PRELOAD=$builddir/t/lib/baddisk.so \
        dfs-cluster start "$@"
}
files=0
put_more () { # COUNT
    mkdir -p many/$files && seq $((files + 1)) $((files + $1)) | split -l 1 -a 3 - many/$files/ &&
        dfs-client put -q -r many/$files /many/$files && files=$((files + $1))
}
all_readable () {
    rm -rf back && dfs-client get -q -r /many back && diff -r many back
}
has_replicas () { # COUNT PATH
    all_verified "$2" && test "$(json replicas v.json)" = "$1"
}
# Rolls back w1, which runs the programs $1, while b3 is stopped. When b3 returns and
# leads, w1 has used its sequence numbers again. All nodes restart, because a worker that
# flaps gets no chunks.
roll_back_unseen () {
    dfs-cluster stop c && cp -a c/data/w1 earlier && dfs-cluster start c b1 b2 b3 w2 w3 && $1 dfs-cluster start c w1 &&
        wait_until 60 leads_when_asked b3 && wait_until 60 health_is ok && put_more 30 &&
        dfs-cluster stop c && rm -r c/data/w1 && mv earlier c/data/w1 && dfs-cluster start c b1 b2 w2 w3 &&
        $1 dfs-cluster start c w1 && copies_verified $((2 * files)) /many && put_more 100 &&
        dfs-cluster start c b3 && wait_until 60 leads_when_asked b3
}
# Changes the row of a chunk in the table of b1, after a restart has committed it.
damage_row () {
    dfs-cluster stop c b1 && start c b1 && wait_until 60 leads_when_asked b1 && wait_until 60 health_is ok &&
        perl -MDigest::SHA=sha256 -e 'open F, "+<", shift or die; local $/; $_ = <F>; my $d = sha256 ("7\n");
            while (/\Q$d\E.{4}(.)/gs) { seek F, $-[1], 0; print F $1 ^ "\1" } close F or die' \
            c/data/b1/locations/data.mdb
}

test_expect_success 'a cluster with three brokers stores files' '
    cluster_make c --brokers 3 --workers 3 --replicas 2 --inline-max 0 && patient &&
    if test_have_prereq OLD; then
        rm -r c && old dfs-cluster init "$PWD/c" --base-port 0 --brokers 3 --workers 3 --replicas 2 --inline-max 0 &&
            patient && old dfs-cluster start c && dfs-cluster stop c
    fi && start c &&
    dfs-client mkdir /many && put_more 30
'

test_expect_success OLD 'a broker and a worker return to release 4 and come back, without a false alarm' '
    dfs-cluster stop c b3 w1 && old dfs-cluster start c b3 w1 && wait_until 60 health_is ok && put_more 30 &&
    dfs-cluster stop c b3 w1 && dfs-cluster start c b3 w1 && wait_until 60 leads_when_asked b3 &&
    wait_until 60 health_is ok && dfs-cluster stop c w1 && dfs-cluster start c w1 && wait_until 60 health_is ok &&
    files_lack locations_differ c/logs && files_lack locations_renewed c/logs
'

test_expect_success 'a broker that has missed the rollback of a worker counts no missing replica' '
    roll_back_unseen command && wait_until 60 health_is ok && all_verified /many &&
    grep "locations_differ .*worker=w1" c/logs/b3.log
'

test_expect_success OLD 'if that worker sends no digest, its reply that a replica is missing corrects the table' '
    roll_back_unseen old && copies_verified $((2 * files)) /many && grep "replica_missing .*worker=w1" c/logs/b3.log
'

test_expect_success 'a leader that cannot store its table hands over, and is reported until it can' '
    damage_row && echo grow EIO >says && all_readable && put_more 10 &&
    wait_until 60 status_says "broker b1 cannot store its location table" && grep locations_handover c/logs/b1.log &&
    rm says && wait_until 60 health_is ok && files_lack worker_digest_wrong c/logs && cluster_down c
'

test_expect_success 'a single broker that discards its table fails no read, and copies nothing' '
    rm -rf c many says && files=0 && cluster_make c --workers 3 --replicas 2 --inline-max 0 --history 1s && patient &&
    sed -i "s/^policy/&\n    upload-timeout = 5s/" c/cluster.cfg && start c && dfs-client mkdir /many && put_more 200 &&
    damage_row && all_readable && grep locations_lost c/logs/b1.log &&
    wait_until 60 health_is ok && has_replicas 400 /many
'

test_expect_success 'while it cannot store a table, reads and puts wait' '
    damage_row && echo grow ENOSPC >says && { all_readable >read.out 2>&1 & } && reader=$! &&
    wait_until 60 status_says "cannot store its location table" &&
    { echo late | dfs-client put - /late >put.out 2>&1 & } && writer=$! &&
    ! health_is ok && rm says && wait_job $reader read.out && wait_job $writer put.out && wait_until 60 health_is ok
'

test_expect_success 'a restore under a stricter policy adds a replica' '
    echo first | dfs-client put - /f && dfs-client snapshot create kept && echo second | dfs-client put - /f &&
    dfs-client admin policy create three --replicas 3 && dfs-client admin policy assign three /f &&
    wait_until 60 has_replicas 3 /f && dfs-client restore --at kept /f && wait_until 60 has_replicas 3 /f
'

test_expect_success 'when the reference with the stricter policy expires, a replica is trimmed' '
    dfs-client admin policy set three --history 1s &&
    echo third | dfs-client put - /g && echo third | dfs-client put - /h && dfs-client admin policy assign three /h &&
    wait_until 60 has_replicas 3 /g && dfs-client rm /h && wait_until 120 has_replicas 2 /g && cluster_down c
'

test_done
