#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-client import copies the versions and settings of a bucket, and resumes after a failure"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/import.sh"

test_expect_success 'a bad URL or a missing key is refused, and no password is printed' '
    imports 2 http://me:hunter2@127.0.0.1:9 && grep "must not contain credentials" err && ! grep hunter2 err &&
    imports 2 "$mock/odd/prefix" && imports 2 file:///etc && imports 2 --region "a b" "$mock" &&
    (unset AWS_SECRET_ACCESS_KEY && test_must_fail dfs-client import "$mock/odd" 2>err) &&
    grep "access key is missing" err && test_must_fail dfs-client stat /odd
'

test_expect_success 'a dry run lists the changes, and makes none' '
    dfs-client import -n "$mock/odd" >list && grep "^copy  *odd/a/b (version z" list && grep "^setting  *odd: cors" list &&
    grep "^dry run: 31 versions copied" list && test_must_fail dfs-client stat /odd
'

test_expect_success 'odd keys are imported once, with a key from a file' '
    printf "access-key = a\nsecret-key = b\n" >old.key && chmod 600 old.key &&
    (unset AWS_SECRET_ACCESS_KEY && imports 0 --credentials old.key "$mock/odd") && counts copied=31 unverified=0 &&
    imports 0 "$mock/odd" && counts copied=0 unchanged=31 settings=0 extra=0
'

test_expect_success 'the import needs the manage permission, and a place outside other buckets' '
    dfs-client admin user add writer --here --write / &&
    test_expect_code 1 dfs-client --user writer import "$mock/odd" /new 2>err && grep "manage permission" err &&
    imports 1 "$mock/odd" /odd/new && grep "inside another bucket" err &&
    test_must_fail dfs-client stat /new && test_must_fail dfs-client stat /odd/new
'

test_expect_success 'the lifecycle rules wait for a missing version, which the next run inserts' '
    imports 1 "$mock/retry" && counts copied=2 failed=2 && grep "cannot import the lifecycle rules" err &&
    test "$(s3_status "$s3/retry?lifecycle=")" = 404 &&
    imports 0 "$mock/retry" && counts copied=1 unchanged=2 && s3_curl "$s3/retry?lifecycle=" | grep tmp/
'

test_expect_success 'a later run removes the rules before it changes an object' '
    s3_curl -X DELETE "$s3/retry/k?versionId=1" && s3_curl -X DELETE "$s3/retry/k?versionId=2" &&
    imports 1 "$mock/retry" && counts copied=1 && test "$(s3_status "$s3/retry?lifecycle=")" = 404 &&
    imports 0 "$mock/retry" && s3_curl -X DELETE "$s3/retry/k?versionId=1" &&
    imports 0 "$mock/retry" && counts copied=1 settings=0 && s3_curl "$s3/retry?lifecycle=" | grep tmp/
'

test_expect_success BOTO3 'those keys have their versions in the order of the source' 'steps compare_mocks'

# A private directory makes the user prove the possession of each chunk.
test_expect_success 'objects with a common chunk are imported in parallel, also if one ends before the others' '
    dfs-client mkdir /common /Closed /small && dfs-client share /Closed --private && random_file head 65536 1 &&
    dfs-client admin policy create small --replicas 1 --chunk-size 64KiB && dfs-client admin policy assign small /small &&
    for n in 1 2 3 4 5 6; do
        random_file tail $(((n - 1) / 3 * 1000000 + 1)) $((n + 1)) && cat head tail | dfs-client put - /common/$n || return 1
    done &&
    for n in 1 2 3 4; do imports 0 "$s3/common" /small/$n && counts copied=6 || return 1; done
'

test_expect_success 'the cluster stops, and its metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
