#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Wrong metadata replaces no backup, and recover passes over damaged sources and failing entries"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"

with_bug () { # VARIABLE=TEXT COMMAND…
    env LD_PRELOAD="$builddir/t/lib/badentry.so" "$@"
}
# flip TEXT FILE…: flips one bit in each occurrence of the text.
flip () {
    perl -e '$text = shift; undef $/; for (@ARGV) { open F, "+<", $_ or die; $data = <F>;
        while ($data =~ /\Q$text/g) { seek F, $-[0], 0; print F substr ($text, 0, 1) ^ "\1"; $n++ } close F } exit !$n' "$@"
}
overwrite () { # FILE…
    for file; do echo damaged >"$file" || return 1; done
}
worker_has () { # TEXT
    dfs-cluster restart c w1 && wait_until 60 grep -q "$1" c/data/w1/names
}
failing_entry () {
    sed -n "s/.*dfs-cluster recover --before \([0-9]*\) DIR.*/\1/p" c/logs/b?.log | head -n 1 | grep .
}
kill_nodes () {
    cluster_kill_all
    dfs-cluster stop c
}
is_restored () {
    dfs-client stat /precious && wait_until 60 health_is ok
}

test_expect_success 'a copy that is altered on the disk of the broker is made again' '
    cluster_up c --workers 2 && dfs-client mkdir /precious && dfs-cluster restart c b1 && dfs-client admin backup create good &&
    flip precious c/data/b1/backup.copy && dfs-client admin backup create good && dfs-client admin backup check good
'

test_expect_success 'a damaged namespace does not replace a backup' '
    worker_has precious && dfs-cluster restart c b1 && cp good saved && flip precious c/data/b1/namespace/data.mdb &&
    test_must_fail dfs-client admin backup create --timeout 2 good && cmp good saved && test ! -e good.part
'

test_expect_success 'recover passes over that broker and a damaged backup, and uses the earlier generation' '
    kill_nodes && mv c/data/w1/names c/data/w2/names.previous && cp good c/data/w2/names && flip precious c/data/w2/names &&
    dfs-cluster recover --apply c >out 2>err && grep "b1: its metadata is damaged" out && grep "w2/names is damaged" err &&
    grep "earlier generation.* worker w2" out && is_restored
'

test_expect_success 'recover stops before an entry of a backup' '
    dfs-client mkdir /first && worker_has first && dfs-client mkdir /second && worker_has second &&
    dfs-client stat --json /second >stat.json && entry=$(json version stat.json) &&
    fails_with 4 "no recovery is needed" dfs-cluster recover --apply --before $entry c && dfs-cluster stop c &&
    mv c/data/b1 away &&
    fails_with 7 "before $entry" with_bug BADENTRY_UNDECODABLE=second dfs-cluster recover --apply c && mv away c/data/b1 &&
    fails_with 2 "before needs" dfs-broker --node b1 --before $entry &&
    dfs-cluster recover --apply --before $entry c >out && grep "b1: its metadata already includes" out &&
    dfs-client stat /first && test_expect_code 3 dfs-client stat /second && cluster_down c
'

test_expect_success 'an entry fails on every broker, and recover names the option that leaves it out' '
    rm -r c && cluster_make c --brokers 3 --workers 2 && patient && with_bug BADENTRY_FAILS=poison dfs-cluster start "$PWD/c" &&
    dfs-client mkdir /precious && { dfs-client mkdir /poison & } && client=$! && wait_until 60 failing_entry &&
    entry=$(failing_entry) && { kill $client; kill_nodes; } &&
    fails_with 1 "add --before $entry" with_bug BADENTRY_CRASHES=poison dfs-cluster recover --apply c &&
    fails_with 4 "add .--before $entry" with_bug BADENTRY_FAILS=poison dfs-cluster recover --apply c &&
    with_bug BADENTRY_FAILS=poison dfs-cluster recover --apply --before $entry c && is_restored &&
    test_expect_code 3 dfs-client stat /poison
'

test_expect_success 'logs that the brokers can rebuild need no recovery' '
    dfs-cluster stop c && overwrite c/data/b?/journal/* && dfs-cluster recover c >out && grep "no recovery is needed" out &&
    dfs-cluster start c && dfs-client mkdir /rebuilt
'

test_expect_success 'recover continues from a broker although all logs are unusable' '
    dfs-cluster stop c && overwrite c/data/b?/journal/* c/data/b?/witness && rm -f c/data/w?/names* &&
    dfs-cluster recover --apply c >out && grep "with the metadata of broker" out && is_restored
'

# Without b3, no majority decides between the other two brokers.
test_expect_success 'a leader that has diverged supplies no backup' '
    dfs-client admin backup create appended && cp good saved && dfs-cluster stop c &&
    with_bug BADENTRY_DIVERGES=disputed dfs-cluster start "$PWD/c" b1 b3 && dfs-client admin brokers transfer b1 &&
    dfs-cluster start c b2 && dfs-cluster stop c b3 && dfs-client mkdir /disputed && wait_until 60 grep hash_differs c/logs/b2.log &&
    ! timeout 3 dfs-client admin backup create good && cmp good saved
'

test_expect_success 'its hash invalidates neither a backup nor the log of an intact broker' '
    dfs-client admin backup create --append appended && kill_nodes &&
    dfs-client admin backup check appended 2>err && grep hash_differs err &&
    dfs-broker --node b2 --sole-voter && dfs-broker --node b1 --restore appended --set-aside &&
    for b in b1 b2; do dfs-broker --node $b --dump >dump && grep -q disputed dump || return 1; done
'

test_done
