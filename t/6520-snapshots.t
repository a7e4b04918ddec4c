#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A moment that somebody keeps is there for as long as they say"
. "${srcdir:-.}/t/lib/cluster.sh"

version () { dfs-client stat --json "$1" | perl -ne 'print $1 if /"version": *(\d+)/'; }
# History has let it go.
pruned () { dfs-client put -q small /other && ! dfs-client cat --at $1 /f 2>err && grep "no longer retained" err; }

test_expect_success 'a snapshot of now, and one of a moment that has passed' '
    cluster_up c --workers 1 --replicas 1 &&
    echo small >small && random_file one 100000 1 && random_file two 100000 2 && mkdir tree && cp one tree/ &&
    dfs-client put -q one /f && dfs-client put -q -r tree / && first=$(version /tree/one) &&
    dfs-client put -q small /f && then=$(version /f) && dfs-client put -q two /f &&
    dfs-client snapshot create first --at $first && dfs-client snapshot create now &&
    test_expect_code 4 dfs-client snapshot create now &&
    dfs-client rm -r /tree && dfs-client rm /f &&
    dfs-client admin policy set default --history 1s &&
    dfs-client snapshot list >out && grep "^first  *$first .* admin " out && grep "^now" out
'

test_expect_success 'history lets the rest go; what they keep can be read, and comes back' '
    wait_until 120 pruned $then && test_expect_code 3 dfs-client ls --at $then / 2>err && grep "nearest snapshot is \(first\|now\)" err &&
    dfs-client cat --at first /f >out && cmp one out && dfs-client cat --at now /f >out && cmp two out &&
    dfs-client get -q -r --at now /tree back && diff -r tree back &&
    dfs-client restore --at first /tree && rm -rf back && dfs-client get -q -r /tree back && diff -r tree back &&
    test_expect_code 3 dfs-client snapshot create late --at $then 2>err && grep "no longer retained" err
'

test_expect_success 'an erased version is not listed as a later one, and its snapshot is not recommended' '
    dfs-client mkdir /erased && dfs-client put one /erased/f && dfs-client snapshot create erased &&
    dfs-client put small /erased/f && dfs-client admin history prune /erased/f && dfs-client sync :/erased/ later &&
    test_must_fail dfs-client sync --at erased :/erased/ later 2>err && grep "no longer retained" err &&
    test_expect_code 3 dfs-client get --at erased /erased/f 2>err && grep "nearest snapshot is now" err &&
    test_expect_code 1 dfs-client du --at erased /erased 2>err && grep "omits 1 file" err && dfs-client du /erased &&
    dfs-client snapshot remove erased
'

gone () { ! dfs-client cat --at "$1" /f >out 2>&1; }
test_expect_success 'removed, it goes, and takes nothing from the others' '
    dfs-client snapshot remove first && test_expect_code 3 dfs-client ls --at first / 2>err && grep "no snapshot" err &&
    wait_until 120 gone $first && dfs-client cat --at now /f >out && cmp two out &&
    test_expect_code 3 dfs-client snapshot remove first
'

one_left () { dfs-client put -q small /other && dfs-client snapshot list --json >out && test $(grep -c "\"name\"" out) -eq 2; }
test_expect_success 'one goes by itself; one that is locked stays' '
    dfs-client snapshot create short --for 2s && dfs-client snapshot create safe --lock 30d &&
    test_expect_code 5 dfs-client snapshot remove safe 2>err && grep "protected by a history lock for another" err &&
    wait_until 120 one_left && grep "\"safe\"" out && test_expect_code 2 dfs-client snapshot create 7up &&
    cluster_down c
'

test_expect_success 'a policy keeps moments of its own, and a lock binds its administrators' '
    cluster_up r --workers 1 --replicas 1 && dfs-client put -q small /f &&
    test_expect_code 2 dfs-client admin policy set default --keep daily 2>err && grep "hourly=24" err &&
    test_expect_code 5 dfs-client admin policy set default --lock 2d 2>err && grep "as long as the history lock" err &&
    dfs-client admin policy set default --history 3d --lock 2d --keep hourly=24,weekly=8 &&
    dfs-client admin policy list >out && cat out && grep "3d00h  *-  2d00h  hourly=24,weekly=8" out &&
    test_expect_code 5 dfs-client admin policy set default --history 1d &&
    dfs-client admin policy set default --replicas 1 &&
    test_expect_code 5 dfs-client admin policy set default --history 1d &&
    dfs-client admin policy set default --lock 0s && test_expect_code 5 dfs-client admin history prune /f 2>err &&
    grep "history is locked" err && cluster_down r
'

test_done
