# SPDX-License-Identifier: MPL-2.0
# Checks that a refused command leaves a healthy cluster healthy. Sourced by cluster.sh.
# shellcheck shell=sh

# check_refusals: from now on, test_must_fail and test_expect_code make that check.
check_refusals () {
    refusals_checked=t
}

# The administrator asks, because the test may act as another user.
refusal_healthy () (
    { set +x; } 4>/dev/null
    refusal_status=$(dfs-client status --user admin --timeout 5 2>&1 </dev/null)
    printf '%s\n' "$refusal_status"
    printf '%s\n' "$refusal_status" | grep -q "^cluster .*: ok"
)

# stays_healthy COMMAND…: returns the exit status of the command, or 127 if the cluster was healthy only before it.
stays_healthy () {
    if test -z "${refusals_checked-}" || test ! -d "${DFS_CONFIG:+${DFS_CONFIG%/*}/run}" || ! refusal_healthy >/dev/null; then
        "$@"
        return
    fi
    "$@"
    set -- $? "$*"
    test "$1" -eq 0 || wait_until 5 refusal_healthy 2>&4 || {
        echo "the cluster is no longer healthy after: $2" >&4
        return 127
    }
    return "$1"
}

# These replace the functions of sharness, and accept the same exit statuses.
test_must_fail () {
    stays_healthy "$@"
    exit_code=$?
    test $exit_code -ne 0 && test $exit_code -ne 127 && { test $exit_code -le 129 || test $exit_code -gt 192; } && return
    echo "test_must_fail: the exit status is $exit_code: $*" >&2
    return 1
}
test_expect_code () {
    want_code=$1
    shift
    stays_healthy "$@"
    exit_code=$?
    test $exit_code = "$want_code" && return
    echo "test_expect_code: command exited with $exit_code, we wanted $want_code $*" >&2
    return 1
}

test -z "${DFS_TEST_REFUSALS-}" || check_refusals
