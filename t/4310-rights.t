#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Directories are shared, kept private, and explained; content is no way around"
. "${srcdir:-.}/t/lib/cluster.sh"

as () { # USER COMMAND…: that of a machine of the user
    DFS_USER=$1 && shift && { env DFS_USER="$DFS_USER" dfs-client "$@"; code=$?; unset DFS_USER; return $code; }
}

test_expect_success 'a cluster with two colleagues' '
    cluster_up c --workers 2 --replicas 2 && dfs-client admin user add anna --here >out &&
    grep -q "no directory is shared with anna yet" out && dfs-client admin user add ben --here &&
    random_file photo 300000 p && random_file pay 300000 q && echo small >note &&
    dfs-client mkdir -p /home/photos/2024 /home/payroll && dfs-client put photo /home/photos/2024/ &&
    dfs-client put pay note /home/payroll/
'

test_expect_success 'without a right a name is not told from none' '
    test_expect_code 5 as anna stat /home/payroll/pay 2>there && test_expect_code 5 as anna stat /home/payroll/no 2>none &&
    sed s/pay$//\;s,payroll/pay,X, there >a && sed s,payroll/no,X, none >b && test_cmp a b &&
    test_expect_code 5 as anna cat /home/photos/2024/photo && test_expect_code 5 as anna mkdir /mine
'

test_expect_success 'what is shared can be read, and found from the root' '
    dfs-client admin group add family anna && dfs-client share /home/photos family &&
    test "$(dfs-client admin group list)" = "family: anna" &&
    as anna cat /home/photos/2024/photo | cmp - photo && as anna ls / >out && echo home/ >want && test_cmp want out &&
    as anna ls /home >out && echo photos/ >want && test_cmp want out && as anna ls -R / >out && test_must_fail grep pay out &&
    test_expect_code 5 as anna put note /home/photos/ && test_expect_code 5 as ben ls /home/photos &&
    as anna share /home/photos/2024 --why anna >out && cat out && grep -q "family *read */home/photos *admin" out && grep -q "anna has read permission here" out
'

test_expect_success 'more can be given: add, write, manage' '
    dfs-client share /home/photos ben --add && as ben put note /home/photos/ && test_expect_code 5 as ben rm /home/photos/2024/photo &&
    dfs-client share /home/photos ben --write && as ben rm /home/photos/2024/photo && test_expect_code 5 as ben share /home/photos anna &&
    dfs-client share /home/photos ben --manage && as ben share /home/photos anna --write && as anna put photo /home/photos/2024/
'

test_expect_success 'what is private ends what is shared above' '
    dfs-client share /home family && as anna cat /home/payroll/note && dfs-client share /home/payroll --private &&
    test_expect_code 5 as anna cat /home/payroll/note && test_expect_code 5 as anna rm -r /home/payroll &&
    dfs-client unshare /home/payroll --private && as anna cat /home/payroll/note && dfs-client unshare /home family &&
    test_expect_code 5 as anna cat /home/payroll/note
'

# The same bytes are stored once; who sends them has them.
test_expect_success 'content that is there already is taken from who has it' '
    dfs-client mkdir /anna && dfs-client share /anna anna --write && as anna put pay note /anna/ &&
    as anna cat /anna/pay | cmp - pay && as anna cat /anna/note | cmp - note &&
    dfs-client find --owner anna /anna >out && printf "/anna/note\n/anna/pay\n" >want && test_cmp want out && dfs-client verify
'

test_expect_success 'the audit says who did what' '
    dfs-client admin audit --since 1h >out && cat out && grep -q "admin *admin user add anna" out &&
    grep -q "admin *share /home/photos ben --manage" out && grep -q "ben *share /home/photos anna --write" out &&
    test_expect_code 5 as anna admin audit
'

test_expect_success 'it stops cleanly' 'cluster_down c'

test_done
