#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A broker with damaged files restarts and repairs itself"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/two_clusters.sh"

# logged BROKER PATTERN: searches the log since the last call of lead.
logged () {
    grep -a "$2" "c/logs/$1.log"
}
serves () {
    dfs-client cat /dir/unmistakable | cmp - file && dfs-client mkdir "/$((made = made + 1))"
}
made=0
lead () {
    rm -f c/data/b?/last-damage && wait_until 60 health_is ok && wait_until 60 leads_when_asked "$1" && serves &&
        cluster_clean c && truncate -s 0 c/logs/*.log
}
# Flips one bit in every stored copy of the name.
flip_name () {
    perl -e 'open my $h, "+<:raw", $ARGV[0] or die; local $/; my $d = <$h>; my $n = 0;
        while ($d =~ /unmistakable/g) { sysseek $h, $-[0], 0; syswrite $h, "t"; $n++ } exit !$n' "c/data/$1/namespace/data.mdb"
}
heals () {
    wait_until 60 logged "$1" " installed " && test ! -e "c/data/$1/namespace.damaged" && lead "$1"
}
restarted () {
    logged "$1" " ready " && test "$(cluster_pid c "$1")" = "$pid"
}

test_expect_success 'a single broker stops, changes nothing, and prints commands that restore its backup' '
    cluster_make c --workers 2 && patient && sed -i "/^    b1/,/port/s/port = 0/port = $away_port/" c/cluster.cfg &&
    dfs-cluster start c && random_file file 100000 1 && dfs-client mkdir /dir && dfs-client put file /dir/unmistakable &&
    wait_until 60 files_contain unmistakable c/data/w1/names && dfs-cluster stop c b1 &&
    flip_name b1 && test_expect_code 7 dfs-broker --node b1 2>err && cat err &&
    sed "/^brokers/a\\    unjoined\n        host = 127.0.0.1\n        port = $((away_port + 5))\n        data = data/unjoined" c/cluster.cfg >c/planned.cfg &&
    dfs-cluster init other && cp other/keys/broker-b1 c/keys/broker-unjoined &&
    test_expect_code 7 timeout 120 dfs-broker --config c/planned.cfg --node b1 2>planned && grep "no other broker" planned &&
    rm c/keys/broker-unjoined &&
    files_contain tnmistakable c/data/b1/namespace && test ! -e c/data/b1/namespace.damaged &&
    grep "no other broker" err | grep -o "$(printf "\047dfs-[^\047]*")" | cut -c 2- >remedy && sh -ex remedy && serves
'

# After a recovery, the log begins at a checkpoint, as a trimmed log does.
test_expect_success 'the cluster grows to three brokers' '
    dfs-cluster broker add --port $((away_port + 5)) c b2 && dfs-cluster broker add --port $((away_port + 10)) c b3 && dfs-client admin reclaim resume && lead b1
'

test_expect_success 'after a bit flips under the leader, another broker answers, and the leader heals' '
    pid=$(cluster_pid c b1) && flip_name b1 && dfs-client ls /dir | grep unmistakable && serves && heals b1 &&
    test "$(cluster_pid c b1)" = $pid && test "$(cat /proc/$pid/comm)" = dfs-broker
'

test_expect_success 'a truncated database heals' '
    truncate -s 8192 c/data/b1/namespace/data.mdb && serves && heals b1
'

test_expect_success 'a deleted database heals' '
    rm c/data/b1/namespace/data.mdb && serves && heals b1
'

test_expect_success 'a missing namespace that the log cannot rebuild heals' '
    dfs-cluster stop c b1 && rm -r c/data/b1/namespace && dfs-cluster start c b1 && heals b1
'

test_expect_success 'a broker without metadata stores entries and votes, also after a kill' '
    dfs-cluster stop c b1 && mkdir c/data/b1/state.part && echo damaged >c/data/b1/namespace/data.mdb &&
    dfs-cluster start c b1 && dfs-cluster kill c b1 && dfs-cluster start c b1 && wait_until 60 status_says METADATA_DAMAGED &&
    dfs-cluster stop c b2 b3 && dfs-cluster start c b2 && serves
'

test_expect_success 'damage to its empty namespace does not displace the one that was set aside' '
    dfs-cluster stop c b1 && echo again >c/data/b1/namespace/data.mdb && dfs-cluster start c b1 &&
    grep -x damaged c/data/b1/namespace.damaged/data.mdb && serves
'

test_expect_success 'it heals without a leader, if only its own log can win the election' '
    dfs-cluster stop c b2 && rmdir c/data/b1/state.part && dfs-cluster start c b3 &&
    dfs-client stat /$made && dfs-cluster start c b2 && heals b1
'

test_expect_success 'a deleted lock file only causes a restart' '
    pid=$(cluster_pid c b1) && rm c/data/b1/lock && wait_until 60 restarted b1 && ! logged b1 namespace_set_aside && lead b1
'

# The mutex of the readers is at offset 8.
test_expect_success 'a mutex that damage has locked causes a restart' '
    printf "\001" | dd of=c/data/b1/namespace/lock.mdb bs=1 seek=8 conv=notrunc &&
    dfs-client ls /dir | grep unmistakable && wait_until 60 restarted b1 && logged b1 lock.mdb && lead b1
'

test_expect_success 'truncated lock files heal' '
    for db in namespace locations; do
        : >c/data/b1/$db/lock.mdb && serves && dfs-client ls /dir && wait_until 60 test -s c/data/b1/$db/lock.mdb && lead b1 || return 1
    done
'

test_expect_success 'the disk label and its copy repair each other, and the third repair raises a condition' '
    d=c/data/b1 && cp $d/dfs-mark label && cp $d/label.copy copy && echo damaged >$d/label.copy && wait_until 60 cmp copy $d/label.copy &&
    rm $d/dfs-mark && wait_until 60 cmp label $d/dfs-mark &&
    for edit in "s/^disk ......../disk 00000000/" "s/^dfs ./dfs 9/"; do
        dfs-cluster stop c b1 && sed -i "$edit" $d/dfs-mark && dfs-cluster start c b1 && cmp label $d/dfs-mark || return 1
    done &&
    wait_until 60 status_says "BROKER_DISK_UNRELIABLE" && grep "data/b1" status && lead b1
'

test_expect_success 'a broker waits for a failing disk, and SIGTERM ends the wait' '
    dfs-cluster stop c b1 && echo "read EIO" >fault &&
    start_on_bad_disk () {
        : >c/logs/b1.log &&
        { BADDISK=/data/b1/ BADDISK_SAYS=$PWD/fault LD_PRELOAD=$builddir/t/lib/baddisk.so \
            dfs-broker --config "$DFS_CONFIG" --node b1 2>>c/logs/b1.log & } &&
        pid=$! && wait_until 60 logged b1 restarting
    } &&
    start_on_bad_disk && kill $pid && wait $pid &&
    start_on_bad_disk && rm fault && wait_until 60 restarted b1 && ! logged b1 namespace_set_aside && lead b1
'

test_expect_success 'all brokers are consistent' '
    cluster_down c && for b in b1 b2 b3; do dfs-broker --node $b --fsck || return 1; done
'

test_expect_success 'if all brokers are damaged, they keep their files, and recover restores the backup' '
    for b in b1 b2 b3; do echo damaged >c/data/$b/namespace/data.mdb && { dfs-broker --config "$DFS_CONFIG" --node $b 2>>c/logs/$b.log & } &&
        wait_until 60 logged $b " ready " && test -s c/data/$b/namespace.damaged/data.mdb || return 1; done &&
    dfs-cluster recover --apply c && serves && ! ls -d c/data/b?/namespace.damaged && cluster_down c
'

test_expect_success OLD 'a broker heals among brokers and clients of release 4' '
    rm -r c && release 4 cluster_up c --brokers 3 --workers 2 && dfs-client mkdir /dir && dfs-client put file /dir/unmistakable &&
    wait_until 60 files_contain unmistakable c/data/b1/namespace && dfs-cluster stop c b1 && dfs-cluster start c b1 && lead b1 &&
    flip_name b1 && release 4 dfs-client ls /dir | grep unmistakable && heals b1 &&
    dfs-cluster stop c b1 && release 4 dfs-cluster start c b1 && lead b1 && cluster_down c
'

test_done
