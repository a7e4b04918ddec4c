#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A file server that is down raises an alarm, and other mounts raise none"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
skip_all_without FUSE
fuse_prereq

dir=$(printf 'B\303\274ro \377')
here=$(uname -n):$(pwd -P)
servers () { dfs-client admin file-server "$@"; }
state_is () { servers list --json >list.json && test "$(json 0.state list.json)" = "$1"; }
alarm_says_down () { grep "file server .*/Büro %xff does not report.*FILE_SERVER_DOWN" c/alarms; }

test_expect_success 'only an administrator declares a server, whose mount must run with a mount key' '
    cluster_make c --brokers 3 --workers 1 --replicas 1 && patient &&
    printf "alarm\n    command = \"printenv DFS_ALARM_BODY >>alarms\"\n    delay = 1s\n" >>c/cluster.cfg &&
    dfs-cluster start c && mount_key && mkdir "$dir" laptop own saved && cp c/keys/user-machine* saved &&
    mount_at own user=mounter && mount_at laptop && mount_at "$dir" &&
    wait_until 60 servers add "$here/$dir/" && wait_until 60 state_is up &&
    test_expect_code 3 servers add "$here/typo" && test_expect_code 3 servers add "$here/own" &&
    for user in mounter machine; do
        test_expect_code 5 servers add --user $user "$here/laptop" &&
        test_expect_code 5 servers add --user $user "$here/typo" &&
        test_expect_code 5 servers remove --user $user "$here/$dir" || return 1
    done
'

test_expect_success 'the audit log and an export name it, and an ordinary user sees no path' '
    dfs-client admin audit >out && grep "file-server add .*Büro" out &&
    dfs-client admin settings export plain.json && test "$(json file_servers.0.key plain.json)" = mounter/machine &&
    dfs-client admin settings export --secrets settings.json &&
    dfs-client admin user add anna --here && servers list --user anna >out && grep hidden out && files_lack Büro out
'

test_expect_success 'a restarted mount counts again, and a laptop may disappear' '
    umount laptop own "$dir" && mount_at "$dir" && wait_until 60 state_is up && wait_until 60 dfs-client status --check
'

test_expect_success 'the mount of a user at the same place does not hide that the server is down' '
    umount "$dir" && mount_at "$dir" user=mounter && wait_until 60 alarm_says_down && state_is down &&
    umount "$dir" && files_lack laptop c/alarms
'

test_expect_success 'a new leader reports it too' '
    leader=$(who_leads) && dfs-cluster kill c $leader && wait_until 60 state_is down &&
    : >c/alarms && dfs-cluster start c && wait_until 60 alarm_says_down
'

test_expect_success 'neither the removal of its key nor a restart of all brokers announces a recovery' '
    dfs-client key remove machine && dfs-cluster stop c && : >c/alarms && dfs-cluster start c &&
    wait_until 60 alarm_says_down && grep "key is no longer valid" c/alarms && files_lack "is OK" c/alarms
'

test_expect_success 'retiring the server by its listed name ends the alarm' '
    servers remove "$(json 0.name list.json)" && wait_until 60 grep "is OK" c/alarms &&
    test_expect_code 3 servers remove "$here/$dir" && cluster_down c
'

test_expect_success 'a new cluster watches the server after an import that has its key' '
    cluster_make new --workers 1 --replicas 1 && patient && dfs-cluster start new &&
    dfs-client admin settings import plain.json 2>err && grep "Büro.*its key is missing" err &&
    dfs-client admin settings import settings.json && state_is down &&
    dfs-client admin settings import settings.json >out && grep "changed 0 settings" out &&
    cp saved/* new/keys && mount_at "$dir" && wait_until 60 state_is up && umount "$dir" && cluster_down new
'

test_done
