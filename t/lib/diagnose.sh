# SPDX-License-Identifier: MPL-2.0
# What a failed case leaves in the test's output, so that it need not happen twice: what it
# printed and ran (a trace, under bash), what the cluster says of itself, the last lines of
# each node's log. Sourced by cluster.sh, after sharness.

diagnose_reports='Sanitizer|runtime error:|Assertion| crashed .*signal=SIG(SEGV|ABRT)'
# DFS_TEST_TRACES names a directory that keeps the traces, for profiling.
diagnose_cases=${DFS_TEST_TRACES:-$SHARNESS_TEST_DIRECTORY}/${0##*/}.trace

# Without -v sharness throws away what cases print; it is kept until the case has passed.
if test -z "$verbose"; then
    exec 3>>"$diagnose_cases" 4>&3
    if test -n "$BASH_VERSION"; then
        diagnose_trace=t
        BASH_XTRACEFD=4
        PS4='+ \t.${EPOCHREALTIME: -6:3} '
    fi
fi

test_eval_ () {
    diagnose_eval "$@" </dev/null >&3 2>&4
    {
        diagnose_code=$?
        set +x
    } 4>/dev/null
    return $diagnose_code
}
# The log shows the duration of each case.
test_ok_ () {
    refusals_none_left </dev/null || {
        # The case itself has succeeded, so the later ones keep their time to wait.
        diagnose_patience=${wait_no_more-}
        test_failure_ "$*" "this case has left a condition that t/health/provoked does not list"
        wait_no_more=$diagnose_patience
        return
    }
    test_success=$((test_success + 1))
    say_color "" "ok $test_count - $*"
    diagnose_duration
}
diagnose_duration () {
    wait_clock
    say_color "" "# $(((wait_now - diagnose_since) / 100)).$(((wait_now - diagnose_since) / 10 % 10)) s"
    diagnose_since=$wait_now
}
wait_clock
diagnose_since=$wait_now

# t/lib/report-hang sends SIGALRM at the time limit. The shell may be inside a redirection then.
diagnose_timeout () {
    set +x
    exec >&5
    test_failure_ "this case was still running at the time limit"
    EXIT_OK=t
    exit 1
}
trap diagnose_timeout ALRM

# A function of its own: a case may return.
diagnose_eval () {
    if test -n "$diagnose_trace" && test "$*" != :; then
        eval "set -x; $*"
    else
        eval "$*"
    fi
}

# What sharness does, with all this before it. A test that defines case_failed ends there
# what its case began and would have ended: its load, above all.
test_failure_ () {
    diagnose "$1"
    wait_no_more=t
    if command -v case_failed >/dev/null; then
        case_failed >/dev/null 2>&1
    fi
    test_failure=$(($test_failure + 1))
    say_color error "not ok $test_count - $1"
    shift
    echo "$@" | sed -e 's/^/#	/'
    diagnose_duration
    test -z "$immediate" || {
        EXIT_OK=t
        exit 1
    }
}

diagnose () {
    {
        echo "FAILED at $(date +%T), load $(cut -d ' ' -f 1-3 /proc/loadavg): $1"
        for diagnose_log in "$SHARNESS_TRASH_DIRECTORY"/*/logs/*.log; do
            test -f "$diagnose_log" || continue
            echo "--- ${diagnose_log#"$SHARNESS_TRASH_DIRECTORY/"}"
            tail -n 5 "$diagnose_log"
        done
        ! command -v diagnose_more >/dev/null || diagnose_more
        # A test on hosts names its own client.
        echo "--- status" && ${verifier:-timeout 20 dfs-client} status --timeout 5 2>&1 | head -n 20
        for diagnose_log in "$SHARNESS_TRASH_DIRECTORY"/*/logs/*.log "$SHARNESS_TEST_DIRECTORY"/sanitizer.*; do
            test -f "$diagnose_log" && grep -qE "$diagnose_reports" "$diagnose_log" || continue
            echo "--- ${diagnose_log#"$SHARNESS_TRASH_DIRECTORY/"}"
            grep -E -A 40 "$diagnose_reports" "$diagnose_log" | head -n 40
        done
        if test -z "$verbose"; then
            echo "--- the case"
            tac "$diagnose_cases" | sed '/^expecting success: /q' | tac | tail -n 35
        fi
    } </dev/null 2>&1 | cut -c 1-250 | sed 's/^/# /'
}
