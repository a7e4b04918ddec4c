#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A new server treats origins and ACLs as MinIO does, and can do so for leading slashes"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

export DFS_CONFIG="$PWD/c/cluster.cfg" DFS_ACCESS_KEY_ID=app DFS_SECRET_ACCESS_KEY=app-secret
AWS_ACCESS_KEY_ID=app AWS_SECRET_ACCESS_KEY=app-secret
serve () {
    rm -f served
    dfs-cluster serve --port 0 c >served 2>&1 &
    server=$!
    wait_until 120 grep -s "^S3 endpoint" served && s3=http://127.0.0.1:$(gateway_port c g1 s3)
}
serve_with () { # SED-SCRIPT
    kill $server && wait $server && sed "$1" first.cfg >c/cluster.cfg && serve
}
preflight () { # STATUS ORIGIN PATH
    unsigned "$1" -D head -X OPTIONS -H "Origin: $2" -H "Access-Control-Request-Method: PUT" \
        -H "Access-Control-Request-Headers: authorization" "$s3/$3"
}
put_public () { # PATH
    s3_curl -X PUT -H "x-amz-acl: public-read" "$s3/$1"
}

test_expect_success 'a new server allows every origin without cookies, unless the bucket has rules' '
    serve && cp c/cluster.cfg first.cfg && s3_curl -X PUT "$s3/bucket" "$s3/ruled" &&
    for path in "" missing bucket/k; do preflight 200 http://a "$path" || return 1; done &&
    grep -i "allow-headers: authorization" head && unsigned 403 -D head -H "Origin: http://a" "$s3/bucket/k" &&
    grep -i "allow-origin: http://a" head && grep -i "expose-headers: \*" head && ! grep -i credentials head &&
    rule="<CORSRule><AllowedOrigin>http://b</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule>" &&
    s3_curl -X PUT -d "<CORSConfiguration>$rule</CORSConfiguration>" "$s3/ruled?cors=" && preflight 403 http://a ruled/k
'

test_expect_success 'another origin can read the reply to AssumeRole' '
    curl -sf -D head --aws-sigv4 aws:amz:us-east-1:sts --user app:app-secret -H "Origin: http://a" -d Action=AssumeRole "$s3/" >out &&
    grep -q SessionToken out && grep -i "allow-origin: http://a" head
'

test_expect_success 'it ignores the ACL of an upload, refuses to set one, and serves a policy' '
    put_public bucket/ignored && unsigned 403 "$s3/bucket/ignored" && put_public open && unsigned 403 "$s3/open" &&
    ! put_public "bucket/ignored?acl=" >out && grep s3-public-acls out &&
    echo "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":[\"s3:PutObject\",\"s3:ListBucket\"],
        \"Resource\":[\"arn:aws:s3:::open\",\"arn:aws:s3:::open/*\"]}}" >policy && s3_curl -T policy "$s3/open?policy=" &&
    unsigned 200 -T policy -H "x-amz-acl: public-read" -H "x-amz-meta-color: crimson" "$s3/open/k" && unsigned 403 "$s3/open/k"
'

test_expect_success 'a listing has metadata on request, but not for a client that may only list' '
    for query in "list-type=2&metadata=true" "metadata=true&versions="; do
        s3_curl "$s3/open?$query" | grep "<X-Amz-Meta-Color>crimson<" || return 1
    done &&
    curl -sf "$s3/open?list-type=2&metadata=true" >out && grep "<Key>k<" out && s3_curl "$s3/open" >>out && ! grep crimson out
'

list_with () { # ACTION
    echo "{\"Version\":\"2012-10-17\",\"Statement\":[{\"Effect\":\"Allow\",\"Action\":[\"s3:ListBucket\",\"s3:$1\"],
        \"Resource\":[\"arn:aws:s3:::open\",\"arn:aws:s3:::open/*\"]}]}" >grants &&
        (s3_key "$(echo "$1" | tr "[:upper:]" "[:lower:]")" --policy grants && s3_curl "$s3/open?list-type=2&metadata=true" >out)
}
test_expect_success 'the policy of a key decides whether a listing has metadata and tags' '
    s3_curl -T policy -H "x-amz-tagging: a=b" "$s3/open/tagged" && list_with PutObject && ! grep crimson out &&
    list_with GetObject && grep crimson out && ! grep a=b out &&
    access="x-amz-tagging-directive: ACCESS" && s3_curl -i -H "$access" "$s3/open/tagged" | grep "^x-amz-tagging: a=b" &&
    (s3_key reader --policy grants && s3_curl -i -H "$access" "$s3/open/tagged" >out) && ! grep a=b out
'

test_expect_success 'an existing server keeps its behavior' '
    serve_with "/s3-public-acls/d; /s3-cors-origins/d" && preflight 403 http://a bucket/k &&
    put_public bucket/public && unsigned 200 "$s3/bucket/public" && unsigned 403 "$s3/bucket/ignored" &&
    test "$(s3_status "$s3/bucket//public")" = 404
'

test_expect_success 'a list of origins allows only those, and stored ACLs can be turned off' '
    serve_with "s|s3-cors-origins.*|s3-cors-origins = \"http://a, https://*.b\"\n        s3-trim-slashes = yes|
        s|^cluster|&\n    s3-url = https://localhost:9|" && unsigned 403 "$s3/bucket/public" &&
    preflight 200 http://a bucket && preflight 200 https://x.b bucket && preflight 403 http://ab bucket &&
    for bad in a http://a/ "http://*.*"; do
        sed "s|origins = .*|origins = $bad|" first.cfg >c/bad.cfg &&
        test_must_fail dfs-client --config c/bad.cfg ls / 2>err && grep s3-cors-origins err || return 1
    done
'

test_expect_success 'each kind of request drops leading slashes, and the Location of a form has s3-url' '
    s3_curl -T policy "$s3/open///x" && s3_curl -X PUT -H "x-amz-copy-source: open//x" "$s3/open/%2Fy" &&
    unsigned 204 -D head -F key=/z -F file=@policy "$s3/open" && grep -i "^location: https://localhost:9/open//z" head &&
    for key in x y z; do dfs-client cat /open/$key | cmp - policy || return 1; done &&
    s3_curl -d "<Delete><Object><Key>/x</Key></Object></Delete>" "$s3/open?delete=" && test_expect_code 3 dfs-client stat /open/x &&
    s3_curl -X DELETE "$s3/ruled//" && dfs-client stat /ruled
'

test_expect_success 'the server stops' 'kill $server && wait $server'

test_done
