# SPDX-License-Identifier: MPL-2.0
# Starts a cluster and a mock source for the tests of dfs-client import. Source this file after cluster.sh.
. "$srcdir/t/lib/gateway.sh"

old=http://127.0.0.1:9

steps () {
    "$srcdir/build-tools/python/bin/python" -B "$srcdir/t/s3/import_cases.py" "$old" "$s3" "$@"
}
# start_source NAME [ARGUMENT…]: sets $url and $pid.
start_source () {
    python3 -B "$srcdir/t/s3/import_source.py" "$@" >"$1.out" 2>"$1.log" &
    pid=$! && wait_until 60 grep -q http "$1.out" && url=$(head -n 1 "$1.out")
}
# imports STATUS ARGUMENT…: runs the import as an ordinary user, and keeps its output.
imports () {
    imports_status=$1 && shift &&
        { dfs-client --user s3-user import --json "$@" >out 2>err; imports_actual=$?; } &&
        cat err && test "$imports_actual" = "$imports_status"
}
# counts NAME=VALUE…: checks the summary of the last import.
counts () {
    for pair; do
        test "$(json "summary.${pair%=*}" out)" = "${pair#*=}" || { json summary out; return 1; }
    done
}

test_expect_success 'an ordinary user manages the root of a new cluster' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 --master-key && s3_key first &&
    dfs-client share / s3-user --manage && s3_key manager --manage && start_source mock && mock=$url mock_pid=$pid
'
