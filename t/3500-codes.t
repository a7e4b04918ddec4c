#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Six workers store files as 4+2 stripes, and any two of them may be lost"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/stripes.sh"
. "$srcdir/t/lib/releases.sh"

workers="w1 w2 w3 w4 w5 w6"
files="random text"
# Compression halves the text, which has two chunks in the short run and four in the long run.
text_bytes=7800000
test -z "${DFS_LONG-}" || text_bytes=15600000

reads_back () {
    for name in $files; do
        dfs-client cat "/cold/$name" | cmp - "$name" &&
            rm -f got && dfs-client get --range 1000000-5300000 "/cold/$name" got &&
            range_of "$name" 1000000 4300001 | cmp - got || return 1
    done
}
all_coded () { # SHARDS
    is_coded /cold/random "$1" && is_coded /cold/text "$1"
}
all_replicated () {
    is_replicated /cold/random 2 && is_replicated /cold/text 2
}
kill_nodes () {
    for node; do dfs-cluster kill c "$node" KILL || return 1; done
}
# start_workers WORKER…: repair is paused after several failures at once, so it is resumed.
start_workers () {
    dfs-cluster start c "$@" && for worker; do wait_until 30 worker_is "$worker" up || return 1; done &&
        dfs-client admin repair resume
}
# read_until FILE: reads the files again and again until FILE exists.
read_until () (
    mkdir -p reader && cd reader && ln -sf ../random ../text . &&
        until test -e "../$1"; do reads_back || exit 1; done
)
resurrect () {
    kill_nodes b1 && rm -r c/data/b1 && wait_until 240 dfs-cluster resurrect --go c && wait_until 60 health_is ok
}
backup_has () { # INDEX: a worker has a metadata backup that reaches this log index.
    test "$(dfs-cluster resurrect --look c | awk '$2 == "names" && $3 > n { n = $3 } END { print n + 0 }')" -ge "$1"
}

# The last chunk of each file is large enough to be coded too. Two replicas would not survive these kills.
test_expect_success 'existing files convert in place while they are read, although a snapshot has them' '
    cluster_make c --workers 6 --replicas 2 && patient && short_grace && dfs-cluster start c && dfs-client mkdir /cold &&
    random_file random 14000000 1 && text_file text $text_bytes 2 && dfs-client put random text /cold && all_replicated &&
    dfs-client admin backup before && dfs-client snapshot create first &&
    { read_until coded & } && reader=$! &&
    dfs-client admin policy create archive --replicas 2 --compress on --code 4+2 --code-after 0 &&
    dfs-client admin policy assign -r archive /cold && wait_until 60 all_coded 6 && : >coded && wait $reader &&
    wait_until 30 health_is ok && all_verified /cold
'

test_expect_success 'each worker has one shard of each chunk, and they take 1.5 times the stored size' '
    is_coded /cold/random && test "$(cut -d " " -f 1,2 copies | sort -u | wc -l)" -eq 24 &&
    bytes=$(awk "{ n += \$4 } END { print n }" copies) && test $bytes -ge 21000000 && test $bytes -le 21300000 &&
    is_coded /cold/text && test "$(awk "{ n += \$4 } END { print n }" copies)" -le $((text_bytes * 5 / 6))
'

test_expect_success OLD 'clients of earlier releases read coded files' '
    old_clients_read /cold/random random && { test -z "${DFS_LONG-}" || old_clients_read /cold/text text; }
'

# The long run covers all pairs.
pairs=w3,w4
test -z "${DFS_LONG-}" || pairs=$(for a in $workers; do for b in $workers; do expr $a \< $b >/dev/null && echo $a,$b; done; done)
for pair in $pairs; do
    test_expect_success "the files are readable without $pair" '
        set -- ${pair%,*} ${pair#*,} && kill_nodes "$@" && reads_back && wait_until 30 worker_is $2 dead && reads_back &&
        { ! test_have_prereq OLD || old_clients_read /cold/text text; } &&
        start_workers "$@" && wait_until 120 all_coded 6 && wait_until 30 health_is ok
    '
done

test_expect_success 'without three workers, a read fails and names the cause' '
    dfs-cluster stop c w1 w2 w3 && test_expect_code 6 dfs-client get --timeout 2 /cold/random lost 2>err && cat err &&
    grep "shards" err && test ! -e lost && start_workers w1 w2 w3 && reads_back && wait_until 120 all_coded 6
'

test_expect_success 'a copy of an old version gets the replicas of its own policy' '
    dfs-client cp --at first /cold/random /old && wait_until 60 is_replicated /old 2 && dfs-client cat /old | cmp - random &&
    dfs-client admin policy assign archive /old && wait_until 60 all_coded 6
'

test_expect_success 'after resurrect, the files are readable without two workers' '
    dfs-client mkdir /marker && dfs-client stat --json /marker >marker &&
    wait_until 60 backup_has "$(json version marker)" && resurrect && wait_until 120 all_coded 6 &&
    kill_nodes w2 w5 && reads_back && start_workers w2 w5 && wait_until 120 all_coded 6
'

test_expect_success 'a backup from before the conversion finds the shards, and its policy restores the replicas' '
    dfs-cluster stop c && rm -r c/data/b1 && dfs-cluster mark --new c b1 &&
    dfs-broker --config "$DFS_CONFIG" --node b1 --restore before && dfs-cluster start c &&
    dfs-client admin policy list >list && ! grep archive list && reads_back &&
    dfs-client admin reclaim resume && wait_until 120 all_replicated && reads_back && all_verified /cold
'

# The files are read once during each change, and continuously in the long run.
test_expect_success 'a change of the code and the way back to replicas keep the files readable' '
    { test -n "${DFS_LONG-}" || : >back; } && { read_until back & } && reader=$! &&
    dfs-client admin policy set default --code 2+1 --code-after 0 && reads_back && wait_until 60 all_coded 3 &&
    if test -n "${DFS_LONG-}"; then
        dfs-client admin policy set default --code 2+2 && reads_back && wait_until 60 all_coded 4
    fi &&
    dfs-client admin policy set default --code 5+1 && reads_back && wait_until 120 all_coded 6 &&
    dfs-client admin policy set default --code off && reads_back && wait_until 60 all_replicated &&
    : >back && wait $reader && all_verified /cold
'

test_expect_success 'the cluster stops cleanly, and the metadata is consistent' '
    cluster_down c && dfs-broker --config "$DFS_CONFIG" --node b1 --fsck
'

test_done
