#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="sync gives the results of rsync in both directions, and deletes nothing after an error"
. "${srcdir:-.}/t/lib/cluster.sh"

describe () { # DIR
    (cd "$1" && find . -printf '%y %m %T@ %p %l\n' | sort)
}
same_tree () { # DIR DIR
    describe "$1" >tree.1 && describe "$2" >tree.2 && test_cmp tree.1 tree.2 && diff -r --no-dereference "$1" "$2"
}
sync_counts () { # "COPIED UPDATED DELETED" ARGUMENTS…
    counts=$1 && shift && dfs-client sync --json "$@" >out.json &&
        test "$(json summary.copied out.json) $(json summary.updated out.json) $(json summary.deleted out.json)" = "$counts"
}
round_trip () { # OPTIONS…
    dfs-client sync "$@" src/ :/t && as_mortal dfs-client sync "$@" :/t/ back && same_tree src back &&
        sync_counts "0 0 0" "$@" src/ :/t && sync_counts "0 0 0" "$@" :/t/ back
}
like_rsync () { # SRC OPTIONS…
    from=$1 && shift && rm -rf by-rsync down && dfs-client rm -rf /up && rsync -a "$@" "$from" by-rsync/ &&
        dfs-client sync "$@" "$from" :/up/ && dfs-client sync "$@" ":/$from" down/ && diff -r by-rsync down &&
        rm -r down && dfs-client get -r /up down && diff -r by-rsync down
}
takes_seconds () { # MINIMUM COMMAND…
    minimum=$1 && shift && started=$(date +%s) && "$@" && test $(($(date +%s) - started)) -ge "$minimum"
}

test_expect_success 'a tree with odd names, links and modes arrives in both directions' '
    cluster_up c --workers 2 --replicas 2 --chunk-size 64KiB && mkdir -p src/a/deep src/a-b src/a.b src/empty src/locked &&
    random_file src/a/large 300000 1 && echo one >src/a/deep/small && : >src/a-b/nothing && echo two >src/locked/file &&
    echo x >"src/$(printf "line\nbreak \377")" && echo y >src/-n && ln -s a src/link && ln -s missing src/dangling &&
    touch -d 1960-01-01 src/a-b/nothing && chmod 555 src/locked && chmod 751 src/a/large && round_trip
'

test_expect_success 'a second run makes no new versions' '
    dfs-client ls -lR --json / >before && dfs-client sync src/ :/t >out && grep "^0 files copied (0 B), 8 unchanged$" out &&
    dfs-client ls -lR --json / >after && test_cmp before after
'

test_expect_success 'a dry run lists the changes that the real run makes' '
    echo more >>src/locked/file && chmod 600 src/a/deep/small && ln -sfn a-b src/link && rm src/-n && mkdir src/new &&
    sync_counts "2 1 1" -n --delete src/ :/t && json changes out.json action path bytes >planned &&
    dfs-client ls -lR --json / >after && test_cmp before after &&
    sync_counts "2 1 1" --delete src/ :/t && json changes out.json action path bytes | test_cmp planned - &&
    describe back >before && sync_counts "2 1 1" -n --delete :/t/ back && describe back | test_cmp before - &&
    as_mortal dfs-client sync :/t/ back && test -f back/-n && round_trip --delete
'

test_expect_success '--checksum finds a change that keeps the size and time, and skips a touched file' '
    touch -r src/a/large stamp && printf X | dd of=src/a/large bs=1 seek=299999 conv=notrunc && touch -r stamp src/a/large &&
    sync_counts "0 0 0" src/ :/t && touch src/a/deep/small && sync_counts "1 1 0" -c src/ :/t &&
    sync_counts "1 1 0" -c :/t/ back && same_tree src back
'

test_expect_success '--checksum needs no download, except for a file with other chunk boundaries' '
    random_file huge $((513 * 65536 + 1)) 2 && dfs-client sync huge :/ && dfs-cluster stop c w1 w2 &&
    sync_counts "0 0 0" -c src/ :/t && sync_counts "0 0 0" -c huge :/ && dfs-cluster start c &&
    head -c 70000 src/a/large | dfs-client put - /t/a/large && tail -c +70001 src/a/large | dfs-client append - /t/a/large &&
    sync_counts "0 1 0" -c src/a/large :/t/a/large
'

test_expect_success '--modify-window tolerates coarse times' '
    touch -d "2020-01-01 00:00:01.5" stamp && dfs-client sync stamp :/stamp && touch -d "2020-01-01 00:00:00" stamp &&
    sync_counts "0 0 0" --modify-window 2 :/stamp stamp && sync_counts "1 0 0" --modify-window 1 :/stamp stamp
'

test_expect_success 'entries change their type, and nothing is written through a symlink' '
    mkdir outside && echo keep >outside/file && ln -s "$PWD/outside" src/dir-link && ln -s "$PWD/outside/file" src/file-link &&
    round_trip && rm src/dir-link src/file-link && mkdir src/dir-link && echo new | tee src/dir-link/file src/file-link &&
    rmdir src/empty && echo file >src/empty && round_trip && grep keep outside/file &&
    rm -r src/a-b && echo file >src/a-b && test_expect_code 1 dfs-client sync src/ :/t 2>err && grep "not empty" err &&
    dfs-client stat /t/a-b/nothing && round_trip --delete
'

test_expect_success rsync 'operands and patterns select the files that rsync selects' '
    mkdir -p p/foo/bar/baz p/x/foo p/y && for f in a.o b.c "c[1]" foo/a.o foo/bar/b.c foo/bar/baz/c x/foo/bar y/foo y/B7; do
        echo "$f" >"p/$f" || return 1
    done && dfs-client sync p :/ && like_rsync p && like_rsync p/. && like_rsync p/b.c &&
    for pattern in "*.o" /a.o foo foo/ /foo foo/bar "foo/*" "/foo/**/c" "**/a.o" "f**c" "foo/***" "?.c" "[!a].?" \
        "[[:upper:]][0-9]" "c\[1]" "*/*/b*" /p/y oo/bar; do
        like_rsync p/ --exclude "$pattern" || return 1
    done && like_rsync p --exclude /p/y --exclude /foo && like_rsync p/ --include "*/" --include "*.c" --exclude "*"
'

test_expect_success rsync 'exclude files work with a BOM, CRLF or UTF-16, and from a pipe' '
    printf "*.o\n# b.c\n\n+ /foo/\n- foo" >rules && like_rsync p/ --exclude-from rules &&
    { printf "\357\273\277" && sed "s/\$/\r/" rules; } >rules.dos && iconv -t UTF-16 rules >rules.wide &&
    for file in rules.dos rules.wide - /dev/stdin; do
        rm -r down && cat rules | dfs-client sync --exclude-from $file :/p/ down && diff -r by-rsync down || return 1
    done && test_expect_code 2 dfs-client sync --exclude-from missing p/ :/up
'

test_expect_success rsync 'the options that select files change the same files as those of rsync' '
    mkdir -p o/from/new o/to/gone && echo from | tee o/from/older o/from/newer o/from/same o/from/new/f o/from/x.tmp &&
    echo dest | tee o/to/older o/to/newer o/to/same o/to/gone/f o/to/x.tmp && touch -d 2020-01-01 o/from/* o/to/same &&
    touch -d 2019-01-01 o/to/older && echo older >wanted && dfs-client sync o :/ &&
    for options in -u -I --size-only --existing --ignore-existing "--delete-excluded --exclude=x.tmp" \
        "--include-from=wanted --exclude=*er" "-vzhPiW --partial --stats --numeric-ids --info=progress2 --delete-after --max-delete=9"; do
        rm -rf by-rsync down && cp -a o/to by-rsync && cp -a o/to down && dfs-client sync -I --delete o/to/ :/up &&
        rsync -rlpt $options o/from/ by-rsync && dfs-client sync -rlpt $options :/o/from/ down && diff -r by-rsync down &&
        dfs-client sync -rlpt $options o/from/ :/up && rm -r down && dfs-client get -r /up down && diff -r by-rsync down || return 1
    done
'

test_expect_success rsync 'several sources are copied into one directory, whose other entries stay' '
    rm -r by-rsync down && rsync -a p/y o/from p/b.c by-rsync && dfs-client sync p/y o/from p/b.c :/many &&
    dfs-client sync :/many/y :/o/from :/many/b.c down && diff -r by-rsync down && echo x | tee down/other down/y/extra &&
    dfs-client sync down/ :/many && sync_counts "0 0 1" --delete p/y o/from p/b.c :/many && dfs-client stat /many/other &&
    sync_counts "0 0 1" --delete :/many/y :/many/from down && test -f down/other &&
    test_expect_code 2 dfs-client sync p/foo p/x/foo :/many && test_expect_code 2 dfs-client sync --delete p/y/ p/x/ :/many &&
    test_expect_code 2 dfs-client sync :/p p/x :/many && test_expect_code 3 dfs-client sync p/x p/typo :/many &&
    test_expect_code 3 dfs-client stat /many/x
'

test_expect_success rsync '--delete keeps excluded files and their directories' '
    mkdir nothing && dfs-client sync :/p/ kept && dfs-client sync nothing :/ &&
    dfs-client sync --delete --exclude "*.c" :/nothing/ kept && dfs-client sync --delete --exclude "*.c" nothing/ :/p &&
    rsync -a --delete --exclude "*.c" nothing/ p && diff -r p kept && dfs-client get -r /p left && diff -r p left
'

test_expect_success 'a missing or unreadable source deletes nothing' '
    echo extra | dfs-client put - /t/extra && dfs-client find /t >before &&
    test_expect_code 3 dfs-client sync --delete scr/ :/t && test_expect_code 3 dfs-client sync --delete :/typo/ back &&
    for dir in src src/a; do
        for mode in 000 444 111; do
            chmod $mode $dir && test_expect_code 1 as_mortal dfs-client sync --delete src/ :/t 2>err &&
            chmod 755 $dir && grep "skipping the deletions" err && dfs-client find /t | test_cmp before - || return 1
        done
    done && same_tree src back
'

test_expect_success 'a renamed file is not deleted if its copy fails' '
    dfs-client quota /t 400KiB && mv src/a/large src/a/renamed &&
    test_expect_code 5 dfs-client sync --delete src/ :/t >out && grep incomplete out && dfs-client stat /t/a/large &&
    dfs-client quota /t none && test_expect_code 4 dfs-client sync --delete --delete-max 1 src/ :/t &&
    dfs-client find /t | test_cmp before - && round_trip --delete
'

test_expect_success 'a special file is skipped with a warning' '
    mkfifo src/fifo && dfs-client sync src/ :/t >out 2>err && grep "1 skipped" out && grep "src/fifo: warning" err && rm src/fifo
'

test_expect_success 'mistakes in the command change nothing' '
    test_expect_code 2 dfs-client sync src/ /t 2>err && grep "sync src/ :/t" err &&
    test_expect_code 2 dfs-client sync :/t :/u && test_expect_code 2 dfs-client sync --delete "" :/t &&
    test_expect_code 2 dfs-client sync --delete src/ : && test_expect_code 2 dfs-client sync --at 1h src :/t &&
    test_expect_code 3 dfs-client sync src/ :/no/parent && test_expect_code 3 dfs-client sync src/ typo:/t &&
    test_expect_code 1 dfs-client sync --delete :/t/ stamp && test -f stamp &&
    test_expect_code 1 env TMPDIR=/nonexistent dfs-client sync --delete nothing/ :/t 2>err && grep TMPDIR err &&
    dfs-client stat /t/a/renamed
'

test_expect_success '--bwlimit slows down uploads and downloads' '
    mkdir slow && random_file slow/file $((1024 * 1024)) 3 && takes_seconds 3 dfs-client sync --bwlimit 256 slow/ :/slow &&
    takes_seconds 3 dfs-client sync --bwlimit 0.25M :/slow/ slow.back && same_tree slow slow.back
'

test_expect_success 'a killed run has deleted nothing, and the next run completes it' '
    rm slow/file && echo first >slow/a && random_file slow/b 20000000 4 &&
    { dfs-client sync --delete --bwlimit 64 slow/ :/slow & } && pid=$! && wait_until 60 dfs-client stat /slow/a &&
    kill -9 $pid && ! wait $pid && dfs-client stat /slow/file && sync_counts "1 0 1" --delete slow/ :/slow &&
    { dfs-client sync --delete --bwlimit 64 :/slow/ slow.back & } && pid=$! && wait_until 60 test -f slow.back/a &&
    kill -9 $pid && ! wait $pid && test -f slow.back/file && test ! -e slow.back/b &&
    dfs-client sync --delete :/slow/ slow.back && same_tree slow slow.back
'

test_expect_success 'the cluster stops cleanly' '
    chmod -R u+w src back && cluster_down c
'

test_done
