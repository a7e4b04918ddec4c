#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="History, snapshots, quotas, deduplication and changes of policy work on coded files"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/stripes.sh"
. "$srcdir/t/lib/forms.sh"

version_of () {
    dfs-client stat --json "$1" >stat.json && json version stat.json
}
nothing_stored () {
    for worker in w1 w2 w3; do copies_on $worker || return 1; done >copies.all && test ! -s copies.all
}

test_expect_success 'a quota counts the logical size of a compressed and coded file' '
    forms_up c && dfs-client quota /cold 10MiB && text_file text $((8 * MiB)) 1 && dfs-client put text /cold/text &&
    coded /cold/text && takes /cold/text 6 7 && dfs-client quota --json /cold >quota.json &&
    test "$(json 0.bytes quota.json)" = $((8 * MiB)) && random_file random $((4 * MiB)) 2 &&
    test_expect_code 5 dfs-client put random /cold/random && dfs-client quota /cold none
'

test_expect_success 'an upload of the content of a stripe sends nothing' '
    put_sends "4.00 MiB" random /cold/random && coded /cold/random &&
    put_sends "0 B" random /cold/again && is_coded /cold/again 3
'

test_expect_success 'a stripe also replaces the replicas of a policy that has more of them than it has parity' '
    policy_dir triple --replicas 3 --code 2+1 --code-after 0 &&
    put_sends "0 B" random /triple/random && test_must_fail grep fewer put.log && is_coded /triple/random 3 &&
    dfs-client rm /triple/random
'

test_expect_success 'a user who must prove possession sends the content, and the replicas are trimmed' '
    dfs-client admin user add anna --here && dfs-client mkdir /cold/anna && dfs-client share /cold/anna anna --write &&
    put_sends "4.00 MiB" --user anna random /cold/anna/f && has_content /cold/anna/f random --user anna &&
    wait_until 90 is_coded /cold/anna/f 3
'

test_expect_success 'a chunk that a policy without a code also uses is replicated, for as long as it does' '
    dfs-client put random /plain/random && replicated /cold/random && has_content /cold/random random &&
    dfs-client rm /plain/random && coded /cold/random
'

test_expect_success 'cp and mv keep the policy and the stripes, and an append adds its own' '
    dfs-client cp /cold/text /plain/copy && dfs-client mv /plain/copy /plain/moved && text_file more $((3 * MiB)) 3 &&
    dfs-client append more /plain/moved && cat text more >both && coded /plain/moved && has_content /plain/moved both
'

test_expect_success 'chunks that only the history or a snapshot has are coded, and can be restored' '
    policy_dir late --replicas 2 --history 1h && text_file old $((4 * MiB)) 4 && text_file snapped $((4 * MiB)) 5 &&
    dfs-client put old /late/f && save_chunks /late/f old && old=$(version_of /late/f) &&
    dfs-client put snapped /late/f && save_chunks /late/f snapped && dfs-client snapshot create kept &&
    dfs-client rm /late/f && saved_are old replicated && dfs-client admin policy set late --code 4+2 --code-after 0 &&
    wait_until 90 saved_are old coded && wait_until 90 saved_are snapped coded && has_content /late/f old --at "$old" &&
    dfs-client admin policy set late --history 1s && wait_until 90 saved_are old gone && saved_are snapped coded &&
    dfs-client restore --at kept /late/f && has_content /late/f snapped && is_coded /late/f 6
'

test_expect_success 'erasing the history of a deleted file frees all its shards' '
    dfs-client admin policy set late --history 1h && dfs-client snapshot remove kept && dfs-client rm /late/f &&
    has_content /late/f snapped --at "$(dfs-client history --json /late/f >events && json 1.version events)" &&
    dfs-client admin history prune /late && wait_until 90 saved_are snapped gone
'

# The file has one chunk that is large enough for a code, after 4100 extents that all name one small chunk.
test_expect_success 'a file with thousands of extents changes its policy, and so does its restored version' '
    policy_dir first --replicas 2 --history 1h && policy_dir archive --replicas 3 --code 2+1 --code-after 0 --history 1h &&
    yes 123456789012345 | head -c $((4100 * 65536)) | dfs-client put --chunk-size 64KiB - /first/large &&
    random_file last $((2 * MiB)) 6 && dfs-client append last /first/large && before=$(version_of /first/large) &&
    dfs-client append random /first/large && dfs-client admin policy assign -r archive /first &&
    dfs-client put last /archive/last && dfs-client restore --at "$before" /first/large &&
    dfs-client admin policy set first --history 1s && dfs-client admin policy set archive --history 1s &&
    coded /first/large && wait_until 60 dfs-client admin policy remove first &&
    dfs-client get --range $((4100 * 65536))- /first/large got && cmp got last && dfs-client rm -r /first
'

test_expect_success 'with a worker lost, files with degraded stripes are copied, extended, restored and stored again' '
    coded /cold/text /cold/random && lose_worker c w1 &&
    dfs-client snapshot create degraded && dfs-client cp /cold/text /cold/copy && dfs-client append more /cold/copy &&
    dfs-client mv /cold/copy /raw/copy && dfs-client admin policy assign raw /raw/copy && has_content /raw/copy both &&
    dfs-client rm /cold/text && dfs-client restore --at degraded /cold/text && has_content /cold/text text &&
    dfs-client put random /cold/third && dfs-client put - /cold/piped <text && has_content /cold/third random &&
    dfs-cluster start "$PWD/c" w1 && coded /cold/third /cold/piped /raw/copy
'

test_expect_success 'deleting the files frees all shards' '
    dfs-client snapshot remove degraded && dfs-client rm -r /cold /raw /plain /archive &&
    wait_until 120 nothing_stored && cluster_down c && dfs-broker --node b1 --fsck
'

test_done
