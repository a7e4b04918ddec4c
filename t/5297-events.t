#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Buckets send events to webhooks and to mc watch, as MinIO does"
if test -z "${NETWORK_READY-}" && unshare -n ip link set lo up 2>/dev/null; then
    exec env NETWORK_READY=1 unshare -n "${TEST_SHELL_PATH:-sh}" "$0" "$@"
fi
test -z "${NETWORK_READY-}" || ip link set lo up
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/office.sh"
. "$srcdir/t/lib/samba.sh"
PATH=$PATH:$srcdir/build-tools/minio/bin
skip_all_without MINIO,BOTO3
fuse_prereq
samba_prereq
arn=arn:minio:sqs::APP:webhook

steps () {
    "$srcdir/build-tools/python/bin/python" -B "$srcdir/t/s3/events.py" "$@"
}
# receiver FILE [PORT CERTIFICATE]: sets $port.
receiver () {
    python3 "$srcdir/t/s3/receiver.py" "$@" >"$1.port" 2>"$1.log" &
    receivers="${receivers-} $!" && wait_until 30 test -s "$1.port" && port=$(cat "$1.port")
}
# arrives EVENT KEY [FILE]
arrives () {
    wait_until 30 grep -q "\"s3:Object$1\", \"Key\": \"$2\"" "${3:-got}"
}
put () {
    s3_curl -T small "$s3/$1"
}
refused () { # WORDS COMMAND…
    words=$1 && shift && ! "$@" >err 2>&1 && cat err && grep -q "$words" err
}
has_nine () {
    test "$(grep -c "\"Key\": \"same/" "$1")" -ge 9
}
minio_is_ready () {
    old=$(sed -n "s|^.*API: *\(http://127.0.0.1:[1-9][0-9]*\).*|\1|p" minio.log) && test -n "$old" &&
        curl -fs "$old/minio/health/cluster"
}
old_mc () (
    s3=$old && mc "$@"
)
watch_shows () {
    cat watch.out && grep -q "$1" watch.out
}
is_watching () {
    dfs-client put -q small "/watched/in/$(date +%s%N).txt" && watch_shows ObjectCreated
}
case_failed () {
    rm -f got.mode
}

test_expect_success 'a reload adds a webhook, whose token file may come from Windows' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 && s3_restricted_key first && dfs-client share / s3-user --manage &&
    s3_key manager --manage && echo data >small && receiver got && gateway=$(cluster_pid c g1) &&
    (umask 077 && printf "\357\273\277top-secret \r\n" >c/keys/token) &&
    printf "webhooks\n    APP\n        url = http://127.0.0.1:$port/hidden?a=b\n        token-file = keys/token\n" >>c/cluster.cfg &&
    dfs-cluster apply c && test "$(cluster_pid c g1)" = $gateway &&
    for bucket in rules same files watched; do mc mb dfs/$bucket || return 1; done &&
    wait_until 30 mc event add dfs/files $arn && mc cp small dfs/files && arrives Created:Put files/small &&
    grep "\"Bearer top-secret\"" got
'

test_expect_success 'a bad URL is refused without being quoted, and only a gateway receives the token' '
    sed "s|url = http|url = file|" c/cluster.cfg >c/bad.cfg &&
    refused "webhook .APP. needs" dfs-gateway --config c/bad.cfg --node g1 --check && files_lack hidden err &&
    dfs-cluster export c for-gateway g1 && cmp c/keys/token for-gateway/keys/token &&
    dfs-cluster export c for-others b1 w1 && files_lack top-secret for-others
'

test_expect_success 'mc adds, lists and removes rules, and each refusal names its cause' '
    mc event add dfs/rules $arn && mc event ls dfs/rules | grep -F "s3:ObjectCreated:*,s3:ObjectRemoved:*,s3:ObjectAccessed:*" &&
    mc event rm dfs/rules $arn --event put,delete,get && mc event ls dfs/rules >out && test_must_be_empty out &&
    refused OTHER mc event add dfs/rules arn:minio:sqs::OTHER:webhook &&
    refused ObjectAccessed mc event add dfs/rules $arn --event get &&
    (s3_key writer && refused manage mc event add dfs/rules $arn) &&
    steps documents "$s3" && mc event rm --force dfs/rules &&
    mc event add dfs/rules $arn --event put --prefix a/ --suffix "*.jpg" &&
    put rules/a/1.png && put rules/b/1.jpg && put rules/a/1.jpg && mc rm dfs/rules/a/1.jpg && put rules/a/2.jpg &&
    arrives Created:Put rules/a/2.jpg && arrives Created:Put rules/a/1.jpg &&
    files_lack 1.png got && files_lack b/1.jpg got && files_lack Removed got
'

test_expect_success 'only an administrator adds rules where modes hide names from a manager' '
    dfs-client mkdir -p /homes/all/own && dfs-client share --enforce-modes /homes/all && dfs-client chmod 700 /homes/all/own &&
    refused "ignore modes" mc event add dfs/homes $arn && (s3_key root --owner admin --manage && mc event add dfs/homes $arn) &&
    dfs-client put small /homes/all/own/f && arrives Created:Put homes/all/own/f && mc event rm --force dfs/homes
'

test_expect_success 'the requests equal those of MinIO' '
    receiver theirs && {
        HOME=$PWD MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY \
            MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CALLHOME_ENABLE=off MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_APP=top-secret \
            MINIO_NOTIFY_WEBHOOK_ENABLE_APP=on MINIO_NOTIFY_WEBHOOK_ENDPOINT_APP="http://127.0.0.1:$port/hidden?a=b" \
            MINIO_NOTIFY_WEBHOOK_ENABLE_OTHER=on MINIO_NOTIFY_WEBHOOK_ENDPOINT_OTHER="http://127.0.0.1:$port/" \
            minio server --address 127.0.0.1:0 "$PWD/minio" >minio.log 2>&1 &
    } && minio=$! && wait_until 30 minio_is_ready && old_mc mb dfs/same &&
    old_mc event add dfs/same $arn --event put,delete && steps produce "$old" &&
    mc event add dfs/same $arn --event put,delete && steps produce "$s3" &&
    wait_until 30 has_nine theirs && arrives Removed:Delete same/versions &&
    steps normalize theirs >expected && steps normalize got >actual && diff -U12 expected actual
'

test_expect_success 'an import copies the rules after the objects, and predicts an unknown target' '
    import="dfs-client --user s3-user import $old/moved" &&
    old_mc mb dfs/moved && old_mc cp small dfs/moved/old.txt && old_mc event add dfs/moved $arn --suffix .txt &&
    $import 2>err && grep ObjectAccessed err && test "$(mc event ls dfs/moved)" = "$(old_mc event ls dfs/moved)" &&
    put moved/new.txt && arrives Created:Put moved/new.txt && files_lack old.txt got &&
    old_mc event add dfs/moved arn:minio:sqs::OTHER:webhook --suffix .png && refused OTHER $import --dry-run && refused OTHER $import &&
    old_mc event rm --force dfs/moved && $import && mc event ls dfs/moved >out && test_must_be_empty out &&
    mc event add dfs/moved $arn && $import && mc event ls dfs/moved | grep APP
'

# count PREFIX: prints the number of distinct events that both servers have sent for keys with PREFIX.
count () {
    grep -h "\"Key\": \"$1" theirs got | grep -o "\"sequencer\": \"[0-9A-F]*" | sort -u | wc -l
}
has_count () {
    test "$(count "$1")" = "$2"
}
test_expect_success 'across imports, both servers together report each change once' '
    old_mc mb dfs/once && old_mc mb --with-versioning dfs/once2 &&
    for bucket in once once2; do
        import="dfs-client --user s3-user import --delete $old/$bucket" &&
        old_mc cp small dfs/$bucket/gone && old_mc mb dfs/$bucket/folder/ && old_mc event add dfs/$bucket $arn --event put,delete && $import &&
        old_mc cp small dfs/$bucket/a && old_mc cp small dfs/$bucket/b && old_mc rm dfs/$bucket/b && old_mc rm --versions --force dfs/$bucket/gone &&
        (s3=$old && s3_curl -X DELETE "$s3/$bucket/folder/") && wait_until 30 has_count $bucket/ 5 &&
        put $bucket/own && $import && mc stat dfs/$bucket/a && ! mc stat dfs/$bucket/gone &&
        put $bucket/last && arrives Created:Put $bucket/last && grep "$bucket/own" got && has_count $bucket/ 7 || return 1
    done
'
end_job "${minio-}"

test_expect_success FUSE 'a mount produces events, with the ETag that S3 shows' '
    mkdir m && mount_key && mount_at m && cp small m/files/written && arrives Created:Put files/written &&
    etag=$(s3_curl -I -o /dev/null -w "%header{etag}" "$s3/files/written") && grep files/written got | grep "\"size\": 5, \"eTag\": $etag" &&
    mv m/files/written m/files/renamed && arrives Removed:Delete files/written && arrives Created:Put files/renamed &&
    cp small "m/files/$(printf "a\377\nb")" && arrives Created:Put "files/a.uefff.nb" &&
    rm m/files/renamed && arrives Removed:Delete files/renamed && umount m
'

test_expect_success SAMBA,SMB 'SMB produces events' '
    office_up && mc event add dfs/office $arn && samba_mount && install -d -g team -m 2775 /srv/office/files &&
    samba_add_users && samba_up && smb anna "put small report.docx" && arrives Created:Put office/files/report.docx &&
    wait_until 30 grep "report.docx\", \"size\": 5" got &&
    smb anna "del report.docx" && arrives Removed:Delete office/files/report.docx && samba_kill && wait_until 30 umount /srv/office
'

test_expect_success 'a receiver that hangs delays events, but no writes' '
    echo hang >got.mode && put files/first && wait_until 30 grep hanging got.log && put "files/[1-50]" &&
    rm got.mode && arrives Created:Put files/50
'

# redirects STATUS LOCATION KEY: checks that the gateway reports the redirect, and delivers the event later.
redirects () {
    echo "$1 $2" >got.mode && put "files/$3" && wait_until 30 grep "webhook_failed.*files/$3.*$1" c/logs/g1.log &&
        refused delivering dfs-client admin webhook remove APP && rm got.mode && arrives Created:Put "files/$3"
}
test_expect_success 'a redirect leads to no other server, and the queue of a failing receiver cannot be removed' '
    own=$(cat got.port) && receiver other && redirects 307 "http://127.0.0.1:$port/" port && redirects 308 "//127.0.0.1:$port/" relative &&
    redirects 307 "http://127.0.0.1:$own@127.0.0.1:$port/" user && redirects 307 "http://localhost:$own/" name &&
    redirects 307 "https://127.0.0.1:$own/" scheme && redirects 307 /loop loop && redirects 302 / get && test_must_be_empty other &&
    files_lack "/hidden" c/logs c/data && files_lack top-secret c/logs c/data
'

test_expect_success 'a new token takes effect, unless all users can read it' '
    chmod 644 c/keys/token && echo "Basic YTpi" >c/keys/token && put files/token &&
    wait_until 30 grep "chmod 600" c/logs/g1.log && chmod 600 c/keys/token && arrives Created:Put files/token &&
    grep files/token got | grep "\"Basic YTpi\""
'

test_expect_success openssl 'a receiver with HTTPS needs a trusted certificate' '
    openssl req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -keyout pair -out c/keys/ca.pem &&
    cat c/keys/ca.pem >>pair && receiver secure 0 pair &&
    printf "    _\n        url = https://127.0.0.1:$port\n" >>c/cluster.cfg && dfs-cluster reload c g1 &&
    wait_until 30 mc event add dfs/files arn:minio:sqs::_:webhook && put files/tls &&
    wait_until 30 grep "webhook_failed.*certificate" c/logs/g1.log && arrives Created:Put files/tls && test_must_be_empty secure &&
    echo "        ca = keys/ca.pem" >>c/cluster.cfg && dfs-cluster reload c g1 && arrives Created:Put files/tls secure
'

watch="$s3/watched?events=s3%3AObjectCreated%3APut"
test_expect_success 'mc watch needs no rule, shows only permitted keys, and ends with its access key' '
    dfs-client mkdir -p /watched/in/private && dfs-client share /watched/in/private --private &&
    { (s3_key watcher && mc watch --json --prefix in/ --suffix .txt dfs/watched >watch.out 2>&1; touch ended) & } &&
    wait_until 30 is_watching && dfs-client put small /watched/in/private/no.txt && put watched/no.txt && put watched/in/no.png &&
    put watched/in/a%20b.txt && mc rm "dfs/watched/in/a b.txt" && wait_until 30 watch_shows "a b.txt.*ObjectRemoved" &&
    dfs-client --user s3-user key remove watcher && put watched/in/no.txt && wait_until 30 test -e ended && files_lack /no. watch.out &&
    unsigned 403 "$watch" &&
    (s3_key elsewhere --dir /files && test "$(s3_status "$watch")" = 403) && test "$(s3_status "$s3/missing?${watch#*\?}")" = 404
'

test_expect_success 'a key with a policy needs the action, and its watch ends with the permission of its owner' '
    dfs-client admin user add guest --here --read /watched && rm ended watch.out &&
    policy="{\"Statement\": [{\"Effect\": \"Allow\", \"Action\": [\"s3:ListBucket\", \"s3:%s\"], \"Resource\": \"arn:aws:s3:::watched\"}]}" &&
    printf "$policy" GetBucketLocation >list.json && printf "$policy" ListenBucketNotification >listen.json &&
    (s3_key list --owner guest --policy list.json && test "$(s3_status "$watch")" = 403) &&
    { (s3_key listen --owner guest --policy listen.json && s3_curl -N "$watch" >watch.out; touch ended) & } &&
    wait_until 30 is_watching && dfs-client unshare /watched guest && put watched/no.txt &&
    wait_until 30 test -e ended && files_lack no.txt watch.out
'

# ends_watch KEY COMMAND…: checks that a watch of a new key ends after the command of dfs-client.
ends_watch () {
    rm -f ended watch.out && { (s3_key "$1" --policy listen.json && s3_curl -N "$watch" >watch.out; touch ended) & } && shift &&
        wait_until 30 is_watching && dfs-client --user s3-user "$@" && wait_until 30 test -e ended
}
test_expect_success 'a watch ends with the secret of its key, and with the action in its policy' '
    ends_watch renewed key renew renewed && ends_watch narrowed key set narrowed --policy list.json
'

test_expect_success 'a watch also ends if its key keeps its ID, but gets another secret' '
    rm -f ended watch.out && { (s3_key same-id --policy listen.json && s3_curl -N "$watch" >watch.out; touch ended) & } &&
    wait_until 30 is_watching && echo another-secret | dfs-client --user s3-user key renew --id "$(json id key)" same-id &&
    wait_until 30 test -e ended
'

test_expect_success 'watches are limited, and end cleanly when the gateway stops' '
    {
        s3_curl -N --no-progress-meter --parallel --parallel-immediate --parallel-max 65 \
            -w "%{stderr}%{http_code} %{exitcode}\n" "$watch&ping=[1-65]" >many 2>many.err &
    } && many=$! &&
    wait_until 30 grep -q SlowDown many && put watched/served && dfs-cluster stop c g1 && ! wait $many &&
    grep -q "^200 0" many.err && cluster_down c
'
for pid in ${receivers-}; do end_job "$pid"; done

test_done
