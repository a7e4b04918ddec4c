#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-cluster shutdown flushes the mounts"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
fuse_prereq

# hold FILE: writes 300,000 bytes, and keeps the file open.
hold () {
    rm -f held
    perl -e 'open F, ">", $ARGV[0] or die; syswrite F, "x" x 300000; open G, ">held"; sleep' "$1" &
    holders="$holders $!"
    wait_until 60 test -e held
}

test_expect_success FUSE 'open files are committed, and the command can be repeated' '
    cluster_up c && mount_key && mkdir a b && mount_at a && mount_at b && hold a/new &&
    dfs-cluster shutdown --dry-run c >out && grep "/a: would commit" out &&
    dfs-cluster shutdown c >out && grep "/b: committed" out && test ! -e c/run/b1.ready && dfs-cluster shutdown c &&
    dfs-cluster start c && test $(dfs-client cat /new | wc -c) = 300000
'

test_expect_success FUSE 'a half-rewritten file and a frozen mount are reported' '
    echo old >b/old && hold a/old && kill -STOP $(mount_pid b) &&
    test_when_finished "kill -CONT $(mount_pid b); kill $holders" &&
    test_expect_code 1 dfs-cluster shutdown c 2>err && test ! -e c/run/b1.ready &&
    grep "/a may still hold writes.*rewriting" err && grep "/b may still hold writes.*does not respond" err &&
    dfs-cluster start c && test "$(dfs-client cat /old)" = old
'

test_done
