# SPDX-License-Identifier: MPL-2.0
# Starts a cluster and a mock source for the tests of dfs-client import. Source this file after cluster.sh.
. "$srcdir/t/lib/gateway.sh"

PATH=$PATH:$srcdir/build-tools/minio/bin
old=http://127.0.0.1:9

steps () {
    "$srcdir/build-tools/python/bin/python" -B "$srcdir/t/s3/import_cases.py" "$old" "$s3" "$@"
}
# start_source NAME [ARGUMENT…]: sets $url and $pid.
start_source () {
    python3 -B "$srcdir/t/s3/import_source.py" "$@" >"$1.out" 2>"$1.log" &
    pid=$! && wait_until 60 grep -q http "$1.out" && url=$(head -n 1 "$1.out")
}
minio_is_ready () {
    old=$(sed -n "s|^.*API: *\(http://127.0.0.1:[1-9][0-9]*\).*|\1|p" minio.log) && test -n "$old" &&
        curl -fs "$old/minio/health/cluster"
}
# start_minio: serves ./minio with the current access key, and sets $old and $minio.
start_minio () {
    HOME=$PWD MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY \
        MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CALLHOME_ENABLE=off MINIO_KMS_SECRET_KEY="test:$(printf %032d 0 | base64)" \
        minio server --address 127.0.0.1:0 "$PWD/minio" >minio.log 2>&1 &
    minio=$! && wait_until 120 minio_is_ready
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
    cluster_make c --workers 1 --replicas 1 --gateways 1 --master-key && patient &&
    sed -i "s/^\( *\)g1\$/&\n\1    s3-public = yes/" c/cluster.cfg && dfs-cluster start "$PWD/c" && s3_key first &&
    dfs-client share / s3-user --manage && s3_key manager --manage && start_source mock && mock=$url mock_pid=$pid
'
