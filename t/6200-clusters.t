#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Trees of another cluster come here, and only what is missing crosses the line"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

# What is inline at "away" is with workers at "home".
test_expect_success 'two clusters' '
    cluster_up away --workers 2 --replicas 2 && dfs-cluster init "$PWD/home" --base-port 0 --workers 1 --replicas 1 &&
    sed -i "s/inline-max = .*/inline-max = 0/" home/cluster.cfg && grep -q "inline-max = 0" home/cluster.cfg && patient home/cluster.cfg &&
    dfs-cluster start "$PWD/home" && DFS_CONFIG=$PWD/home/cluster.cfg &&
    mkdir -p docs/empty docs/a/b && random_file docs/a/big 9000000 1 && random_file docs/a/b/small 3000 2 && : >docs/none &&
    ln -s a/big docs/link && chmod 640 docs/a/big && chmod 750 docs/a && touch -d "2020-02-02 02:02:02.5" docs/a/big docs/a &&
    printf x >"docs/ä b" && random_file docs/two 5000000 3 && away dfs-client put -r docs /
'

test_expect_success 'a name that nobody knows is told with those that are known' '
    test_expect_code 3 dfs-client cp -r awya:/docs /docs 2>err && cat err && grep -q "unknown cluster .awya.; no remote clusters are configured" err
'

test_expect_success 'a card makes the other cluster known, under its name' '
    away dfs-client admin cluster card >card 2>said && test $(wc -l <card) = 1 && grep -q "once" said &&
    dfs-client admin cluster add card >out && cat out && dfs-client admin cluster list >out && test "$(cat out)" = away &&
    test_expect_code 3 dfs-client cp -r awya:/docs /docs 2>err && cat err && grep -q "the known clusters are: away" err
'

test_expect_success 'a card that was used, is torn, or is of this very cluster says so' '
    test_expect_code 4 dfs-client admin cluster add card other 2>err && cat err && grep -q "used on" err &&
    test "$(dfs-client admin cluster list)" = away && cut -c 1-50 card >torn &&
    test_expect_code 2 dfs-client admin cluster add torn 2>err && cat err && grep -q "torn: the invitation is incomplete" err &&
    dfs-client admin cluster card >own && test_expect_code 2 dfs-client admin cluster add own 2>err && cat err && grep -q "this cluster issued the invitation" err
'

test_expect_success 'no card makes an administrator of who was let in as another user' '
    test_expect_code 4 away dfs-client admin cluster card --admin 2>err && cat err && grep -q "not an administrator" err && away dfs-client admin cluster card --admin boss >boss && test -s boss
'

test_expect_success 'a card for another user names the user that the cluster keeps' '
    away dfs-client remote invite --admin chief | dfs-client remote add - >out 2>err && ! grep added out &&
    grep "still act there as clusters.* to chief" err &&
    away dfs-client remote invite | dfs-client remote add - 2>err && test_must_be_empty err && away dfs-client admin user remove chief
'

test_expect_success 'a tree comes with names, modes and times' '
    dfs-client cp -r away:/docs /docs >out && cat out && grep -q "^5 files copied" out &&
    same_names /docs && test $(wc -l <here) -gt 8 && dfs-client get -r /docs got && diff -r docs got
'

test_expect_success 'the same command again finds nothing to do' '
    dfs-client cp -r away:/docs /docs >out && cat out && grep -q "^0 files copied (0 B" out
'

test_expect_success 'what was moved or copied there costs no bytes here; what is gone goes with --delete' '
    away dfs-client mv /docs/a/big /docs/moved && away dfs-client cp /docs/two /docs/copied &&
    away dfs-client rm -r /docs/a/b && dfs-client cp -r --delete away:/docs /docs >out && cat out &&
    grep -q "^2 files copied (.* of which 0 B was transferred), 3 paths deleted" out && same_names /docs
'

test_expect_success 'files and directories that changed places do so here' '
    away dfs-client mv /docs/two /docs/t && away dfs-client mv /docs/a /docs/two && away dfs-client mv /docs/t /docs/a &&
    test_must_fail dfs-client cp -r away:/docs /docs 2>err && cat err && dfs-client cp -r --delete away:/docs /docs >out && cat out && same_names /docs
'

test_expect_success 'holes, appended files and those that were written in places are found the same' '
    mkdir odd && truncate -s 30000000 odd/hole && echo end >>odd/hole && random_file odd/log 5000 5 && away dfs-client put -r odd / &&
    away dfs-client append docs/two /odd/log && away dfs-client append odd/log /odd/log && random_file part 9000000 6 &&
    away dfs-client put part /odd/part && DFS_CONFIG=$PWD/away/cluster.cfg "$builddir/doc/examples/patch" /odd/part 4000000 patched &&
    dfs-client cp -r away:/odd /odd >out && cat out && same_names /odd && dfs-client get -r /odd one && away dfs-client get -r /odd other && diff -r one other &&
    dfs-client cp -r away:/odd /odd >out && cat out && grep -q "^0 files copied (.* of which 0 B" out
'

test_expect_success 'no source replaces or deletes the files of another source' '
    mkdir -p x/d y/d z/d && echo x >x/d/same && echo y >y/d/same && echo z >z/d/own && away dfs-client put -r x y z / &&
    dfs-client mkdir /merged && dfs-client cp -r away:/x/d away:/z/d away:/x/d /merged && dfs-client get -r /merged before &&
    test_expect_code 4 dfs-client cp away:/x/d/same away:/y/d/same /merged/d &&
    test_expect_code 4 dfs-client cp -r away:/x/d away:/y/d /merged 2>err && grep "/y/d/same: .*another source" err &&
    test_expect_code 2 dfs-client cp -r --delete away:/z/d away:/x/d /merged &&
    test_expect_code 2 dfs-client cp -r --delete away:/x/d away:/y/. /merged &&
    dfs-client get -r /merged after && diff -r before after && test_cmp x/d/same after/d/same && test_cmp z/d/own after/d/own &&
    dfs-client cp -r --delete away:/x away:/y /merged
'

test_expect_success 'a path that begins with another cluster creates nothing in this one' '
    test_expect_code 2 dfs-client put -r x away:/x 2>err && grep "names another cluster" err &&
    test_expect_code 2 dfs-client cp -r /merged away:merged && test_expect_code 2 dfs-client mv /merged away: &&
    dfs-client ls / >out && ! grep away out &&
    dfs-client put x/d/same /away:file && dfs-client cat away:file >out && test_cmp x/d/same out && dfs-client rm away:file
'

test_expect_success 'an empty source does not empty the copy' '
    away dfs-client mkdir /nothing && mkdir many && (cd many && seq 1200 | xargs touch) && dfs-client put -r many / &&
    test_expect_code 4 dfs-client cp -r --delete away:/nothing /many 2>err && cat err && grep -q "delete-max 1200" err &&
    test $(dfs-client ls /many | wc -l) = 1200 && dfs-client cp -r --delete --delete-max 1200 away:/nothing /many &&
    test -z "$(dfs-client ls /many)"
'

# files_copied FILE: prints the number of files in the summary of "cp", which may be singular.
files_copied () {
    sed -nE 's/^([0-9]+) files? copied.*/\1/p' "$1"
}

# A file that was under way may come when those that are there were counted.
test_expect_success 'a copy that was killed goes on where it was' '
    mkdir parts && i=10 && while test $i -lt 50; do random_file parts/$i 3000000 p$i && i=$((i + 1)); done &&
    away dfs-client put -r parts / && { dfs-client cp -r away:/parts /parts & copier=$!; } &&
    wait_until 30 dfs-client stat /parts/10 && end_job $copier KILL && had=$(dfs-client ls /parts | wc -l) && echo "$had files were there" &&
    dfs-client cp -r away:/parts /parts >out && cat out && test "$(files_copied out)" -le $((40 - had)) && same_names /parts &&
    dfs-client get -r /parts back && diff -r parts back
'

test_expect_success 'a file as well, and to the other cluster where that is allowed' '
    dfs-client cp away:/docs/a /single >out && test "$(files_copied out)" = 1 &&
    dfs-client cat /single | cmp - docs/two && test_expect_code 5 dfs-client cp /single away:/docs 2>err &&
    cat err && away dfs-client mkdir /in && away dfs-client share /in clusters --write && dfs-client cp /single away:/in/ && away dfs-client cat /in/single | cmp - docs/two
'

test_expect_success 'who made the card can shut the other cluster out' '
    away dfs-client admin user disable clusters && test_must_fail dfs-client --timeout 15 cp away:/docs/a /shut 2>err && cat err && test_expect_code 3 dfs-client stat /shut &&
    away dfs-client admin user enable clusters && dfs-client cp away:/docs/a /shut
'

test_expect_success 'when the other cluster is away, that is said' '
    cluster_down away && test_expect_code 6 dfs-client --timeout 15 cp -r away:/docs /docs 2>err && cat err && grep -q "cp: away: " err
'

test_expect_success 'a cluster is forgotten with its keys' '
    dfs-client admin cluster remove away && test -z "$(dfs-client admin cluster list)" && test -z "$(ls home/clusters)" &&
    cluster_down home
'

test_done
