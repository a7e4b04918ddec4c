#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-client import copies buckets from MinIO, and names what it cannot copy"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/import.sh"
. "$srcdir/t/lib/releases.sh"

# at_source RESOURCE VALUE…: sets settings of the mock, as import_source.py describes.
at_source () {
    while test $# -gt 0; do
        curl -fsS -X PUT --data-binary "$2" "$mock/$1" && shift 2 || return
    done
}
# in_cluster RESOURCE VALUE: sets such a setting through the gateway.
in_cluster () {
    at_source "scratch?${1#*\?}" "$2" && curl -fsS "$mock/scratch?${1#*\?}" >document && s3_curl -T document "$s3/$1="
}
# has RESOURCE TEXT, lacks RESOURCE: check a setting in the cluster.
has () {
    s3_curl "$s3/$1=" | grep "$2"
}
lacks () {
    test "$(s3_status "$s3/$1=")" = 404
}
# waits_for BUCKET TEXT: succeeds if the import waits for the source for that reason, and then ends the import.
waits_for () {
    : >waited
    dfs-client --user s3-user import --timeout 1h "$mock/$1" >waited 2>&1 &
    wait_until 60 grep "waiting for the source.*$2" waited
    waits_status=$? && kill $! && ! wait $! && return $waits_status
}
# sets_record USER PATH [VERSION]: sets the record of an import through libdfs, and prints "set" or "denied".
sets_record () {
    sets_library=$builddir/client/.libs/libdfs.so.0
    LD_PRELOAD=$(ldd "$sets_library" | sed -n 's/.*=> \(.*libasan[^ ]*\).*/\1/p') ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0 \
        DFS_LIBRARY=$sets_library PYTHONPATH=$srcdir/client/python /usr/bin/python3 -B -c '
import ctypes, os, sys, dfs, dfs.library
client, path = dfs.Client(user=sys.argv[1]), sys.argv[2].encode()
record = os.environb.get(b"RECORD", b"setting.import"), b"legal-hold=1", ctypes.c_size_t(12)
try:
    if sys.argv[3:]:
        client._connections.get().call("dfs_version_set_xattr", path, sys.argv[3].encode(), *record, None)
    else:
        client._connections.get().call("dfs_xattr_set", dfs.library.At(path=path), *record, 0)
    print("set")
except PermissionError:
    print("denied")' "$@"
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

test_expect_success 'each loss is named, and no damaged data is stored' '
    imports 1 "$mock/faulty" && counts complete=false copied=4 unverified=2 failed=15 &&
    for text in "bad-checksum.*has the checksum" "bad-data.*has the ETag" "bad-id.*its ID" "bad-parts.*has the ETag" \
        "big-metadata.*exceeds" "denied-tags.*the tags.*AccessDenied" "encrypted.*stored unencrypted" "long.*more than" \
        "nul.*NUL byte" "other-etag.*the ETag" "short.*2 of 4" "lifecycle.*Transition" "policy.*Effect" \
        notifications MfaDelete; do
        grep "$text" err || return 1
    done &&
    test "$(dfs-client ls /faulty | xargs)" = "denied-tags good other-etag unknown-parts"
'

test_expect_success 'encrypted objects and buckets are stored as plaintext only on request' '
    imports 1 "$mock/faulty" && grep "encrypted.*--allow-plaintext" err &&
    imports 1 --allow-plaintext "$mock/faulty" && counts copied=1 && dfs-client stat /faulty/encrypted &&
    at_source "secret?encryption" AES256 && imports 1 "$mock/secret" && test_must_fail dfs-client stat /secret &&
    imports 0 --allow-plaintext "$mock/secret"
'

test_expect_success 'a directory with files of another origin needs --adopt, also with --delete' '
    dfs-client admin user add writer --here --write / &&
    echo mine >mine && dfs-client --user writer mkdir /logs && dfs-client --user writer put -q mine /logs/k &&
    at_source "logs?lifecycle" 1 "logs?policy" "*" && imports 1 "$mock/logs" && grep "another origin" err &&
    imports 1 -n "$mock/logs" && imports 1 --delete "$mock/logs" && lacks "logs?lifecycle" && lacks "logs?policy" &&
    dfs-client mv /logs/k /logs/mine && imports 0 --adopt "$mock/logs" && grep "logs: .*makes the bucket public" err &&
    has "logs?lifecycle" Days && imports 0 "$mock/logs" && counts settings=0 extra=1
'

test_expect_success 'later rules and grants do not reach the files that a colleague has added' '
    at_source "shared?lifecycle" 30 && imports 0 "$mock/shared" && dfs-client --user writer put -q mine /shared/ &&
    at_source "shared?lifecycle" 1 "shared?policy" "*" && imports 1 "$mock/shared" && counts failed=2 &&
    lacks "shared?lifecycle" && lacks "shared?policy" &&
    imports 0 --delete "$mock/shared" && has "shared?lifecycle" "Days>1<" && has "shared?policy" Allow
'

test_expect_success 'a key is not written through a symbolic link in the cluster' '
    mkdir -p links/odd && ln -s /outside links/odd/d && dfs-client put -r links /links && dfs-client mkdir /outside &&
    imports 1 -n --adopt "$mock/odd" /links && counts copied=29 failed=2 &&
    imports 1 --adopt --delete "$mock/odd" /links && counts copied=29 failed=2 &&
    grep "symbolic link; remove /links/odd/d" err && dfs-client ls /outside >listed && test_must_be_empty listed &&
    dfs-client rm /links/odd/d && imports 0 "$mock/odd" /links && counts copied=2 extra=0
'

test_expect_success 'locks, tags and settings that were set in the cluster stay, also with --delete' '
    at_source "own?object-lock" 1 && imports 0 "$mock/own" &&
    in_cluster "own/k?legal-hold" ON && in_cluster "own/k?retention" "GOVERNANCE 2200" && in_cluster "own/k?tagging" mine &&
    in_cluster "own?tagging" mine && in_cluster "own?cors" mine && in_cluster "own?lifecycle" 7 && in_cluster "own?object-lock" 9 &&
    imports 0 "$mock/own" && counts updated=0 settings=0 kept=5 && imports 0 --delete --adopt "$mock/own" &&
    has "own/k?legal-hold" ON && has "own/k?retention" 2200 && has "own/k?tagging" mine &&
    has "own?tagging" mine && has "own?cors" mine && has "own?lifecycle" "Days>7" && has "own?object-lock" "Days>9"
'

test_expect_success 'if both sides have changed a setting, the source wins only with --adopt' '
    at_source "own?cors" theirs "own/k?tagging" theirs && imports 1 "$mock/own" && counts failed=2 && has "own?cors" mine &&
    imports 0 --adopt "$mock/own" && has "own?cors" theirs && has "own/k?tagging" theirs &&
    at_source "own?cors" "" && imports 0 "$mock/own" && lacks "own?cors"
'

test_expect_success 'a version is never copied without its lock' '
    at_source "forever?object-lock" 1 "forever/k?retention" "UNKNOWN 2200" && imports 1 "$mock/forever" && counts copied=0 &&
    at_source "forever/k?retention" "COMPLIANCE 9999" && imports 1 "$mock/forever" && counts copied=0 && grep max-compliance-lock err &&
    at_source "forever/k?retention" "GOVERNANCE 9999" && imports 0 "$mock/forever" && has "forever/k?retention" 2262-04-11
'

test_expect_success 'the import waits while a proxy sends its own page' '
    at_source "forever/k?retention" "404 page not found" &&
    { dfs-client --user s3-user import --timeout 1h --delete "$mock/forever" >waited 2>&1 & } && importer=$! &&
    wait_until 60 grep "waiting for the source" waited && at_source "forever/k?retention" "GOVERNANCE 9999" &&
    wait "$importer" && grep "1 unchanged" waited
'

test_expect_success 'a source cannot lose its versioning' '
    at_source "shared?versioning" "<VersioningConfiguration/>" && imports 1 --delete "$mock/shared" && grep "had versioning" err
'

test_expect_success 'a blocked policy grants nothing' '
    at_source "blocked?policy" "*" "blocked?publicAccessBlock" true && imports 0 "$mock/blocked" && lacks "blocked?policy" &&
    grep "blocks public access" err && at_source "blocked?publicAccessBlock" false && imports 0 "$mock/blocked" &&
    has "blocked?policy" Allow && s3_curl -X DELETE "$s3/blocked?policy=" && imports 0 "$mock/blocked" && lacks "blocked?policy"
'

test_expect_success 'a policy and rules that dfs refuses end the earlier ones' '
    at_source "narrow?policy" "*" "narrow?lifecycle" 1 && imports 0 "$mock/narrow" &&
    at_source "narrow?policy" "$(curl -fsS "$mock/faulty?policy")" "narrow?lifecycle" "$(curl -fsS "$mock/faulty?lifecycle")" &&
    imports 1 "$mock/narrow" && lacks "narrow?policy" && lacks "narrow?lifecycle"
'

test_expect_success OLD 'an import of release 4 is continued, and its blocked policy is withdrawn' '
    at_source "former?policy" "*" "former?publicAccessBlock" true "former?lifecycle" 1 "former/k?tagging" a &&
    release 4 imports 0 "$mock/former" && has "former?policy" Allow && imports 0 "$mock/former" && lacks "former?policy" &&
    at_source "former?lifecycle" 2 "former/k?tagging" b && imports 0 "$mock/former" && counts updated=1 settings=1
'

test_expect_success OLD 'a policy of unknown origin that the source lacks is a failure' '
    at_source "stale?policy" "*" && release 4 imports 0 "$mock/stale" && at_source "stale?policy" "" &&
    imports 1 "$mock/stale" && imports 1 "$mock/stale" && grep "may still be public" err &&
    imports 0 --adopt "$mock/stale" && lacks "stale?policy"
'

test_expect_success OLD 'a tag of unknown origin that the source lacks is a failure, and stops the rules' '
    at_source "tagged?lifecycle" 1 "tagged/k?tagging" a && release 4 imports 0 "$mock/tagged" && at_source "tagged/k?tagging" "" &&
    imports 1 "$mock/tagged" && lacks "tagged?lifecycle" && imports 1 --delete "$mock/tagged" &&
    imports 0 --adopt "$mock/tagged" && counts updated=1 && ! has "tagged/k?tagging" Value && has "tagged?lifecycle" Days &&
    in_cluster "tagged/k?tagging" mine && imports 0 "$mock/tagged" && counts kept=1
'

test_expect_success OLD 'a blocked policy is withdrawn even if the bucket is refused' '
    for name in sse denied; do
        at_source "$name?policy" "*" "$name?publicAccessBlock" true && release 4 imports 0 "$mock/$name" || return 1
    done &&
    at_source "sse?encryption" AES256 "denied?object-lock" "status 403 AccessDenied" &&
    imports 1 "$mock/sse" && lacks "sse?policy" && imports 1 "$mock/denied" && lacks "denied?policy"
'

test_expect_success 'an empty directory with its own policy or rules needs --adopt' '
    at_source "public?policy" "*" && imports 0 "$mock/public" && s3_curl -X DELETE "$s3/public/k?versionId=1" &&
    test "$(sets_record s3-user /public)" = set && at_source "public?policy" "" &&
    s3_curl -X PUT "$s3/expiring" && in_cluster "expiring?lifecycle" 1 &&
    imports 1 "$mock/expiring" && counts copied=0 && imports 1 "$mock/public" && counts copied=0 && grep -e --adopt err &&
    imports 0 --adopt "$mock/expiring" && counts copied=1
'

test_expect_success 'a lock of the cluster stays after the source had an equal or a stronger one' '
    at_source "equal?object-lock" 1 && imports 0 "$mock/equal" &&
    in_cluster "equal/k?legal-hold" ON && in_cluster "equal/k?retention" "GOVERNANCE 2200" &&
    at_source "equal/k?legal-hold" ON "equal/k?retention" "GOVERNANCE 2201" && imports 0 "$mock/equal" && imports 0 "$mock/equal" &&
    at_source "equal/k?legal-hold" "" "equal/k?retention" "" && imports 0 --delete "$mock/equal" &&
    has "equal/k?legal-hold" ON && has "equal/k?retention" 2201
'

test_expect_success 'only a manager can change the record of an import' '
    test "$(sets_record s3-user /equal/k 1)" = set && test "$(sets_record writer /own/k 1)" = denied &&
    test "$(sets_record writer /own/k)" = denied && test "$(sets_record writer /own)" = denied &&
    test "$(RECORD=setting.restore sets_record writer /own)" = denied &&
    imports 0 --delete "$mock/own" && has "own/k?legal-hold" ON
'

test_expect_success 'a writer can still move an imported directory by copying it' '
    dfs-client mkdir --encrypt managed /vault && dfs-client --user writer mkdir /moved &&
    test "$(sets_record s3-user /moved)" = set && dfs-client --user writer mv /moved /vault/moved
'

test_expect_success 'a bucket whose object lock is unknown gets no objects' '
    at_source "unsure?object-lock" "status 400 InvalidRequest" && imports 1 "$mock/unsure" && counts copied=0 &&
    at_source "unsure?object-lock" many && imports 1 "$mock/unsure" && counts copied=0 &&
    at_source "unsure?object-lock" "<ListBucketResult><Name>unsure</Name></ListBucketResult>" &&
    imports 0 "$mock/unsure" && counts copied=1
'

test_expect_success 'an empty reply means a missing setting only where Garage sends it' '
    at_source "garage?lifecycle" "status 404" "garage?cors" "status 204" "garage?website" "status 204" && imports 0 "$mock/garage" &&
    at_source "garage?lifecycle" "404 page not found" && waits_for garage 404 &&
    at_source "garage?lifecycle" "" "garage?object-lock" "status 404" && waits_for garage 404
'

test_expect_success 'a multipart object that was deleted after the listing is not an outage' '
    imports 1 "$mock/vanished" && grep NoSuchVersion err && ! grep waiting err
'

test_expect_success BOTO3 'each version is listed once if a page ends at a deleted imported ID' '
    imports 0 "$mock/paged" && steps prune_pages
'

test_expect_success 'an invalid listing or bucket name is reported' '
    waits_for junk "not a complete S3 document" && test_must_fail dfs-client import --timeout 500ms "$mock/junk" &&
    imports 1 "$mock/hollow" && grep "invalid listing" err && imports 1 "$mock/endless" && grep "repeats a page" err &&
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
    start_minio && steps fill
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

test_expect_success MINIO,BOTO3 'a later run copies only the changes, and weakens locks only with --delete' '
    imports 0 "$old" && counts copied=4 updated=2 kept=2 settings=1 extra=0 && has "locked/held?legal-hold" ON &&
    imports 0 --delete "$old" && counts copied=0 updated=2 kept=0 && steps compare delete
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
