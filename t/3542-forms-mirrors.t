#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Mirrors and copies between clusters read coded files, and store them under the destination's policy"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"
. "$srcdir/t/lib/stripes.sh"
. "$srcdir/t/lib/forms.sh"

forms_grace=10m # the upload from a pipe waits for a repair

mirrored () { # PATH FILE
    wait_until 60 has_content "$1" "$2"
}
has_two_replicas () { # PATH, which has one chunk
    copies_of "$1" && test "$(awk '$3 == 0' copies | wc -l)" = 2
}

test_expect_success 'two clusters have different policies' '
    forms_up away --base-port $away_port && text_file text $((8 * MiB)) 1 && dfs-client put text /cold/text &&
    text_file warm $((4 * MiB)) 2 && dfs-client put warm /plain/warm && coded /cold/text &&
    dfs-client admin cluster card >card && forms_up home && dfs-client admin cluster add card
'

test_expect_success 'a mirror of compressed stripes has uncompressed replicas, if its policy says so' '
    dfs-client admin tree follow away:/cold /plain/mirror && link_up && mirrored /plain/mirror/text text &&
    is_replicated /plain/mirror/text 2 && takes /plain/mirror/text 16 16
'

test_expect_success 'a mirror of uncompressed replicas has compressed stripes, if its policy says so' '
    dfs-client admin tree follow away:/plain /cold/mirror && mirrored /cold/mirror/warm warm &&
    coded /cold/mirror/warm && takes /cold/mirror/warm 3 3.5
'

test_expect_success 'a copy from the other cluster gets the code of its directory' '
    text_file fetched $((4 * MiB)) 3 && away dfs-client put fetched /raw/fetched && away coded /raw/fetched &&
    dfs-client cp away:/raw/fetched /cold/fetched && coded /cold/fetched && is_coded /cold/fetched 3 &&
    takes /cold/fetched 3 3.5 && has_content /cold/fetched fetched
'

test_expect_success 'a round uses the stripes that the mirror already has' '
    away dfs-client put warm /plain/twin && mirrored /cold/mirror/twin warm && is_coded /cold/mirror/twin 3
'

# The client cannot send a chunk from a pipe again, so the leader must restore the redundancy that it has promised.
test_expect_success 'an upload from a pipe survives the loss of a worker after its chunks were found as stripes' '
    mkfifo pipe && { dfs-client put - /cold/slow <pipe & } && putter=$! && exec 7>pipe &&
    { cat fetched && yes | head -c $((100 * MiB)); } | tee pipe | sha256sum >expected && lose_worker home w3 &&
    wait_until 60 has_two_replicas /cold/fetched && exec 7>&- && wait $putter &&
    dfs-client cat /cold/slow | sha256sum >actual && test_cmp expected actual
'

test_expect_success 'a round succeeds while both clusters lack a worker' '
    text_file late $((4 * MiB)) 4 && away dfs-client put late /raw/late && away coded /raw/late &&
    dfs-cluster stop "$PWD/away" w1 && away wait_until 60 worker_is w1 dead &&
    away dfs-client mv /raw/late /plain/late && away dfs-client append late /plain/warm && cat warm late >longer &&
    mirrored /cold/mirror/late late && mirrored /cold/mirror/warm longer
'

test_expect_success 'the mirror is coded when the worker returns' '
    dfs-cluster start "$PWD/home" w3 && coded /cold/mirror/warm /cold/mirror/late && has_content /cold/mirror/warm longer &&
    kill $link && wait $link && cluster_down home && cluster_down away
'

test_done
