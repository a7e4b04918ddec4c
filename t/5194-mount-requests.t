#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Common programs need few broker requests for each file on a mount"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/office.sh"
. "$srcdir/t/lib/requests.sh"
fuse_prereq
skip_all_without FUSE
umask 022

# Some kernels request the attributes of a directory again after each unlink or rename in it. The
# variable "again" is 1 for them.
test_expect_success 'an office has a mount' '
    logging_cluster_up --workers 1 --replicas 1 && office_up && office_mount m cache=1h && mkdir -m 777 m/root m/anna &&
    mkdir src && random_file content 400000 1 && split -n 40 content src/ && touch -d 2020-01-01 src/* && tar cf src.tar src &&
    touch m/root/a m/root/b && costs 1 2 4 perl -e "unlink qw(m/root/a m/root/b)" && again=$(sort -u requests | grep -cx stat || :)
'

test_expect_success 'tar and cp need a lookup, a create and a commit' '
    costs 40 2 3 tar xf src.tar -C m/root && costs 40 2 3 as_anna tar xf src.tar -C m/anna &&
    costs 40 2 3 as_anna cp -r src m/anna/copy && diff -r src m/anna/copy
'

test_expect_success setfacl 'an inherited ACL adds no request' '
    mkdir m/acl && setfacl -d -m g:2000:rwx m/acl && costs 40 2 3 cp -r src m/acl
'

test_expect_success rsync 'rsync also sets the time and the mode, and renames' '
    costs 40 5 $((10 + again)) as_anna rsync -a src/ m/anna/synced && diff -r src m/anna/synced
'

test_expect_success 'chown and rm need one change' '
    costs 40 1 1 chown -R 1002 m/root/src && costs 40 1 $((1 + again)) rm -rf m/root/src
'

test_expect_success sqlite3 'a SQLite transaction does not reload its database for each of its locks' '
    sqlite3 m/db "create table t (x)" && costs 20 14 $((19 + again)) sqlite3 m/db "$(seq -f "insert into t values (%g);" 20)"
'

# df_is USER KIB
df_is () {
    test "$("$1" df -k --output=size m | tail -n 1)" -eq "$2"
}
test_expect_success 'df shows the quota of the caller, or for root that of the key' '
    dfs-client quota --owner ben 1MiB && dfs-client quota --owner it 8MiB && dfs-client quota --owner carl 16MiB &&
    wait_until 60 df_is as_ben 1024 && wait_until 60 df_is as_carl 16384 && wait_until 60 df_is env 8192
'

test_expect_success 'the cluster stops cleanly' 'umount m && cluster_down c'

test_done
