#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="All names in a file: added to, checked, and a cluster that goes on from it"
. "${srcdir:-.}/t/lib/cluster.sh"

fill () { for i in $(seq "$2" "$3"); do random_file "$1/$i" $((i * 40000)) "$i" || return 1; done; }

test_expect_success 'a backup of a cluster at work, and what came since' '
    cluster_up c --workers 2 --replicas 2 --chunk-size 64KiB && mkdir tree && fill tree 1 5 && echo small >tree/small &&
    dfs-client put -q -r tree / && dfs-client admin backup names >out && cat out && grep "backed up the metadata up to version" out &&
    dfs-client admin backup check names >out && cat out && grep "valid metadata backup as of .*, 6 files" out &&
    fill tree 6 9 && dfs-client put -q -r tree / && dfs-client rm /tree/small && rm tree/small &&
    dfs-client admin backup --add names && dfs-client admin backup check names >out && grep " 9 files" out &&
    dfs-client admin backup - >piped && dfs-client admin backup check --json piped >out.json && test "$(json files out.json)" -eq 9
'

test_expect_success 'one that a crash has cut short goes on; damage, or another file, is told' '
    size=$(stat -c %s names) && dfs-client put -q out /late && dfs-client admin backup --add names &&
    truncate -s $((size + 100)) names && dfs-client admin backup check names >out && grep "bytes are incomplete" out &&
    dfs-client admin backup --add names && dfs-client admin backup check names >out && grep " 10 files" out && ! grep incomplete out &&
    cp names bad && printf XXXX | dd of=bad bs=1 seek=5000 conv=notrunc 2>/dev/null &&
    test_expect_code 7 dfs-client admin backup check bad 2>err && cat err &&
    test_expect_code 7 dfs-client admin backup --add bad && test_must_fail dfs-client admin backup check out 2>err && grep "not a dfs metadata backup" err &&
    test_expect_code 2 dfs-client admin backup && test_expect_code 3 dfs-client admin backup check nowhere
'

test_expect_success 'a backup that cannot be synced or read back does not get its name' '
    cp names kept && for fault in flush read; do
        test_must_fail on_bad_disk /kept.part "$fault EIO" dfs-client admin backup kept 2>err &&
        grep "Input/output error" err && cmp names kept || return 1
    done && test_must_fail on_bad_disk /first.part "read EIO" dfs-client admin backup first && test ! -e first
'

test_expect_success flock 'a backup has only one writer' '
    test_must_fail flock kept dfs-client admin backup --add kept 2>err && grep "another command is writing" err &&
    test_must_fail flock kept.part dfs-client admin backup kept 2>err && grep "another command is writing" err && cmp names kept
'

later () { dfs-client admin backup check follow >out && grep " 11 files" out; }
test_expect_success 'one that follows has what came a moment ago' '
    { dfs-client admin backup --follow follow >/dev/null & follow_pid=$!; } && wait_until 20 test -s follow &&
    dfs-client put -q out /later && wait_until 20 later && kill $follow_pid && dfs-client admin backup names
'

test_expect_success 'the broker loses its disk: names come back from the file, and with them all content' '
    random_file newer 200000 77 && dfs-client put -q newer /newer && dfs-cluster kill c b1 KILL && rm -rf c/data/b1 && dfs-cluster mark --new c b1 &&
    for t in 0.01 0.02 0.05 0.1; do
        timeout --foreground -s KILL $t dfs-broker --config c/cluster.cfg --node b1 --restore names
        # From restore.ready on, the next run completes this restore and refuses another, so it needs a new disk.
        if ls c/data/b1 | grep -xE "namespace|restore[.](ready|install)"; then
            test_expect_code 4 dfs-broker --config c/cluster.cfg --node b1 --restore names && test -e c/data/b1/namespace &&
                rm -rf c/data/b1 && dfs-cluster mark --new c b1 || return 1
        fi
    done && dfs-broker --config c/cluster.cfg --node b1 --restore names >out && cat out && grep "restored the metadata as of .*, 11 files" out &&
    test_expect_code 4 dfs-broker --config c/cluster.cfg --node b1 --restore names 2>err && grep "already" err &&
    dfs-cluster start c b1 && wait_until 60 health_is ok && dfs-client get -q -r /tree back && diff -r tree back &&
    test_expect_code 3 dfs-client stat /newer && all_verified
'

test_expect_success 'chunks that came later stay until somebody says otherwise; the cluster is used as before' '
    dfs-client admin reclaim status >out && cat out && grep "restored from a backup" out &&
    dfs-client put -q newer /newer && dfs-client get -q /newer got && cmp newer got && dfs-client rm -r /tree && dfs-client restore /tree &&
    rm -rf back && dfs-client get -q -r /tree back && diff -r tree back && dfs-client admin reclaim resume && dfs-client admin backup names2 &&
    test_expect_code 3 dfs-client admin backup --add names 2>err && grep "make a new full backup" err &&
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

version () { dfs-client stat --json "$1" | perl -ne 'print $1 if /"version": *(\d+)/'; }
test_expect_success 'its versions begin above 2^40, and each command takes and tells them' '
    dfs-cluster start c && wait_until 60 health_is ok && dfs-client put -q newer /high && v=$(version /high) && test "$v" -gt 1099511627776 &&
    dfs-client put -q out /high && dfs-client cat --at $v /high >got && cmp newer got && dfs-client get -q --at $v /high got && cmp newer got &&
    dfs-client stat --json --at $v /high >out.json && test "$(json version out.json)" = "$v" && dfs-client ls -l --at $v / >out && grep " $v .*high" out &&
    dfs-client find --at $v / >out && grep high out && dfs-client du --at $v / && dfs-client explain --at $v /high && dfs-client verify --at $v /high &&
    dfs-client analyze --at $v && dfs-client diff $v /high >out && grep "changed  /high" out && dfs-client history /high >out && grep "^ *$v " out &&
    dfs-client snapshot create high --at $v && dfs-client snapshot list >out && grep "high  *$v " out &&
    dfs-client rm /high && dfs-client ls --deleted / >out && grep "^ *[0-9]\{${#v}\} .*high" out && dfs-client restore --at $v /high && dfs-client cat /high >got && cmp newer got &&
    dfs-client cp --at high /high /copy && dfs-client cat /copy >got && cmp newer got && dfs-client admin history prune --older $v /high &&
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

# As packages have it: the broker is a user of its own, and whoever looks after it is root.
test_expect_success OTHER_USER 'what root marks and restores is open to the broker' '
    mkdir -p theirs && cp -R c/cluster.cfg c/keys theirs && chown -R 65534:65534 theirs && chmod 600 names &&
    dfs-cluster mark --new theirs b1 && dfs-broker --config theirs/cluster.cfg --node b1 --restore names &&
    find theirs ! -user 65534 >mine && cat mine && ! test -s mine && test -s theirs/data/b1/namespace/data.mdb &&
    setpriv --reuid 65534 --regid 65534 --clear-groups dfs-broker --config theirs/cluster.cfg --node b1 --fsck
'

test_expect_success 'restores in quick succession get different incarnations' '
    for i in 1 2 3; do
        rm -rf c/data/b1 && dfs-cluster label --new c b1 && dfs-broker --config c/cluster.cfg --node b1 --restore names &&
            mv c/data/b1 restored$i || return 1
    done &&
    for i in 1 2 3; do
        mv restored$i c/data/b1 && dfs-broker --config c/cluster.cfg --node b1 --replay >>states && rm -r c/data/b1 || return 1
    done && cat states && test "$(grep -o "incarnation=[0-9]*" states | sort -u | wc -l)" = 3
'

test_expect_success 'another cluster does not take it' '
    dfs-cluster init o --base-port 0 --workers 1 &&
    test_expect_code 5 dfs-broker --config o/cluster.cfg --node b1 --restore names 2>err && grep "another cluster" err &&
    test ! -e o/data/b1/restore.part
'

test_done
