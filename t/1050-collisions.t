#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Several sources, and symlinks on either side: nothing is replaced that nobody named"
. "${srcdir:-.}/t/lib/cluster.sh"

test_expect_success 'a cluster, and two trees with the same names in them' '
    cluster_up c --workers 1 --replicas 1 &&
    mkdir -p a/d b/d && echo 1 >a/x && echo 2 >b/x && echo 1 >a/d/f && echo 2 >b/d/f && echo 2 >b/d/g &&
    ln -s from-a a/l && ln -s from-b b/l && echo 1 >one && echo 2 >two && dfs-client put -r a b /
'

# says FILE WORDS…: a remote file holds exactly these.
says () {
    dfs-client cat "$1" >says.out && echo "$2" >says.want && test_cmp says.want says.out
}

test_expect_success 'put: the second source of one name is refused by name' '
    dfs-client mkdir /put && test_expect_code 4 dfs-client put a/x b/x /put 2>err && grep "put: b/x: .*/put/x" err &&
    says /put/x 1 && test_expect_code 4 dfs-client put -r a/x b/../b/x /put 2>err && says /put/x 1
'

test_expect_success 'get, cp and mv do the same' '
    mkdir get && test_expect_code 4 dfs-client get /a/x /b/x get 2>err && grep "get: /b/x: .*get/x" err && cmp one get/x &&
    dfs-client mkdir /cp /mv && test_expect_code 4 dfs-client cp /a/x /b/x /cp 2>err && grep "cp: /b/x: .*/cp/x" err && says /cp/x 1 &&
    test_expect_code 4 dfs-client mv /cp/x /b/x /mv 2>err && grep "mv: /b/x: .*/mv/x" err && says /mv/x 1 && says /b/x 2
'

test_expect_success 'cp and mv do not replace a file by a symlink to it' '
    mkdir -p self/data self/farm && echo 1 >self/data/f && echo 1 >self/data/g && ln -s data/f self/l &&
    ln -s ../data/f self/farm/f && ln -s /nowhere self/farm/g && dfs-client put -r self / &&
    for command in "mv /self/l /self/data/f" "cp -r /self/l /self/data/f" "cp -r /self/farm/. /self/data" \
        "cp -r --at 0s /self/farm/f /self/data" "mv /self/farm/f /self/farm/g /self/data"; do
        test_must_fail dfs-client $command 2>err && grep "symlink cannot replace" err && says /self/data/f 1 || return 1
    done &&
    dfs-client ls -l /self/data | grep "g -> /nowhere" && dfs-client put one /self/other &&
    dfs-client mv /self/l /self/other && dfs-client ls -l /self | grep "other -> data/f"
'

test_expect_success 'the others are done, and a source that failed holds no name' '
    test_expect_code 4 dfs-client put a/x b/x two /put 2>err && says /put/two 2 &&
    test_expect_code 3 dfs-client mv /none/x /mv/x /put 2>err && test "$(wc -l <err)" -eq 1 && says /put/x 1
'

test_expect_success 'trees that meet are put together, file by file' '
    dfs-client mkdir /trees && test_expect_code 4 dfs-client put -r a/d b/d /trees 2>err && grep "b/d/f" err &&
    says /trees/d/f 1 && says /trees/d/g 2 &&
    test_expect_code 3 dfs-client put -r a/. b/. /over 2>err &&
    dfs-client mkdir /over && test_expect_code 4 dfs-client put -r a/. b/. /over 2>err &&
    says /over/x 1 && says /over/d/f 1 && says /over/d/g 2 && dfs-client ls -l /over >out && grep "l -> from-a" out &&
    dfs-client mkdir /copy && test_expect_code 4 dfs-client cp -r /a/. /b/. /copy 2>err &&
    says /copy/x 1 && says /copy/d/f 1 && says /copy/d/g 2 && dfs-client ls -l /copy >out && grep "l -> from-a" out &&
    mkdir trees && test_expect_code 4 dfs-client get -r /a/. /b/. trees 2>err && cmp one trees/x && cmp one trees/d/f &&
    cmp two trees/d/g && test "$(readlink trees/l)" = from-a
'

test_expect_success 'a source that is named twice is no other one' '
    dfs-client put a/x ./a/x /put 2>err && grep "./a/x: .*once" err && dfs-client cp /a/x /a//x /cp 2>err && grep once err &&
    mkdir twice && dfs-client get -r /a /a/ twice 2>err && grep once err && diff -r --no-dereference a twice/a
'

test_expect_success 'two names of one local file are one place' '
    mkdir linked && ln -s x linked/f && test_expect_code 4 dfs-client get /a/x /b/d/f linked 2>err && cmp one linked/x
'

test_expect_success 'links: a release beside the one that is served' '
    mkdir -p tree/now local && echo new >tree/now/index && echo new >tree/top && echo old >old && echo new >new &&
    ln -s /v1 local/now && dfs-client mkdir /v1 && dfs-client put old /v1/index && dfs-client put -r local/. /site 2>err &&
    dfs-client put -r tree /tree
'

test_expect_success 'put -r and cp -r never leave their target through a link' '
    test_expect_code 1 dfs-client put -r tree/. /site 2>err && grep "/site/now: .*symlink" err && test "$(wc -l <err)" -eq 1 &&
    says /v1/index old && says /site/top new &&
    test_expect_code 1 dfs-client put -r tree/now /site 2>err && says /v1/index old &&
    test_expect_code 1 dfs-client cp -r /tree/. /site 2>err && grep "/site/now: .*symlink" err && says /v1/index old &&
    test_expect_code 1 dfs-client cp -r /tree/now /site 2>err && says /v1/index old
'

test_expect_success 'nor does get -r, by a directory or a file' '
    mkdir v1 served && cp old v1/index && cp old v1/top && ln -s ../v1 served/now && ln -s ../v1/top served/top &&
    test_expect_code 1 dfs-client get -r /tree/now served 2>err && grep "served/now: .*symlink" err && cmp old v1/index &&
    test_expect_code 1 dfs-client get -r /tree/. served 2>err && grep "served/top: .*symlink" err && cmp old v1/index && cmp old v1/top
'

test_expect_success 'a link that the user names is followed' '
    dfs-client put -r tree/now/. /site/now && says /v1/index new && dfs-client put old /v1/index &&
    dfs-client cp -r /tree/now/. /site/now && says /v1/index new &&
    dfs-client get -r /tree/now/. served/now && cmp new v1/index
'

test_expect_success 'it stops cleanly' 'cluster_down c'

test_done
