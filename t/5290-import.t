#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-client import copies buckets from MinIO, and names what it cannot copy"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

PATH=$PATH:$srcdir/build-tools/minio/bin
test -f "$srcdir/build-tools/python/installed" && test_set_prereq BOTO3
command -v minio >/dev/null && test_set_prereq MINIO
test -z "$DFS_LONG" || test_set_prereq LONG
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
# imports STATUS ARGUMENT…: runs the import as an ordinary user, and keeps its output.
imports () {
    imports_status=$1 && shift &&
        { dfs-client --user s3-user import --json "$@" >out 2>err; imports_actual=$?; } &&
        cat err && test "$imports_actual" = "$imports_status"
}
# counts NAME=VALUE…: checks the summary of the last import.
counts () {
    python3 -c '
import json, sys
summary = json.load(open("out"))["summary"]
assert all(str(summary[pair.split("=")[0]]) == pair.split("=")[1] for pair in sys.argv[1:]), summary' "$@"
}
# needs_little_memory ARGUMENT…: succeeds if the import does, in less than 256 MiB.
needs_little_memory () {
    ASAN_OPTIONS="${ASAN_OPTIONS-}:quarantine_size_mb=4" python3 -c '
import resource, subprocess, sys
subprocess.run(["dfs-client", "import", "--json", *sys.argv[1:]], stdout=open("out", "w"), check=True)
peak = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss // 1024
print(peak, "MiB")
assert peak < 256' "$@"
}

test_expect_success 'an ordinary user manages the root of a new cluster' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 && s3_key first &&
    dfs-client share / s3-user --manage && s3_key manager --manage && start_source mock && mock=$url mock_pid=$pid
'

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

test_expect_success 'each loss is named, and no damaged data is stored' '
    imports 1 "$mock/faulty" && counts complete=False copied=5 unverified=3 failed=15 &&
    for text in "bad-checksum.*has the checksum" "bad-data.*has the ETag" "bad-id.*its ID" "bad-parts.*has the ETag" \
        "big-metadata.*exceeds" "denied-tags.*the tags.*AccessDenied" "encrypted.*stored unencrypted" "long.*more than" \
        "nul.*NUL byte" "other-etag.*the ETag" "short.*2 of 4" "lifecycle.*Transition" "policy.*Effect" \
        notifications MfaDelete; do
        grep "$text" err || return 1
    done &&
    test "$(dfs-client ls /faulty | xargs)" = "denied-tags encrypted good other-etag unknown-parts"
'

test_expect_success 'an invalid listing or bucket name is reported' '
    imports 1 "$mock/junk" && grep "invalid listing" err && imports 1 "$mock/endless" && grep "repeats a page" err &&
    imports 1 "$mock" /below && grep "escape.*its name" err && test_must_fail dfs-client stat /escape
'

test_expect_success 'versions keep their order beyond the memory of a key, and beyond a page of either side' '
    needs_little_memory "$mock/many-4100-300" && counts copied=4100 extra=0 &&
    dfs-client version list /many-4100-300 | grep -o "^[0-9]\{36\}" >ids && test "$(wc -l <ids)" = 4100 && sort -cu ids
'

test_expect_success LONG 'a million versions need less than 256 MiB' '
    needs_little_memory "$mock/many-100000-20000" && counts copied=100000 &&
    needs_little_memory -n "$mock/many-1000000-100000" && counts copied=1000000
'

test_expect_success 'a source that is down is reported' '
    kill "$mock_pid" && { wait "$mock_pid" || :; } && imports 1 "$mock/odd" && grep "odd: cannot import the bucket: source" err
'

test_expect_success MINIO,BOTO3 'MinIO has buckets of all kinds' '
    {
        HOME=$PWD MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY \
            MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CALLHOME_ENABLE=off \
            minio server --address 127.0.0.1:0 "$PWD/minio" >minio.log 2>&1 &
    } && minio=$! && wait_until 120 minio_is_ready && steps fill
'

test_expect_success MINIO,BOTO3 'a wrong secret and a missing bucket create nothing' '
    (AWS_SECRET_ACCESS_KEY=wrong && imports 1 "$old/plain") && grep SignatureDoesNotMatch err &&
    imports 1 "$old/missing" && grep NoSuchBucket err &&
    test_must_fail dfs-client stat /plain && test_must_fail dfs-client stat /missing
'

test_expect_success MINIO,BOTO3 'an import is killed in the middle of a large object' '
    start_source relay "$old" 6000000 && { dfs-client --user s3-user import "$url" & } && importer=$! &&
    wait_until 120 grep -q stalled relay.out && kill -9 "$importer" "$pid" && { wait "$importer" "$pid" || :; } &&
    dfs-client stat /plain/doc && test_must_fail dfs-client stat /versions/film
'

test_expect_success MINIO,BOTO3 'the next run completes it, and both sides are equal' '
    imports 0 "$old" && counts unverified=0 && ! grep "\"bucket\": *\"plain\"" out && steps compare change
'

test_expect_success MINIO,BOTO3 'a later run copies only the new versions, tags, locks and settings' '
    imports 0 "$old" && counts copied=4 updated=4 settings=1 extra=0 && steps compare delete
'

test_expect_success MINIO,BOTO3 'only --delete removes or replaces what the source lacks' '
    echo newer >newer && s3_curl -T newer "$s3/plain/doc" && s3_curl -T newer "$s3/versions/doc" &&
    imports 1 "$old" && counts copied=0 deleted=0 extra=4 failed=3 && grep "plain/doc.*is newer" err &&
    grep "versions/a b.*hides it" err && s3_curl "$s3/plain/doc" | cmp - newer &&
    imports 0 -n --delete "$old" && counts copied=1 deleted=4 &&
    imports 0 --delete "$old" && counts copied=1 deleted=4 && steps compare &&
    kill "$minio" && { wait "$minio" || :; }
'

test_expect_success 'the cluster stops, and its metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
