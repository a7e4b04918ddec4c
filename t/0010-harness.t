#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="What tests stand on: a failure holds nobody up, and a skipped case is no failure"
. "${srcdir:-.}/t/lib/cluster.sh"

cat >failing.t <<'EOF'
test_description="fails"
. "$srcdir/t/lib/cluster.sh"
test_expect_success 'leaves a load' '{ tail -f /dev/null & } && echo $! >"$LOAD" && false'
test_done
EOF
has_ended () {
    ! grep -q "^State:.*[RSD] (" "/proc/$1/status"
}
# It would keep the pipe to the driver open.
for shell in sh bash; do
    test_expect_success "what a failed case has left running ends with its test, in $shell" '
        test_expect_code 1 env LOAD="$PWD/load" $shell failing.t >out && grep "^not ok 1" out &&
        wait_until 5 has_ended "$(cat load)"
    '
done

cat >chain.t <<'EOF'
test_description="has a broken chain"
. "$srcdir/t/lib/cluster.sh"
test_expect_success 'discards a check' 'false; true'
test_done
EOF
test_expect_success 'a case with a broken && chain fails its test' '
    test_expect_code 1 env TMPDIR="$PWD" bash chain.t >out 2>&1 && grep "broken &&-chain" out
'

cat >skipping.t <<'EOF'
test_description="skips"
. "$srcdir/t/lib/cluster.sh"
have_OUTER () { test_have_prereq sh,no-such-program; }
have_OWN () { test_have_prereq sh && false; }
for needs in OWN,LONG,OUTER OUTER,OWN sh,OWN,OUTER; do test_expect_success $needs skipped false; done
test_expect_success sh,sed runs true
test_done
EOF
test_expect_success 'a skipped case names only the cause' '
    DFS_LONG= sh skipping.t >out && cat out && grep "^ok 4 - runs" out &&
    test "$(sed -n "s/.*(missing \([^ ]*\) of .*/\1/p" out | xargs)" = "LONG no-such-program OWN"
'

# with_vanishing_file COMMAND…: the first recursive grep also meets a file that no longer exists.
with_vanishing_file () (
    grep () {
        if test "$1" = -rlF && rm first 2>/dev/null; then command grep "$@" vanished; else command grep "$@"; fi
    }
    : >first && "$@" && test ! -e first
)
test_expect_success 'a search gives the right result if a file vanishes, and fails if it cannot search' '
    mkdir tree && echo secret >tree/f && with_vanishing_file files_contain secret tree && with_vanishing_file files_lack other tree &&
    ! with_vanishing_file files_lack secret tree && ! with_vanishing_file files_contain other tree &&
    ! files_lack other mistyped && ! files_lack "" tree
'

test_expect_success 'a case that cmocka skips is ok; one that fails is not, nor is its program' '
    test_expect_code 3 "$srcdir/t/lib/unit" sh -c "echo \"not ok 1 # SKIP one\"; echo not ok 2 - two; exit 3" >out &&
    printf "%s\n" "ok 1 - one # SKIP" "not ok 2 - two" >due && test_cmp due out
'

supervise=$builddir/t/lib/supervise

test_expect_success 'the supervisor passes the exit status on, and kills the daemons that a test leaves' '
    test_expect_code 3 "$supervise" sh -c "setsid tail -f /dev/null & echo \$! >daemon; exit 3" >out &&
    test ! -e "/proc/$(cat daemon)" && grep "^# time: [0-9.]* s elapsed, [0-9.]* s CPU$" out &&
    test_expect_code 2 env DFS_TEST_TIMEOUT=soon "$supervise" true 2>err && grep DFS_TEST_TIMEOUT err
'

test_expect_success 'a program that hangs is ended at the time limit, and its processes are listed' '
    test_expect_code 124 env DFS_TEST_TIMEOUT=1 "$supervise" tail -f /dev/null >out && cat out &&
    grep "^# TIMEOUT: .* 1 s$" out && grep "^# .* tail -f /dev/null" out
'

cat >hanging.t <<'EOF'
test_description="hangs"
. "$srcdir/t/lib/cluster.sh"
test_expect_success 'starts a cluster' 'cluster_up c --workers 1 --replicas 1 && cluster_pid c b1 >"$OUT/broker"'
test_expect_success 'hangs' 'sh -c "echo $$ >\"\$OUT/shell\"; exec tail -f /dev/null" >/dev/null'
test_done
EOF
# The case calls report-hang itself, because a busy machine could reach a short time limit
# before the test hangs. The directory /nonexistent turns the slow stack dumps off.
test_expect_success 'a shell test that hangs prints the case, its trace, the logs and the cluster status' '
    { OUT=$PWD DFS_TEST_TRACES= "$supervise" bash hanging.t >out & supervisor=$!; } && wait_until 30 test -s shell &&
    builddir=/nonexistent "$srcdir/t/lib/report-hang" "$(cat shell)" >processes && ! wait $supervisor && cat out &&
    grep "^not ok 2 - .*time limit" out && grep "^# +.*exec tail" out && grep "^# --- c/logs/b1.log" out &&
    grep "^# cluster c: " out && test ! -e "/proc/$(cat broker)"
'

test_expect_success 'the summary has the ten slowest files, slowest first, and each reason for a skip' '
    for i in $(seq 12); do echo "# time: $i.0 s elapsed, 0.5 s CPU" >t$i.log || return 1; done &&
    printf "%s\n" "ok 1 # skip a (missing LONG of LONG,ROOT)" "ok 2 # skip b (missing STRESS_NG)" >>t1.log &&
    printf "%s\n" "# skipped because io_uring is off" "ok 1 - c # SKIP" "ok 2 # skip d (missing LONG)" >>t2.log &&
    echo "1..0 # SKIP only as root" >>t3.log && "$srcdir/scripts/test-summary" t*.log >out && cat out &&
    test "$(sed -n "s/.* s CPU  //p" out | xargs)" = "t12 t11 t10 t9 t8 t7 t6 t5 t4 t3" &&
    grep -x "  2 skipped: these run only in make check-long" out && grep -x "  1 skipped: io_uring is off" out &&
    grep -x "  1 skipped: the program stress-ng is not installed" out && grep -x "  1 skipped: only as root" out
'

test_expect_success 'the driver prints one line for a file, and its failed cases' '
    drive () { "$srcdir/t/lib/driver" --test-name x --log-file x.log --trs-file x.trs -- "$@" | sed "s/, [0-9]* s)/)/"; } &&
    { drive printf "ok 1\nok 2\nok 3 # SKIP\n1..3\n" && drive printf "ok 1\nnot ok 2 - b\n1..2\n" && drive echo "ok 1"; } >out &&
    printf "%s\n" "PASS: x (2 passed, 1 skipped)" "FAIL: x 2 - b" "FAIL: x (1 passed, 1 failed)" \
        "ERROR: x - missing test plan" "FAIL: x (1 passed, 1 failed)" | test_cmp - out
'

test_expect_success 't/outside refuses a suite that is not built' '
    mkdir -p suite/tests && test_expect_code 2 "$srcdir/t/outside" pjdfstest suite 2>err && grep "build the suite first" err
'

test_done
