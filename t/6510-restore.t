#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Whoever removed a tree in the wrong window has it back with one line"
. "${srcdir:-.}/t/lib/cluster.sh"

version () { dfs-client stat --json "$1" | perl -ne 'print $1 if /"version": *(\d+)/'; }

test_expect_success 'a tree of a thousand files on three brokers' '
    cluster_up c --brokers 3 --workers 2 --replicas 2 --inline-max 1KiB &&
    random_file large 300000 1 && mkdir tree && cp large tree/ &&
    for i in $(seq 1000); do
        mkdir -p tree/d$((i % 17)) && echo "file $i" >"tree/d$((i % 17))/f $i" || return 1
    done &&
    ln -s d1 tree/link && mkdir tree/empty && dfs-client put -q -r tree /
'

test_expect_success 'rm -r, and it is back, with what it was called' '
    dfs-client rm -r /tree && test_expect_code 3 dfs-client stat /tree &&
    dfs-client ls --deleted / >out && grep " tree/$" out && grep " admin " out &&
    dfs-client history /tree >out && grep "removed; to restore it: dfs-client restore /tree" out &&
    dfs-client restore --dry-run --json /tree >out && grep "\"back\": 1002" out &&
    dfs-client restore /tree >out && grep "to undo this: dfs-client rm -r /tree" out &&
    dfs-client get -q -r /tree back && diff -r tree back
'

test_expect_success 'what was written since goes to the past, and the line that is printed undoes it' '
    then=$(version /tree/large) && then=$(($(version /tree) > then ? $(version /tree) : then)) &&
    echo new >new && dfs-client put -q new /tree/large && dfs-client put -q new /tree/new &&
    dfs-client rm -r /tree/d3 &&
    dfs-client diff $then /tree >out && grep "^changed  /tree/large$" out &&
    grep "^new      /tree/new$" out && grep "^gone     /tree/d3/$" out && test $(wc -l <out) -eq 62 &&
    dfs-client restore --at $then /tree >out && undo=$(sed -n "s/.*to undo this: //p" out) &&
    dfs-client diff $then /tree >same && test ! -s same && dfs-client history /tree/new >past && grep " replaced" past &&
    dfs-client restore /tree/new && dfs-client cat /tree/new >out && test_cmp new out && dfs-client rm /tree/new &&
    rm -rf back && dfs-client get -q -r /tree back && diff -r tree back &&
    eval "$undo" && dfs-client cat /tree/new >out && test_cmp new out &&
    test_expect_code 3 dfs-client stat /tree/d3
'

test_expect_success '--missing brings back what is gone, and touches nothing else' '
    dfs-client restore --missing --at $then /tree && dfs-client cat /tree/large >out && test_cmp new out &&
    dfs-client get -q -r /tree/d3 d3 && diff -r tree/d3 d3 && dfs-client cat /tree/new >out
'

test_expect_success '--missing brings a directory back once, also beside one that is called nearly so' '
    mkdir -p beside/src beside/src.old beside/src-2 &&
    for f in src/a "src/b c" src.old/a src-2/a; do echo "$f" >"beside/$f" || return 1; done &&
    dfs-client put -q -r beside / && dfs-client put -q new /beside/last && at=$(version /beside/last) &&
    dfs-client rm -r /beside/src /beside/src.old /beside/src-2 &&
    dfs-client restore --missing --at $at /beside >out && grep "^restored 4 files" out &&
    dfs-client get -q -r /beside beside.back && rm beside.back/last && diff -r beside beside.back
'

test_expect_success 'the undo command names the cluster of --config' '
    dfs-client restore --config "$DFS_CONFIG" --at $at --to /twin /beside >first &&
    dfs-client restore --config "$DFS_CONFIG" --at $at --to /twin /beside/src >second &&
    (DFS_CONFIG=$PWD/another.cfg && eval "$(sed -n "s/.*to undo this: //p" second first)") &&
    test_expect_code 3 dfs-client stat /twin
'

test_expect_success 'diff tells apart the files that one restore has created' '
    dfs-client restore --at $at --to /twin /beside && restored=$(version /twin/src/a) && dfs-client mv /twin/src/a "/twin/src/b c" &&
    dfs-client diff $restored /twin >out && grep "^changed  /twin/src/b c$" out && dfs-client rm -r /twin
'

test_expect_success 'a dry run counts as the restore does' '
    dfs-client snapshot create counted && dfs-client mv /beside/src/a /beside/renamed && dfs-client put -q -r tree/link /beside &&
    dfs-client restore --dry-run --json --at counted /beside >plan && dfs-client restore --json --at counted /beside >out &&
    for count in back changed gone; do test "$(json $count plan)" = "$(json $count out)" || return 1; done &&
    dfs-client mkdir /newer && test_expect_code 3 dfs-client restore --dry-run --at counted /newer && dfs-client rmdir /newer
'

test_expect_success 'a final slash lets no file replace a directory, and no symlink stand for one' '
    dfs-client rm /beside/last && test_must_fail dfs-client restore --to /beside/src/ /beside/last 2>err && grep "not a directory" err &&
    test_must_fail dfs-client restore --at counted --to /beside/src/ /beside/last && dfs-client stat /beside/src/a &&
    test_must_fail dfs-client restore --at counted /tree/link/ && dfs-client restore --at counted /beside/ && dfs-client stat /beside/last
'

test_expect_success 'diff and --missing name a directory that they may not read, unless it is missing as a whole' '
    dfs-client admin user add --here anna && dfs-client share --write /beside anna && dfs-client share --private /beside/src &&
    dfs-client rm /beside/last /beside/src/a && test_expect_code 5 dfs-client diff --user anna counted /beside >out 2>err &&
    grep "^gone */beside/last" out && test "$(grep -c "/beside/src: omitted" err)" = 1 &&
    test_expect_code 5 dfs-client restore --user anna --missing --at counted /beside && dfs-client stat /beside/last &&
    dfs-client rm -r /beside/src && dfs-client restore --user anna --missing --at counted /beside && dfs-client stat /beside/src/a
'

test_expect_success 'one file, beside what is there' '
    dfs-client restore --at $then --to /old/large /tree/large &&
    dfs-client cat /old/large >out && cmp large out && dfs-client cat /tree/large >out && test_cmp new out
'

test_expect_success 'the root goes back, but for what is as it was, and that is undone by one line, too' '
    dfs-client mkdir /kept && dfs-client put -q new /kept/new && dfs-client put -q new /goes && at=$(version /goes) && kept=$(version /kept/new) &&
    dfs-client rm -r /old && dfs-client rm /goes && dfs-client put -q new /comes && dfs-client mv /tree/new /outside &&
    dfs-client restore --at $at / >out && undo=$(sed -n "s/.*to undo this: //p" out) && dfs-client ls / >out && cat out &&
    grep "old/" out && grep goes out && ! grep comes out && ! grep outside out && dfs-client cat /tree/new >out && test_cmp new out &&
    test "$(version /kept/new)" = "$kept" && eval "$undo" && dfs-client ls / >out && grep comes out && grep outside out && ! grep goes out &&
    dfs-client restore --at $at /
'

test_expect_success 'history tells who did what, also under other names' '
    dfs-client mv /tree/large /moved && dfs-client history /moved >out && cat out &&
    grep "admin .* moved from /tree/large" out && test $(grep -c written out) -ge 2 &&
    test $(grep -c "admin .* restored$" out) -eq 3 &&
    dfs-client history --json /tree/large >out && grep "\"what\": \"moved to\"" out &&
    test_expect_code 3 dfs-client history /never
'

test_expect_success 'diff shows a renamed file with both paths' '
    dfs-client mkdir /renames && dfs-client put -q large /renames/a && at=$(version /renames/a) &&
    dfs-client mv /renames/a /renames/b && dfs-client diff $at /renames >out &&
    test "$(cat out)" = "moved    /renames/a -> /renames/b"
'

test_expect_success 'the leader is killed while trees come back: each is there, whole, once' '
    dfs-client rm -r /tree/d5 && dfs-client restore --at $then --to /whole /tree &&
    for i in 1 2 3; do
        leader=$(who_leads) &&
        { dfs-client restore --at $then --to /again$i /tree >out$i 2>&1 & } && pid=$! &&
        dfs-cluster kill "$PWD/c" $leader KILL && wait $pid &&
        dfs-cluster start "$PWD/c" $leader >/dev/null && rm -rf back &&
        dfs-client get -q -r /again$i back && diff -r tree back || return 1
    done && cluster_down c
'

test_done
