#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Admin commands show what they would destroy, and affect only what they name"
. "${srcdir:-.}/t/lib/cluster.sh"

setting () { # POLICY.KEY
    dfs-client admin policy list --json >policies && json "$1" policies
}
holds_are () {
    dfs-client df --json >df.json && test "$(json reader_holds df.json)" = "$1"
}
past_bytes () {
    dfs-client df --json >df.json && echo $(($(json bytes_history df.json) + $(json bytes_snapshots df.json)))
}
past_is () {
    test "$(past_bytes)" = "$1"
}
would_lose () { # PATH
    dfs-client admin remove --force --dry-run w1 >out && grep "may lose $1" out
}
case_failed () {
    exec 7<&-
}

test_expect_success 'a policy whose name is a number is not taken for the policy with that ID' '
    cluster_up c --workers 1 && dfs-client admin policy set default --history 1h &&
    dfs-client admin policy create 1 --replicas 1 --history 1s && test "$(setting default.history_seconds)" = 3600 &&
    dfs-client admin policy remove 1
'

test_expect_success 'a prune spares files that were moved away before their deletion' '
    dfs-client mkdir -p /scratch/d /work && echo data >small && dfs-client put small /scratch/d/f &&
    dfs-client put small /scratch/g && dfs-client put small /scratch/h && dfs-client mv /scratch/h /scratch/renamed &&
    dfs-client mv /scratch/d /scratch/g /work && dfs-client snapshot create kept &&
    dfs-client rm -r /work/d /work/g /scratch/renamed && dfs-client admin history prune /scratch &&
    dfs-client cat --at kept /work/d/f | cmp - small && dfs-client cat --at kept /work/g | cmp - small &&
    test_must_fail dfs-client cat --at kept /scratch/renamed
'

test_expect_success 'the preview of a prune counts the contents of deleted directories, and accepts a deleted path' '
    dfs-client admin history prune --dry-run /work >out && grep "3 deleted paths (10 B)" out &&
    dfs-client admin history prune --dry-run /work/d >out && grep "2 deleted paths (5 B)" out &&
    test_expect_code 3 dfs-client admin history prune --dry-run /work/never
'

test_expect_success 'a policy that is assigned through a symlink reaches the directory' '
    mkdir -p tree/target && ln -s target tree/link && dfs-client put -r tree /tree &&
    dfs-client admin policy create pair --replicas 2 && dfs-client admin policy assign pair /tree/link &&
    dfs-client stat --json /tree/target >out && test "$(json replicas out)" = 2
'

test_expect_success 'the previews of the policy commands change nothing' '
    dfs-client admin policy create gold --replicas 3 --min-replicas 1 --history 30d --keep daily=7 &&
    dfs-client admin audit >out && grep "policy gold: history of 30d00h, .* scheduled snapshots: daily=7$" out &&
    dfs-client mkdir -p /gold/sub && dfs-client admin policy assign -r gold /gold &&
    dfs-client admin policy create unused --replicas 1 && dfs-client admin policy list >before &&
    dfs-client admin policy set --dry-run gold --replicas 1 --history 2d --keep daily=2 --bucket-after 0 >out && cat out &&
    grep "delete 2 of the 3 replicas" out && grep "expire after 2d00h instead of 30d" out &&
    grep "2 instead of 7 daily snapshots" out && grep "to a bucket" out &&
    dfs-client admin policy set --dry-run gold --history 60d >out && grep -x "would delete nothing" out &&
    dfs-client admin policy assign --dry-run --json -r default /gold >out && cat out &&
    test "$(json effects.0 out)" = "/gold: would move 2 paths from policy gold to default" && grep "snapshots of gold" out &&
    dfs-client stat --json /gold/sub >out && test "$(json replicas out)" = 3 &&
    dfs-client admin policy remove --dry-run unused >out && grep "would remove policy unused" out &&
    dfs-client admin policy list >after && test_cmp before after
'

test_expect_success 'the previews of snapshot remove and reclaim resume change nothing' '
    dfs-client put small /work/new && dfs-client snapshot create last && dfs-client snapshot create --lock 1h locked &&
    dfs-client snapshot remove --dry-run last >out && grep "would delete snapshot last" out && grep "5 B  *1  */" out &&
    dfs-client cat --at last /work/new && test_expect_code 5 dfs-client snapshot remove --dry-run locked &&
    test_expect_code 3 dfs-client snapshot remove --dry-run absent &&
    dfs-client admin reclaim undo && dfs-client admin reclaim resume --dry-run >out && grep "would end this pause" out &&
    dfs-client admin reclaim status >out && grep paused out
'

test_expect_success 'df shows the hold of a long read, which ends with the read' '
    dfs-client admin user add anna --here && dfs-client share /work anna &&
    random_file large 3000000 1 && dfs-client put large /work/large && holds_are 0 && mkfifo pipe &&
    { dfs-client cat --user anna --timeout 600 /work/large >pipe & } && reader=$! && exec 7<pipe &&
    wait_until 120 holds_are 1 && dfs-client df >out && grep "1 temporary hold" out &&
    cmp - large <&7 && exec 7<&- && wait $reader && wait_until 60 holds_are 0
'

test_expect_success 'rm --now erases all of a tree that the brokers delete in several steps' '
    mkdir wide && (cd wide && seq 3000 | xargs touch) && cp small wide/z && dfs-client put -r wide / && dfs-client snapshot create wide &&
    before=$(past_bytes) && dfs-client rm -r --now /wide && wait_until 60 past_is "$before"
'

test_expect_success 'rm --now spares the history of a directory that takes the name meanwhile' '
    dfs-client put -r wide / && { dfs-client rm -r --now /wide & } && eraser=$! &&
    wait_until 60 dfs-client mkdir /wide && dfs-client put small /wide/new && dfs-client rm /wide/new &&
    { wait $eraser || test $? = 4; } &&
    dfs-client restore /wide/new && dfs-client cat /wide/new | cmp - small
'

test_expect_success 'a worker keeps a metadata backup that it cannot read' '
    wait_until 120 test -s c/data/w1/names && dfs-cluster stop c w1 &&
    printf damage | dd of=c/data/w1/names bs=1 seek=200 conv=notrunc && cp c/data/w1/names damaged && dfs-cluster start c w1 &&
    wait_until 120 grep names_unreadable c/logs/w1.log && cmp damaged c/data/w1/names.unreadable.* && wait_until 60 test -s c/data/w1/names
'

test_expect_success 'stale files with the ID of another process or thread cause no signal' '
    cp c/run/w1.ready stale && old=$(cat c/run/w1.pid) && broker=$(cat c/run/b1.pid) && dfs-cluster stop c w1 &&
    for id in $broker $(ls /proc/$broker/task | grep -vx $broker | head -n 1); do
        sed "s/\b$old\b/$id/" stale >c/run/w1.ready && echo $id >c/run/w1.pid && test_must_fail dfs-cluster kill c w1 &&
        dfs-cluster stop c w1 | grep "was not running" && kill -0 $broker || return 1
    done &&
    test_expect_code 2 dfs-worker --node w1 --rebuild-index --restore all && echo $broker >c/run/w1.pid && dfs-cluster start c w1
'

test_expect_success 'the preview of a forced removal names the files at stake' '
    test_must_fail dfs-client admin remove --force --dry-run w1 && test_expect_code 3 dfs-client admin remove --dry-run w9 &&
    dfs-cluster kill c w1 KILL && wait_until 120 would_lose /work/large &&
    test_must_fail dfs-client admin remove --dry-run w1 && worker_is w1 dead
'

test_expect_success 'the cluster stops cleanly, and the metadata is consistent' '
    cluster_down c && dfs-broker --node b1 --fsck
'

test_done
