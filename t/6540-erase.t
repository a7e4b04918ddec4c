#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="What must be gone goes: out of history, and out of snapshots, but for what is locked"
. "${srcdir:-.}/t/lib/cluster.sh"

version () { dfs-client stat --json "$1" | perl -ne 'print $1 if /"version": *(\d+)/'; }
no_deleted () { ! dfs-client ls --deleted "$1" 2>&1 | grep -q "$2"; }
gone_then () { ! dfs-client cat --at "$1" "$2" >out 2>&1; }

test_expect_success 'a tree with versions, removed names, and a snapshot of all of them' '
    cluster_up c --workers 1 --replicas 1 && echo one >one && echo two >two && random_file big 200000 1 && mkdir -p tree/sub/deep &&
    cp big tree/sub/deep/ && cp one tree/sub/ && cp one tree/file && dfs-client put -q -r tree / && dfs-client put -q one /other &&
    first=$(version /tree/file) && dfs-client snapshot create all && dfs-client put -q two /tree/file && dfs-client put -q two /other &&
    dfs-client rm -r /tree/sub && dfs-client cat --at all /tree/sub/one >out && test_cmp one out
'

test_expect_success 'rm --now: no moment has it any more, and the rest is as it was' '
    dfs-client mkdir /secret && dfs-client put -q one /secret/a && then=$(version /secret/a) && dfs-client rm -r --now /secret &&
    gone_then $then /secret/a && no_deleted / secret && test_expect_code 3 dfs-client restore /secret &&
    dfs-client cat --at $then /tree/file >out && test_cmp two out && dfs-client cat --at all /other >out && test_cmp one out &&
    test_expect_code 3 dfs-client rm --now /never
'

test_expect_success 'history prune: what the tree was goes, what it is stays' '
    dfs-client admin history prune --dry-run /tree >out && cat out && grep "would erase [0-9]* deleted path" out && dfs-client cat --at all /tree/file >out &&
    dfs-client admin history prune /tree && no_deleted /tree sub && gone_then all /tree/file &&
    dfs-client cat /tree/file >out && test_cmp two out && dfs-client cat --at all /other >out && test_cmp one out &&
    test_expect_code 3 dfs-client ls --at $first /tree 2>err && cat err && grep "no longer retained" err && test_expect_code 2 dfs-client admin history
'

test_expect_success 'a listing names a pruned subdirectory, also if it is pruned between two pages' '
    mkdir -p wide/sub && (cd wide/sub && seq -f "%040.0f" 17000 | xargs touch) && dfs-client put -q -r wide / && dfs-client put -q one /wide/sub/z &&
    at=$(version /wide/sub/z) && dfs-client rm /wide/sub/z &&
    { dfs-client ls -R --at $at /wide 2>err; echo $? >status; } | { read -r first && dfs-client admin history prune /wide/sub && cat >out; } &&
    test "$(cat status)" = 3 && grep "/wide: subdirectory sub: .*no longer retained" err &&
    test_expect_code 3 dfs-client get -r --at $at /wide copy 2>err && grep "/wide: subdirectory sub: " err
'

test_expect_success 'restore --partial and snapshot show continue after a pruned subdirectory' '
    mkdir -p part/a part/m/a part/m/sub part/m/z part/m.z && for dir in a m/a m/sub m/z m.z; do cp one part/$dir/f || return 1; done &&
    dfs-client put -q -r part / && dfs-client mv /wide /part/a && dfs-client snapshot create part &&
    dfs-client snapshot show --json part >all.json &&
    dfs-client rm /part/a/f /part/m/a/f /part/m/sub/f /part/m/z/f /part/m.z/f && dfs-client admin history prune /part/m/sub &&
    test_expect_code 1 dfs-client snapshot show --json part >rest.json 2>err && grep "/part/m/sub: omitted" err &&
    test "$(json 0.files rest.json)" = $(($(json 0.files all.json) - 1)) &&
    test_expect_code 1 dfs-client restore --dry-run --partial --at part /part >out && grep "would recover 4 " out &&
    test_expect_code 3 dfs-client restore --missing --at part /part &&
    test_expect_code 1 dfs-client restore --missing --partial --at part /part >out 2>err &&
    grep "^restored 4 files" out && grep "/part/m/sub: omitted" err && dfs-client snapshot remove part && dfs-client rm -r --now /part
'

test_expect_success 'history prune says that it does not follow a symlink' '
    ln -s tree shortcut && dfs-client put -q -r shortcut / && test_must_fail dfs-client admin history prune /shortcut/ >out &&
    test_must_be_empty out && dfs-client admin history prune /shortcut 2>err && grep "warning: .*keeps its history" err &&
    dfs-client admin history prune /tree/ 2>err && test_must_be_empty err && dfs-client rm /shortcut
'

test_expect_success 'a locked snapshot keeps what it has, and each command says so before and after' '
    dfs-client mkdir /held && dfs-client put -q one /held/a && dfs-client snapshot create legal --lock 30d && dfs-client put -q two /held/a &&
    dfs-client admin history prune --dry-run /held >out && cat out && grep "snapshot legal .*locked for another 29d" out &&
    test_expect_code 5 dfs-client admin history prune /held >out 2>err && test_must_be_empty out &&
    grep "kept 1 old version and 0 former names, such as /held/a, because snapshot legal is locked for up to 29d" err &&
    dfs-client ls -R --at legal / >out && grep "^held/a" out && dfs-client cat --at $(version /held/a) /held/a >out && test_cmp two out &&
    test_expect_code 5 dfs-client rm -r --now /held 2>err && grep "snapshot legal .*locked" err && dfs-client cat --at legal /held/a >out && test_cmp one out
'

test_expect_success 'only what is older goes; what is locked does not' '
    dfs-client put -q one /v && a=$(version /v) && dfs-client put -q two /v && b=$(version /v) && dfs-client put -q one /v &&
    dfs-client admin history prune --older $b /v && gone_then $a /v && dfs-client cat --at $b /v >out && test_cmp two out &&
    dfs-client admin policy set default --history 3d --lock 2d &&
    test_expect_code 5 dfs-client admin history prune /v 2>err && grep "history is locked" err &&
    test_expect_code 5 dfs-client admin history prune --dry-run /v 2>dry && test_cmp err dry && test_expect_code 5 dfs-client rm --now /v 2>err &&
    grep "/v: deleted, but its history was not erased: .*history is locked" err && test_expect_code 3 dfs-client stat /v &&
    dfs-client cat --at $b /v >out && test_cmp two out && cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
