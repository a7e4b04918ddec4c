#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A refused write leaves a healthy cluster healthy"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
check_refusals

shows () { dfs-client status >status; grep "$1" status; }
healthy () { shows "^cluster .*: ok"; }

test_expect_success 'more replicas than workers are refused, and create no policy' '
    cluster_up c --workers 3 && wait_until 30 healthy && random_file f 1000000 1 &&
    test_expect_code 6 dfs-client put --replicas 4 f /f 2>err && grep "not enough workers for --replicas 4: the cluster has 3" err &&
    dfs-client admin policy list >out && ! grep copies-4 out && wait_until 30 healthy
'

test_expect_success 'a policy that exceeds the cluster is a warning, but only while it is in use' '
    dfs-client admin policy create wide --replicas 4 && healthy && dfs-client mkdir /wide && dfs-client admin policy assign wide /wide &&
    wait_until 60 shows "^warning POLICY_EXCEEDS_WORKERS.*policy wide" &&
    test_expect_code 6 dfs-client put f /wide && dfs-client put f /f && shows "^cluster c: degraded" &&
    dfs-client rmdir /wide && wait_until 60 healthy
'

test_expect_success 'a moved file gets the history lock of its directory only with --inherit-policy' '
    dfs-client admin policy create locked --replicas 2 --history 1d --lock 1d && dfs-client mkdir /safe &&
    dfs-client admin policy assign locked /safe && dfs-client put f /g && dfs-client mv --inherit-policy /g /safe &&
    test_expect_code 5 dfs-client rm --purge /safe/g && dfs-client mv /f /safe 2>err && grep "history lock may not apply" err &&
    dfs-client stat /safe/f | grep "policy *default" &&
    test_expect_code 5 dfs-client rm --purge /safe/f 2>err && grep "moved here keep their own policy" err
'

# The policies are checked in the order of their IDs, so the unused one comes first.
test_expect_success 'only the policies in use count during a fault' '
    for name in unused used; do dfs-client admin policy create $name --replicas 3 --min-replicas 3 || return 1; done &&
    dfs-client mkdir /used && dfs-client admin policy assign used /used && dfs-cluster kill c w1 &&
    wait_until 60 shows "^critical WRITES_REFUSED.*policy used" && ! grep "policy unused" status &&
    dfs-client rmdir /used && wait_until 60 eval "shows WORKER_DEAD && ! grep WRITES_REFUSED status" && cluster_down c
'

# The inner file has the name of no test, so it may leave no condition.
test_expect_success OLD 'the check finds that release 5 stays critical, after a case and in cluster_down' '
    cat >inner.t <<-\EOF &&
	test_description=inner
	. "$srcdir/t/lib/cluster.sh"
	refuse () {
	    cluster_up "$1" --workers 3 && wait_until 30 status_says "^cluster .*: ok" && random_file f 1000000 1 &&
	        ! dfs-client put --replicas 4 f /f && wait_until 30 status_says WRITES_REFUSED && wait_no_more=t
	}
	test_expect_success "running" "refuse a"
	rm "$refusals_left.earlier" && dfs-cluster kill a b1 && wait_no_more=
	test_expect_success "stopped" "refuse b && cluster_down b"
	test_done
	EOF
    test_must_fail env srcdir="$srcdir" builddir="$builddir" DFS_TEST_REFUSALS=1 DFS_TEST_PROGRAMS="$(release_prefix 5)" bash inner.t >out &&
    cat out && test "$(grep -c "^# left behind: critical WRITES_REFUSED" out)" = 2 && test "$(grep -c "^not ok" out)" = 2
'

test_done
