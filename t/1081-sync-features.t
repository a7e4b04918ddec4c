#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="sync works with encryption, history, permissions, S3 and other clusters"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/two_clusters.sh"

changes_nothing () { # ARGUMENTS…
    dfs-client sync --json "$@" >out.json && ! grep action out.json
}

test_expect_success 'two clusters know each other' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && dfs-client admin cluster card --write / >card &&
    cluster_up home --workers 1 --replicas 1 --gateways 1 --master-key && dfs-client admin cluster add card &&
    mkdir -p src/sub nothing && random_file src/large 200000 1 && echo small >src/sub/small
'

test_expect_success 'encrypted directories are compared by time and by content' '
    for kind in managed end-to-end; do
        dfs-client mkdir --encrypt $kind /$kind && dfs-client sync src/ :/$kind && changes_nothing src/ :/$kind &&
        changes_nothing -c src/ :/$kind && dfs-client stat /$kind/sub/small | tail -n +2 | grep $kind &&
        dfs-client sync :/$kind . && echo SMALL >$kind/sub/small && touch -r src/sub/small $kind/sub/small &&
        dfs-client sync -c :/$kind . && diff -r src $kind || return 1
    done
'

test_expect_success 'a snapshot can be downloaded, and deleted files can be restored' '
    dfs-client sync src/ home:/t && dfs-client snapshot create before && dfs-client sync --delete nothing/ :/t &&
    dfs-client sync --at before :/t/ old && diff -r src old && changes_nothing -c --at before :/t/ old &&
    dfs-client restore --at before /t && dfs-client sync src/ :/t >out && grep "^0 files copied" out
'

test_expect_success 'a directory that became private is not deleted from the local copy' '
    dfs-client admin user add anna --here --write /t && dfs-client sync --user anna :/t/ annas &&
    echo new >annas/new && dfs-client sync --user anna annas/ :/t && dfs-client share --private /t/sub &&
    test_expect_code 1 dfs-client sync --user anna --delete :/t/ annas && cmp src/sub/small annas/sub/small &&
    test_must_fail dfs-client sync --user anna --delete :/t/sub/ annas/sub && test -f annas/sub/small &&
    mkdir -p all/managed && test_must_fail dfs-client sync --user anna --delete :/ all && test -d all/managed
'

test_expect_success 'S3 objects survive a round trip with their metadata, and can be deleted' '
    dfs-client mkdir /bucket && s3_key all && s3_curl -T src/large -H "x-amz-meta-color: red" "$s3/bucket/a/b/c" &&
    dfs-client sync :/bucket/ objects && changes_nothing objects/ :/bucket && s3_curl -I "$s3/bucket/a/b/c" | grep "color: red" &&
    dfs-client sync --delete src/ :/bucket && test "$(s3_status "$s3/bucket/a/b/c")" = 404 &&
    s3_curl "$s3/bucket/large" | cmp - src/large && changes_nothing --delete src/ :/bucket
'

test_expect_success 'a file that another client rewrites during the sync is not deleted' '
    mkdir race && echo first >race/a && random_file race/b 9000000 2 && echo old | dfs-client put -p - /race/extra &&
    { dfs-client sync --delete --bwlimit 1M race/ :/race & } && pid=$! && wait_until 60 dfs-client stat /race/a &&
    kill -STOP $pid && echo new | dfs-client put - /race/extra && kill -CONT $pid && ! wait $pid &&
    dfs-client cat /race/extra | grep new
'

test_expect_success 'another cluster is reached by its name or through a remote link' '
    dfs-client sync src/ away:/far && dfs-client admin tree mount away:/far /bucket/far &&
    dfs-client sync :/bucket/far . && diff -r src far && rm far/large && echo added >far/sub/added &&
    dfs-client sync --delete far/ :/bucket/far && away dfs-client get -r /far direct && diff -r far direct
'

test_expect_success 'the printed command undoes the deletions, however the destination was named' '
    mkdir one && echo text >one/file && ln -s undone alias && away dfs-client put -r alias / && dfs-client put -r alias / &&
    for dest in :/alias away:/undone away:/alias :/bucket/far/undone; do
        dfs-client sync one/ :/undone && dfs-client sync one/ away:/undone && dfs-client sync one/ $dest &&
        dfs-client sync --delete nothing/ $dest >out && eval "$(sed -n "s/^to undo the deletions: //p" out)" &&
        dfs-client sync one/ $dest | grep "^0 files copied" || return 1
    done && away dfs-client rm -r /far/undone
'

test_expect_success 'a remote link inside a tree is neither followed nor deleted' '
    dfs-client sync --delete src/ :/bucket && dfs-client stat /bucket/far/sub/added &&
    cp -a far objects/ && dfs-client sync --delete :/bucket/ objects 2>err && grep "remote link" err && diff -r far objects/far &&
    test_expect_code 1 dfs-client sync --delete objects/ :/bucket 2>err && grep "remote link" err
'

test_expect_success 'a mirror can be read but not changed' '
    dfs-client admin tree follow away:/far /mirror && link_up && wait_until 60 dfs-client stat /mirror/sub/added /mirror/sub/small &&
    dfs-client sync :/mirror . && diff -r far mirror && test_must_fail dfs-client sync --delete nothing/ :/mirror &&
    away dfs-client stat /far/sub/added && dfs-client stat /mirror/sub/added && kill $link && wait $link
'

test_expect_success 'a sync of the root directory leaves the state of dfs alone' '
    dfs-client find /.dfs >before && test -s before && dfs-client sync :/ root && test ! -e root/.dfs &&
    dfs-client sync --delete root/ :/ && dfs-client find /.dfs | test_cmp before - && changes_nothing --delete root/ :/
'

test_expect_success 'the clusters stop cleanly' '
    cluster_down home && cluster_down away
'

test_done
