#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-client import reports every difference from MinIO, and its dry run predicts the failures"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
skip_all_without MC
skip_all_without BOTO3
. "$srcdir/t/lib/import.sh"

# search PREFIX FIRST-SEED SEEDS CLIENT…
search () {
    "$srcdir/build-tools/python/bin/python" -Bu "$srcdir/t/s3/import_search.py" "$old" "$s3" "$@" >search.log 2>&1
    search_status=$? && tac search.log | sed "/^seed/q" | tac && return $search_status
}
# at_minio PATH [CURL-OPTION…]: creates a bucket or an object.
at_minio () {
    at_path=$1 && shift && s3_curl -X PUT --data-binary "" "$@" "$old/$at_path"
}
mc () {
    MC_HOST_old=http://$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY@${old#http://} MC_UPDATE=off command mc -C "$PWD/mc" "$@"
}
# predicts STATUS ARGUMENT…: checks that a dry run and a real run have that status and the same counts.
predicts () {
    imports "$@" -n && predicted="copied=$(json summary.copied out) failed=$(json summary.failed out)" &&
        imports "$@" && counts $predicted
}
has_quota () {
    dfs-client quota --json "$1" >quota.json && test "$(json 0.quota_bytes quota.json)" = "$2"
}

test_expect_success 'a time before 1970 does not stop the import of its bucket' '
    predicts 0 "$mock/ancient" && counts copied=2 && imports 0 "$mock/ancient" && counts unchanged=2
'

test_expect_success 'a header that dfs lacks is a failure in every run' '
    predicts 1 "$mock/redirect" && counts copied=1 && predicts 1 "$mock/redirect" && grep "website redirect" err && kill "$mock_pid"
'

test_expect_success 'the import names the users and the hidden keys of MinIO as omitted' '
    start_minio && mc mb old/flat && mc mb --with-versioning old/deep &&
    for key in a/b a/b a/b/c a/bb a/d/%C3%BC%20x a/f/ a visible; do
        at_minio "flat/$key" && at_minio "deep/$key" || return 1
    done && s3_curl -X DELETE "$old/deep/a/bb" &&
    imports 0 "$old" && counts copied=4 && test "$(grep -c "users.*--iam" err)" = 1 && grep -e --keys err
'

test_expect_success 'the command in the manual finds the hidden keys, and --keys copies their versions' '
    sed -n "/^find \* /,/keys.txt/p" "$srcdir/doc/reference/import.md" >find.sh && HOME=$PWD sh -c "cd minio && . ../find.sh" &&
    test "$(wc -l <keys.txt)" = 10 && predicts 1 --keys keys.txt "$old" && counts copied=7 failed=3 &&
    mc mb $(sed -n "s|.*mc mb ALIAS\(.*\).$|old\1|p" err | sort -u) && predicts 0 --keys keys.txt "$old" && counts copied=6 && ! grep -e --keys err &&
    s3_curl "$s3/deep/a/d/%C3%BC%20x" && test "$(s3_status "$s3/deep/a/bb")" = 404 &&
    imports 0 --delete --keys keys.txt "$old" && counts unchanged=17 deleted=0 &&
    predicts 1 --delete "$old" && counts deleted=0 failed=12 && grep "does not list it" err
'

test_expect_success 'the file may have a BOM, CRLF, repeated and listed keys, and its wrong lines are named' '
    { printf "\357\273\277flat/visible\r\n\r\n" && cat keys.txt keys.txt; } >more.txt &&
    imports 0 --keys more.txt "$old/flat" && counts unchanged=7 && grep "deep: --keys names" err &&
    echo flat/vis >wrong.txt && imports 1 --keys wrong.txt "$old/flat" && grep "flat/vis:.*does not have it" err &&
    echo flta/a/b >typo.txt && imports 1 --keys typo.txt "$old" && grep "flta:.*does not have it" err &&
    echo ./flat/a/b >>wrong.txt && ! imports 0 --keys wrong.txt "$old" && grep "line 2 " err
'

test_expect_success 'a bucket that the source has lost is reported, and stays' '
    at_minio gone && imports 0 "$old/gone" && s3_curl -X DELETE "$old/gone" &&
    dfs-client mkdir /closed && dfs-client share /closed --private &&
    imports 0 --delete --keys keys.txt "$old" && counts extra=1 && grep "gone: .*no longer" err && dfs-client stat /gone
'

test_expect_success 'encrypted objects give one line for their bucket in every run' '
    at_minio secret && at_minio "secret/k[1-3]" -H "x-amz-server-side-encryption: AES256" &&
    predicts 1 "$old/secret" && predicts 1 "$old/secret" && counts copied=0 failed=3 && grep k3 out &&
    test "$(grep -c encrypted err)" = 1 && grep "secret: cannot import 3 encrypted" err &&
    dfs-client mkdir --encrypt managed /vault && predicts 0 "$old/secret" /vault && counts copied=3
'

test_expect_success 'encoded metadata is copied as it is, and other non-ASCII metadata gives one warning' '
    at_minio words && at_minio words/encoded -H "x-amz-meta-m: =?utf-8?q?a=C3=BC?=" && imports 0 "$old/words" &&
    test_must_fail grep "RFC 2047" err && s3_curl -I "$s3/words/encoded" | grep -F "=?utf-8?q?a=C3=BC?=" &&
    at_minio "words/raw[1-2]" -H "x-amz-meta-m: ü" && imports 0 "$old/words" && test "$(grep -c "words: .*RFC 2047" err)" = 1
'

test_expect_success 'a dry run finds too much metadata, and a lock of 30 years' '
    mc mb --with-lock old/limits && at_minio limits/metadata $(seq -f "-H x-amz-meta-m%02g:1" 45) && at_minio limits/lock &&
    mc retention set compliance 30y old/limits/lock && predicts 1 "$old/limits" && counts copied=0 failed=2
'

test_expect_success 'a quota follows the objects that exceed it, and a dry run predicts a full quota' '
    random_file data 1000 && at_minio full && s3_curl -T data "$old/full/k[1-3]" && mc quota set old/full --size 2000 &&
    predicts 0 "$old/full" && has_quota /full 2000 &&
    mc quota clear old/full && s3_curl -T data "$old/full/k[4-6]" && mc quota set old/full --size 5000 &&
    predicts 1 -j 1 "$old/full" && counts copied=2 failed=1 && has_quota /full 5000 &&
    dfs-client mkdir /small && dfs-client quota /small 4000 && predicts 1 -j 1 "$old/full" /small && counts copied=4
'

test_expect_success 'a key that may not read the quota leaves it, and says so' '
    mc admin user add old reader reader-secret && mc admin policy attach old readwrite --user reader &&
    s3_curl -X DELETE "$old/full/k6" &&
    (AWS_ACCESS_KEY_ID=reader AWS_SECRET_ACCESS_KEY=reader-secret && imports 0 "$old/full") &&
    grep "full: any quota is not copied" err && has_quota /full 5000
'

test_expect_success FUSE,setfattr 'headers that were changed through a mount are reported' '
    mkdir mnt && mount_at mnt && setfattr -n user.s3 -v cache-control=private mnt/full/k1 && mounts_down &&
    imports 0 "$old/full" && counts kept=1 unchanged=4
'

test_expect_success 'one run with --delete removes directories, and a null version that hides a newer one' '
    at_minio mixed && at_minio mixed/k && mc version enable old/mixed && at_minio mixed/k && mc version suspend old/mixed &&
    imports 0 "$old/mixed" && s3_curl -T data "$s3/mixed/k" && dfs-client mkdir -p /mixed/a/b/c && dfs-client put data /mixed/a/b/ &&
    predicts 0 --delete "$old/mixed" && counts copied=1 && test "$(dfs-client ls /mixed)" = k &&
    imports 0 "$old/mixed" && counts unchanged=2 extra=0
'

test_expect_success 'a writer can copy an imported file, and move the copy' '
    dfs-client admin user add writer --here --write / && dfs-client --user writer cp /full/k2 /k2 &&
    dfs-client --user writer mv /k2 /vault/k2
'

seeds=6
test_have_prereq LONG && seeds=300
test_expect_success 'random changes on both sides leave no unreported difference' '
    search random "$DFS_SEED" "${DFS_SEEDS:-$seeds}" dfs-client
'

test_expect_success 'a version whose headers MinIO has replaced in place is a failure' '
    search rewritten 71 1 dfs-client && grep "the source has replaced them" search.log
'

test_expect_success 'the search finds planted faults' '
    ! search tags 23 30 "$builddir/t/lib/client_faults" stale-tags && grep "^Assert.*unreported difference.*tags" search.log &&
    ! search period 9 30 "$builddir/t/lib/client_faults" any-period && grep "^Assert.*wrong prediction" search.log
'

test_expect_success 'the servers stop, and the metadata is consistent' '
    kill "$minio" && { wait "$minio" || :; } && cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
