#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Quotas, deduplication, copies and appends work on coded files, also with a worker lost"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/stripes.sh"
. "$srcdir/t/lib/forms.sh"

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

test_expect_success 'a stripe also replaces the replicas of a policy that has more of them than it has parity, if that is accepted' '
    policy_dir triple --replicas 3 --code 2+1 --code-after 0 --lower-tolerance accept &&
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

test_expect_success 'with a worker lost, files with degraded stripes are copied, extended, restored and stored again' '
    coded /cold/text /cold/random && lose_worker c w1 &&
    dfs-client snapshot create degraded && dfs-client cp /cold/text /cold/copy && dfs-client append more /cold/copy &&
    dfs-client mv /cold/copy /raw/copy && dfs-client admin policy assign raw /raw/copy && has_content /raw/copy both &&
    dfs-client rm /cold/text && dfs-client restore --at degraded /cold/text && has_content /cold/text text &&
    dfs-client put random /cold/third && dfs-client put - /cold/piped <text && has_content /cold/third random &&
    dfs-cluster start "$PWD/c" w1 && coded /cold/third /cold/piped /raw/copy
'

test_expect_success 'deleting the files frees all shards' '
    dfs-client snapshot remove degraded && dfs-client rm -r /cold /raw /plain &&
    wait_until 120 nothing_stored && cluster_down c && dfs-broker --node b1 --fsck
'

test_done
