#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="S3: what its clients may rely on, and keys of access"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

test_expect_success 'a cluster with gateways, and a key' '
    cluster_make c --workers 2 --gateways 2 &&
    sed -i "s/^\( *\)g2\$/&\n\1    s3-domain = s3.test/" c/cluster.cfg && patient c/cluster.cfg && dfs-cluster start "$PWD/c" &&
    s3_restricted_key all
'

test_expect_success 'curl signs as well: a file goes in by S3 and comes out by the command line' '
    random_file f 5000000 1 && s3_curl -X PUT "$s3/photos" && s3_curl -T f "$s3/photos/2026/f" &&
    dfs-client get /photos/2026/f g && cmp f g &&
    dfs-client put f /photos/other && s3_curl -o h "$s3/photos/other" && cmp f h
'

test_expect_success 'where a domain is set a bucket can be a host' '
    port=$(gateway_port c g2 s3) && host=photos.s3.test:$port && echo x >x &&
    by_host () { s3_curl --noproxy "*" --resolve "$host:127.0.0.1" "$@"; } &&
    by_host -T x "http://$host/by/host" && dfs-client cat /photos/by/host | cmp - x &&
    by_host "http://$host/?prefix=by" >list && grep "<Key>by/host<" list &&
    s3_curl "http://127.0.0.1:$port/photos/by/host" | cmp - x && by_host -X DELETE "http://$host/by/host"
'

test_expect_success 'a file that another door changes has no MD5 any more' '
    md5=$(md5sum <f | cut -c 1-32) && etag () { s3_curl -I "$s3/photos/$1" | sed -n "s/^ETag: //Ip" | tr -d "\r\""; } &&
    test "$(etag 2026/f)" = $md5 && dfs-client mv /photos/2026/f /photos/2026/g && test "$(etag 2026/g)" = $md5 &&
    dfs-client mv /photos/2026/g /photos/2026/f && etag other | grep -- "-1$" &&
    s3_curl -T f "$s3/photos/changed" && echo more | dfs-client append - /photos/changed &&
    etag changed | grep -- "-1$" && s3_curl "$s3/photos?prefix=changed" | grep -e "-1&quot;" &&
    s3_curl -X DELETE "$s3/photos/changed"
'

# Before version 8, curl signs an empty body whatever it sends. The reply then names the remedy.
test_expect_success 'curl works without a content hash, and buckets come by pages' '
    plain_curl () {
        curl -sS --fail-with-body --aws-sigv4 aws:amz:us-east-1:s3 --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" "$@"
    } && plain_curl "$s3/photos/other" | cmp - f && { plain_curl -T f "$s3/photos/plain" >out; dfs-client cat /photos/plain | cmp - f ||
        grep "x-amz-content-sha256: UNSIGNED" out; } && plain_curl -X DELETE "$s3/photos/plain" && plain_curl -X PUT "$s3/second" &&
    plain_curl "$s3/?max-buckets=1" >page && grep "<Name>photos<" page && test_must_fail grep second page &&
    token=$(sed -n "s/.*<ContinuationToken>\(.*\)<.Cont.*/\1/p" page) &&
    plain_curl "$s3/?continuation-token=$token" >page && grep "<Name>second<" page && test_must_fail grep photos page &&
    plain_curl -X DELETE "$s3/second"
'

test_expect_success 'an error names the request as its header does' '
    id=$(curl -s -D head "$s3/photos" | sed -n "s/.*<RequestId>\(.*\)<.RequestId>.*/\1/p") && test ${#id} = 16 &&
    grep -i "x-amz-request-id: $id" head
'

test_expect_success 'a key may be bound to a directory, and to reading' '
    echo x | dfs-client put - /photos/x && dfs-client mkdir /secret && echo y | dfs-client put - /secret/y &&
    s3_key bound --dir /photos --read && s3_curl "$s3/photos/x" && s3_curl "$s3/photos?list-type=2" &&
    s3_curl "$s3/" >buckets && grep photos buckets && test_must_fail grep secret buckets &&
    for try in "$s3/secret/y" "$s3/secret?list-type=2" "-X DELETE $s3/photos/x" "$s3/secret?acl" \
        "-X PUT $s3/new" "-X DELETE $s3/photos"; do
        test "$(s3_status $try)" = 403 || { echo "$try"; return 1; }
    done && dfs-client cat /photos/x
'

shut_out () {
    test "$(s3_status "$s3/photos/x")" = 403
}
test_expect_success 'a key that is removed shuts its program out' '
    dfs-client key list --json >keys && test "$(json 1.name keys)" = bound && test "$(json 1.read_only keys)" = true &&
    dfs-client key remove bound && wait_until 3 shut_out &&
    test_expect_code 3 dfs-client key remove bound &&
    test_expect_code 4 dfs-client key add all --s3 --owner s3-user
'

test_expect_success 'a new key is good at once; one bound to a directory in a bucket lists that alone' '
    s3_key deeper --dir /photos/2026 && s3_curl -o g "$s3/photos/2026/f" && cmp f g &&
    s3_curl "$s3/photos?prefix=2026%2F" >list && grep "<Key>2026/f" list &&
    test "$(s3_status "$s3/photos?prefix=")" = 403 && test "$(s3_status "$s3/photos?prefix=20")" = 403
'

test_expect_success 'a body that breaks off leaves nothing behind' '
    s3_key again && { head -c 3000000 f; } | { s3_curl --max-time 5 -X PUT -H "Content-Length: 5000000" \
        --data-binary @- "$s3/photos/deep/er/broken"; test $? -ne 0; } &&
    dfs-client ls -R /photos >left && cat left && test_must_fail grep -e broken -e deep left
'

test_expect_success 'it stops' 'cluster_down c'

test_done
